package differential

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/format"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// configVar makes the test binary run kraftd with the file that it names.
const configVar = "QUORATE_TEST_KRAFTD"

func TestMain(m *testing.M) {
	if file := os.Getenv(configVar); file != "" {
		go func() { // exit when the test closes the other end of the pipe
			os.Stdin.Read(make([]byte, 1))
			os.Exit(0)
		}()
		os.Exit(kraftd.Start("kraftd", []string{"-config", file}, os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// start formats and starts a kraftd, and returns its directory and its process.
func start(t *testing.T, id int, addrs []string, p Profile, settings map[string]string) (string, *os.Process) {
	dir := t.TempDir()
	data, file := filepath.Join(dir, "data"), filepath.Join(dir, "node.properties")
	config := kraftdconfig.Controller(id, addrs[id-1], data).Voters(addrs...)
	options := format.Options{
		Node: int32(id), Controller: true, StaticVoters: !p.Dynamic, Dirs: []string{data}, ClusterID: ClusterID, Release: p.Release, NewID: metaprops.NewDirectoryID,
	}
	if addr := netip.MustParseAddrPort(addrs[0]); p.Dynamic {
		config = config.BootstrapServers(addrs[0])
		options.Standalone = &log.VoterEndpoint{Name: "CONTROLLER", Host: addr.Addr().String(), Port: addr.Port()}
	}
	config.WithMap(settings).Write(t, file)
	plan, err := format.New(options)
	require.NoError(t, err)
	require.NoError(t, plan.Run(fs.OS{}, func(format.Formatted) {}))
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), configVar+"="+file)
	_, err = cmd.StdinPipe() // the child runs until this pipe is closed
	require.NoError(t, err)
	return data, launch.StartTest(t, cmd).Process
}

// TestRecorded compares kraftd with the recorded outcomes of Kafka 4.4.0 in the same episodes. After changing the
// generator, record the episodes again as internal/interop/README.md describes.
func TestRecorded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	table := Table{}
	for _, p := range Profiles {
		t.Run(p.Name, func(t *testing.T) {
			episodes, err := Load(filepath.Join("testdata", p.Name+".json.gz"))
			require.NoError(t, err)
			require.NotEmpty(t, episodes)
			addrs := []string{loopback.Addr(t)}
			if p.Follower {
				addrs = append(addrs, loopback.Addr(t))
				start(t, 2, addrs, p, LeaderSettings)
			}
			dir, _ := start(t, 1, addrs, p, p.Settings())
			side, err := Open(p, addrs[0], dir, false)
			require.NoError(t, err)
			defer side.Close()
			for seed, kafka := range episodes {
				if kafka == nil { // Kafka's controller exited
					continue
				}
				ours, err := side.Run(NewEpisode(p, uint64(seed)))
				require.NoError(t, err)
				if d := Compare(kafka, ours, table); d != nil {
					t.Fatalf("seed %d, step %d: %s", seed, d.Kraftd.Step, d)
				}
			}
		})
	}
	t.Logf("\n%s", table)
}

// Every intended difference must be documented for users.
func TestReasonsAreDocumented(t *testing.T) {
	doc, err := os.ReadFile("../../../docs/divergence.md")
	require.NoError(t, err)
	source, err := os.ReadFile("reasons.go")
	require.NoError(t, err)
	reasons := regexp.MustCompile(`= "(.*)"`).FindAllStringSubmatch(string(source), -1)
	require.NotEmpty(t, reasons)
	for _, reason := range reasons {
		assert.True(t, strings.Contains(strings.Join(strings.Fields(string(doc)), " "), reason[1]), reason[1])
	}
}
