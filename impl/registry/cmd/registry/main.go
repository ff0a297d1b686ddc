// Command registry is a schema registry that is fed by a journal and starts from checkpoints. See docs/registry.md.
package main

import (
	"os"

	"github.com/quorate/quorate/impl/registry/internal/cli"
)

func main() { os.Exit(cli.Main(nil, os.Args[1:])) }
