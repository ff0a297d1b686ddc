package defects

import "github.com/quorate/quorate/internal/shared/overlay"

// Edit replaces a piece of text in a source file. The text must occur exactly once.
type Edit struct {
	// File is a path in the module, with forward slashes.
	File     string
	Old, New string
}

// Blind is the environment variable that disables the simulator's checks in a build of package judge.
const Blind = "QUORATE_DEFECTS_BLIND"

// blind lists the edits that let a run continue after a violated property.
var blind = []Edit{
	{"impl/sim/check.go", "import (\n\t\"fmt\"\n", "import (\n\t\"fmt\"\n\t\"os\"\n"},
	{
		"impl/sim/check.go",
		"func violated(property, format string, args ...any) error {\n",
		"func violated(property, format string, args ...any) error {\n\tif os.Getenv(\"" + Blind + "\") != \"\" {\n\t\treturn nil\n\t}\n",
	},
}

// apply applies edits, in order, to the files of the module at root.
func apply(files overlay.Files, root string, edits []Edit) error {
	for _, e := range edits {
		if err := files.Replace(root, e.File, e.Old, e.New); err != nil {
			return err
		}
	}
	return nil
}
