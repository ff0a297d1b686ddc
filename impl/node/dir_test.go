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
		least    int32
		log      bool
		want     int32
		wantText string
	}{
		{"-", 0, false, 1, ""},
		{"-", 7, false, 8, ""}, // the number comes from the trace
		{"-", 7, true, 8, ""},
		{"-", 0, true, 0, "missing although a log exists"},
		{"0\n", 0, true, 1, ""},
		{"3\n", 0, true, 4, ""},
		{"3", 7, true, 8, ""},
		{"7", 3, true, 8, ""},
		{"7", 7, true, 8, ""},
		{"2147483646", 0, true, 1<<31 - 1, ""},
		{"2147483647", 0, true, 0, "no incarnation numbers are left"},
		{"1", 1<<31 - 1, true, 0, "no incarnation numbers are left"},
		{"2147483648", 0, true, 0, "not a valid incarnation number"},
		{"-1", 0, true, 0, "not a valid incarnation number"},
		{"", 0, true, 0, "not a valid incarnation number"},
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
			have, err := nextIncarnation(d, "d", c.least)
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

// A replica never reuses an incarnation number from its trace or its directory.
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
	write("4") // simulate a stale copy of the file
	restart(11)
	require.NoError(t, os.Remove(file))
	restart(12) // the trace has the higher number
	events := readTrace(t, cfg.Trace)
	require.Equal(t, int32(12), events[len(events)-1].Inc)

	// If the trace ends in a torn line, the number comes from an earlier event.
	f, err := os.OpenFile(cfg.Trace, os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	line := event.AppendJSON(nil, &events[len(events)-1])
	_, err = f.Write(line[:len(line)/2])
	require.NoError(t, err)
	require.NoError(t, f.Close())
	text, err := os.ReadFile(cfg.Trace)
	require.NoError(t, err)
	for _, last := range []string{"4", "11"} { // 5, 12
		write(last)
		require.NoError(t, os.WriteFile(cfg.Trace, text, 0o644))
		refused("is at incarnation 12, but this process is incarnation ")
	}
	require.NoError(t, os.WriteFile(cfg.Trace, text, 0o644))
	require.NoError(t, os.Remove(file))
	refused("missing although a log exists")
	write("12")
	restart(13)

	require.NoError(t, os.Remove(file))
	require.NoError(t, os.Remove(cfg.Trace))
	refused("missing although a log exists")
	refused("missing although a log exists")
}
