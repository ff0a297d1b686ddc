package typecheck

import (
	"embed"
	"errors"
	"go/token"
	"go/types"
	"os"

	"golang.org/x/tools/go/gcexportdata"
)

// OwnSource has this file. Whoever keeps a result that depends on [Compiled] makes it part of the key.
//
//go:embed compiled.go
var OwnSource embed.FS

// Compiled returns an importer of the files that "go list -export" names, which exports has by import path. Unlike
// go/importer, it also reads those of the release of Go after the one that has built this program.
func Compiled(positions *token.FileSet, exports map[string]string) types.Importer {
	return &compiledImporter{positions, exports, map[string]*types.Package{"unsafe": types.Unsafe}}
}

type compiledImporter struct {
	positions *token.FileSet
	exports   map[string]string
	// imported also has incomplete packages, of which another one has only mentioned some types.
	imported map[string]*types.Package
}

// Import implements types.Importer.
func (c *compiledImporter) Import(importPath string) (*types.Package, error) {
	if pkg := c.imported[importPath]; pkg != nil && pkg.Complete() {
		return pkg, nil
	}
	if c.exports[importPath] == "" {
		return nil, errors.New("no loaded package depends on it")
	}
	f, err := os.Open(c.exports[importPath])
	if err != nil {
		return nil, err
	}
	defer f.Close()
	//lint:ignore SA1019 Go 1.27 writes archives, which Read alone does not accept
	r, err := gcexportdata.NewReader(f)
	if err != nil {
		return nil, err
	}
	return gcexportdata.Read(r, c.positions, c.imported, importPath)
}
