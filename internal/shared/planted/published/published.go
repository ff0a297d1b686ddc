// Package published has bugs that other systems have published, as edits of the specifications. bench/published tries them.
package published

import (
	"fmt"
	"path"
	"strings"

	"github.com/quorate/quorate/internal/shared/overlay"
)

// Variable is the environment variable that selects the active bug in a program that is built from edited files.
const Variable = "QUORATE_BUG"

// Apply adds the bug to the files of the module at root, behind a switch.
func (b Bug) Apply(files overlay.Files, root string) error {
	isActive := fmt.Sprintf("(publishedBug == %q)", b.ID)
	for _, e := range b.edits {
		file := path.Join("spec", e.file)
		if err := files.Replace(root, file, e.old, strings.ReplaceAll(e.new, "BUG", isActive)); err != nil {
			return err
		}
		pkg := path.Dir(file)
		files[pkg+"/published.go"] = fmt.Sprintf("package %s\nimport \"os\"\nvar publishedBug = os.Getenv(%q)\n", path.Base(pkg), Variable)
	}
	return nil
}
