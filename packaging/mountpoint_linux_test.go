package packaging

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// inMounts runs a script with mounts of its own, and an empty directory as $dir.
func inMounts(t *testing.T, script string) (string, error) {
	const prelude = `dir="$1/data dir"; mkdir "$dir"; trap 'set +e; umount -q "$dir"; chattr -R -i "$dir"' EXIT; `
	out, err := exec.Command("unshare", "--mount", "sh", "-ec", prelude+script, "sh", t.TempDir()).CombinedOutput()
	return string(out), err
}

func TestProtectMountPoint(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	const (
		mount   = `mount -t tmpfs volume "$dir"; `
		bind    = `mount --bind "$dir" "$dir"; `
		protect = `./protect-mount-point "$dir" || echo failed; touch "$dir/written"; `
		unmount = `umount "$dir"; `
		probe   = `touch "$dir/new" 2>/dev/null && echo writable || echo protected`
	)
	if out, err := inMounts(t, `chattr +i "$dir"; `+mount); err != nil {
		testlevel.Missing(t, fmt.Errorf("mounts and chattr need root: %w: %s", err, out))
	}
	for name, c := range map[string]struct{ script, want string }{
		"a volume":                   {mount + protect + protect + unmount, "^protected"},
		"a volume mounted again":     {mount + protect + unmount + mount, "^writable"},
		"a volume bound on itself":   {mount + bind + protect + unmount + unmount, "^protected"},
		"no volume":                  {protect, "^writable"},
		"no volume, bound on itself": {bind + protect + unmount, "^writable"},
		"a hidden copy":              {`touch "$dir/old"; ` + mount + protect + unmount, "hides files.*\n.*/old\nprotected"},
		"a hidden directory":         {`mkdir "$dir/d"; ` + mount + protect + unmount + `touch "$dir/d/f" && exit; `, "not permitted\nprotected"},
		"a bound subdirectory":       {`mkdir "$dir/d"; mount --bind "$dir/d" "$dir"; ` + protect + unmount, "^writable"},
	} {
		out, err := inMounts(t, c.script+probe)
		require.NoError(t, err, "%s: %s", name, out)
		require.Regexp(t, c.want, out, name)
	}
}
