package cmdline

import (
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func program() (root, run *cobra.Command) {
	root = &cobra.Command{Use: "program"}
	root.PersistentFlags().String("tls", "", "")
	run = &cobra.Command{Use: "run", Run: func(cmd *cobra.Command, _ []string) { fmt.Fprintln(cmd.OutOrStdout(), "done") }}
	run.Flags().StringP("id", "i", "", "")
	run.Flags().Bool("json", false, "")
	root.AddCommand(run)
	return root, run
}

func TestNormalize(t *testing.T) {
	for args, want := range map[string]string{
		"run -id x -json -tls y":     "run --id x --json --tls y",
		"run -i= -i=x --i=":          "run --id= -i=x --id=",
		"run -id -json -json":        "run --id -json --json",
		"run --i -abc -id=-a -json":  "run -i -abc --id=-a --json",
		"-tls run run -id -abc":      "--tls run run --id -abc",
		"run -h -help -what - -1":    "run -h --help --what - -1",
		"run -json=true -- -id":      "run --json=true -- -id",
		"__complete run -id -a -jso": "__complete run --id -a --jso",
		"__complete run --i x --j":   "__complete run -i x --j",
	} {
		root, _ := program()
		assert.Equal(t, strings.Fields(want), Normalize(root, strings.Fields(args)))
	}
	root, _ := program()
	assert.NotNil(t, Normalize(root, nil))
}

func TestGroups(t *testing.T) {
	root, run := program()
	Group(run, "Own", func(flags *pflag.FlagSet) {
		flags.Bool("z", false, "")
		flags.Bool("a", false, "")
	})
	List(run, "Everyday", "json")
	Group(run, "Own", func(flags *pflag.FlagSet) { flags.Bool("m", false, "") })
	ShowGroups(root)
	assert.Equal(t, "Usage: program run [flags] Everyday: --json Flags: -i, --id string Own: --z --a --m Global Flags: --tls string",
		strings.Join(strings.Fields(run.UsageString()), " "))
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestLostOutputFails(t *testing.T) {
	root, _ := program()
	require.Equal(t, OK, Run(root, []string{"run"}, io.Discard, io.Discard))
	var stderr strings.Builder
	require.Equal(t, Failed, Run(root, []string{"run"}, fullDisk{}, &stderr))
	require.Equal(t, "program run: the output is incomplete: "+syscall.ENOSPC.Error()+"\n", stderr.String())
}
