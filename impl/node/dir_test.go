package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/traces/event"
	"github.com/stretchr/testify/require"
)

func TestNextIncarnation(t *testing.T) {
	for _, c := range []struct {
		file     string // "-": none
		log      bool
		want     int32
		wantText string
	}{
		{"-", false, 1, ""},
		{"-", true, 0, "missing although a log exists"},
		{"0\n", true, 1, ""},
		{"3\n", true, 4, ""},
		{"2147483646", true, 1<<31 - 1, ""},
		{"2147483647", true, 0, "no incarnation numbers are left"},
		{"2147483648", true, 0, "not a valid incarnation number"},
		{"-1", true, 0, "not a valid incarnation number"},
		{"", true, 0, "not a valid incarnation number"},
	} {
		d := fs.NewDouble()
		require.NoError(t, d.Mkdir("d"))
		if c.file != "-" {
			require.NoError(t, fs.WriteFile(d, "d/"+incarnationFile, []byte(c.file)))
		}
		require.NoError(t, d.Mkdir("d/"+logDir))
		require.NoError(t, fs.WriteFile(d, "d/"+logDir+"/00000000000000000000.log", nil))
		if c.log { // otherwise the log is Kafka's
			require.NoError(t, fs.WriteFile(d, "d/"+logDir+"/"+log.PointFile, nil))
		}
		for range 2 { // a failed attempt must not make the next one succeed
			have, err := nextIncarnation(d, "d")
			if c.wantText != "" {
				require.ErrorContains(t, err, c.wantText, "%+v", c)
				require.ErrorContains(t, err, "d/"+incarnationFile)
				continue
			}
			require.NoError(t, err, "%+v", c)
			require.Equal(t, c.want, have, "%+v", c)
			break
		}
	}
}

// A replica never reuses an incarnation number from its directory.
func TestIncarnationAndTrace(t *testing.T) {
	c := newCluster(t, 1, true, nil)
	c.append("a")
	c.kill(0)
	cfg := c.config(0)
	file := filepath.Join(cfg.Dir, incarnationFile)
	write := func(text string) { require.NoError(t, os.WriteFile(file, []byte(text), 0o644)) }
	restart := func(want int32) {
		c.start(0)
		require.Equal(t, want, c.nodes[0].State().Incarnation)
		c.append("b")
		c.kill(0)
	}
	refused := func(wantText string) {
		_, err := Start(cfg)
		require.ErrorContains(t, err, wantText)
	}
	write("9")
	restart(10)
	events := readTrace(t, cfg.Trace)
	require.Equal(t, int32(10), events[len(events)-1].Inc)

	// A torn line at the end of the recording does not hide the next process.
	f, err := os.OpenFile(cfg.Trace, os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	line := event.AppendJSON(nil, &events[len(events)-1])
	_, err = f.Write(line[:len(line)/2])
	require.NoError(t, err)
	require.NoError(t, f.Close())
	restart(11)
	events = readTrace(t, cfg.Trace)
	require.Equal(t, int32(11), events[len(events)-1].Inc)

	require.NoError(t, os.Remove(file))
	refused("missing although a log exists")
	refused("missing although a log exists")
}

func readTrace(t *testing.T, path string) (events []event.Event) {
	r, err := event.Open(path)
	require.NoError(t, err)
	defer r.Close()
	for e, err := range r.All() {
		require.NoError(t, err)
		events = append(events, *e)
	}
	return events
}
