// Command vet runs go vet from source. It needs no compiled packages, so it is fast for a GOOS with an empty build
// cache. Code that does not compile for that GOOS is an error.
package main

import (
	"golang.org/x/tools/go/analysis/multichecker"
	"golang.org/x/tools/go/analysis/suite/vet"
)

func main() { multichecker.Main(vet.Suite...) }
