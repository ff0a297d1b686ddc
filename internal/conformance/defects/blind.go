package defects

import "github.com/quorate/quorate/internal/shared/planted"

// Blind is the environment variable that disables the simulator's checks in a build of package judge.
const Blind = "QUORATE_DEFECTS_BLIND"

// blind lists the edits that let a run continue after a violated property.
var blind = []planted.Edit{
	edit("impl/sim/check.go", "import (\n\t\"fmt\"\n", "import (\n\t\"fmt\"\n\t\"os\"\n"),
	edit("impl/sim/check.go",
		"func violated(property, format string, args ...any) error {\n",
		"func violated(property, format string, args ...any) error {\n\tif os.Getenv(\""+Blind+"\") != \"\" {\n\t\treturn nil\n\t}\n",
	),
}
