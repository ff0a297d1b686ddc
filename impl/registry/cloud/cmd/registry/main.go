// Command registry is the command of impl/registry, with support for buckets:
// --objects s3://NAME, gs://NAME or azblob://NAME. Build it with the tag cloud, which links
// the SDKs. Without it, only file:///DIR works, in the layout of gocloud.dev/blob.
package main

import (
	"os"

	"github.com/quorate/quorate/impl/registry/cloud"
	"github.com/quorate/quorate/impl/registry/internal/cli"
	_ "gocloud.dev/blob/fileblob" // file://
)

// openers maps each URL scheme to its opener.
var openers = map[string]cli.Opener{"file": cloud.Open}

func main() { os.Exit(cli.Main(openers, os.Args[1:])) }
