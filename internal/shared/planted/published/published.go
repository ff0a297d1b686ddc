// Package published has bugs that other systems have published, as edits of the specifications. bench/published tries them.
package published

import (
	"github.com/quorate/quorate/internal/shared/overlay"
	"github.com/quorate/quorate/internal/shared/planted"
)

// Sources returns the changed files of the module at root, with each of the bugs behind a switch.
func Sources(root string, bugs ...planted.Fault) (overlay.Files, error) {
	files, err := planted.Switched(root, bugs...)
	if err != nil {
		return nil, err
	}
	planted.AcceptTables(files)
	return files, planted.Apply(files, root, fields)
}
