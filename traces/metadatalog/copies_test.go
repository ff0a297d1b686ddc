package metadatalog

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/kafka/records"
)

// node writes the directory of one of three voters under root, and returns the path of its log directory.
func node(t *testing.T, root string, id int, log []byte) string {
	dir := filepath.Join(root, fmt.Sprint("node", id), LogDir)
	write(t, filepath.Dir(dir), "meta.properties", fmt.Appendf(nil, "cluster.id=c\nnode.id=%d\n", id))
	write(t, dir, "quorum-state", []byte(`{"leaderEpoch":1,"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}]}`))
	write(t, dir, segment, log)
	return dir
}

func textOf(t *testing.T, names ...string) (*Report, string) {
	r, err := Check(names...)
	require.NoError(t, err)
	var text bytes.Buffer
	require.NoError(t, r.WriteText(&text))
	return r, text.String()
}

// TestEveryDamagedByte changes each byte of a batch in the middle of a log. Each change must be reported as damage,
// not as a broken rule, and the later batches must still be read.
func TestEveryDamagedByte(t *testing.T) {
	m := three()
	from := len(m.bytes)
	to := len(m.op(change(2, 2, 3), fence(1, 0, 1)).bytes)
	m.op(fence(1, 0, -1)).op(change(noChange, 1, 2, 3))
	root := t.TempDir()
	dir := node(t, root, 1, m.bytes)
	r, _ := textOf(t, root)
	require.True(t, r.Accepted())
	for at := from; at < to; at++ {
		log := slices.Clone(m.bytes)
		log[at] ^= 0x10
		write(t, dir, segment, log)
		r, text := textOf(t, root)
		require.NotEmpty(t, r.Damage, "byte %d", at-from)
		require.Empty(t, r.Violations, "byte %d", at-from)
		require.Equal(t, m.end, r.To, "byte %d", at-from)
		require.NotContains(t, text, "accepted")
	}
}

func TestDamagedFiles(t *testing.T) {
	log := three().bytes
	for _, c := range []struct{ name, content, kind string }{
		{segment, "text", "segment"},
		{"00000000000000000020.log", "", "segment"},
		{"00000000000000000008-0000000001.checkpoint", "", "snapshot"},
		{"00000000000000000008-0000000001.checkpoint", string(log[:len(log)-5]), "snapshot"},
		{"quorum-state", "", "quorum-state"},
		{"quorum-state", `{"leaderEp`, "quorum-state"},
		{"leader-epoch-checkpoint", "0\n2\n1 0\n", "leader-epoch-checkpoint"},
		{"leader-epoch-checkpoint", "0\n2\n1 0\n2 50\n", "segment"},
		{"../meta.properties", "\x00\x00", "meta.properties"},
	} {
		root := t.TempDir()
		dir := node(t, root, 1, log)
		write(t, dir, "committed", []byte("8\n"))
		write(t, dir, c.name, []byte(c.content))
		node(t, root, 2, log)
		r, text := textOf(t, root)
		require.Len(t, r.Damage, 1, c)
		assert.Equal(t, c.kind, r.Damage[0].Kind, c)
		assert.Contains(t, text, "delete nothing", c)
		node(t, root, 3, log)
		r, text = textOf(t, root)
		assert.Contains(t, text, "are a majority of the 3 voters", c)
		assert.EqualValues(t, 8, r.Records, c)
		assert.False(t, r.Accepted() || r.Rejected(), c)
	}
}

// elect begins the next epoch with a control batch.
func (m *testLog) elect(epoch int32) *testLog {
	m.epoch = epoch
	m.bytes = records.AppendBatch(m.bytes, records.Batch{Base: m.end, Epoch: epoch, Control: true}, []byte{0})
	m.end++
	return m
}

func TestRestoredCopies(t *testing.T) {
	root := t.TempDir()
	node(t, root, 1, three().elect(3).bytes)
	survivor := node(t, root, 2, three().op(&records.TopicRecord{Name: "clicks", TopicID: records.UUID{8}}).op(&records.NoOpRecord{}).bytes)
	r, text := textOf(t, root)
	assert.Contains(t, text, "the topic clicks. The files cannot tell whether they were committed")
	assert.False(t, r.Rejected())
	write(t, survivor, "committed", []byte("10\n"))
	r, text = textOf(t, root)
	assert.Contains(t, text, "has committed records at offsets 8 to 9")
	assert.True(t, r.Rejected())

	node(t, root, 1, three().bytes)
	_, text = textOf(t, root)
	assert.Contains(t, text, "it lacks offsets 8 to 9, and with them the topic clicks")
}

// TestEpochAfterControlRecords: a broker's epoch may omit the control records just before it, and no others.
func TestEpochAfterControlRecords(t *testing.T) {
	for epoch, valid := range map[int64]bool{7: false, 8: true, 10: true, 11: false} {
		r := checked(t, three().elect(2).elect(3).op(&records.RegisterBrokerRecord{BrokerID: 4, BrokerEpoch: epoch, Fenced: true}))
		assert.Equal(t, valid, r.Accepted(), epoch)
	}
}

func TestDepartedController(t *testing.T) {
	register := func(id int32, level int16) records.Record {
		return &records.RegisterControllerRecord{ControllerID: id, Features: []records.ControllerFeature{{Name: metadataVersion, MinSupportedVersion: 7, MaxSupportedVersion: level}}}
	}
	_, text := textOf(t, node(t, t.TempDir(), 1, three().op(register(1, 30), register(5, 21), register(6, 30)).bytes))
	assert.Contains(t, text, "controller 5 is not a voter and holds metadata.version at 21")
	assert.Contains(t, text, "kraftd recover -drop-controller 5", "Kafka's voters have no other remedy")
	assert.Equal(t, 1, strings.Count(text, "blocks an upgrade"))
}

func TestForeignDirectory(t *testing.T) {
	own, other := records.UUID{1}, records.UUID{2}
	assign := change(noChange)
	assign.Directories = []records.UUID{other}
	var log []byte
	for i, r := range []records.Record{
		&records.RegisterBrokerRecord{BrokerID: 1, Fenced: true, LogDirs: []records.UUID{own}}, fence(1, 0, -1), &records.TopicRecord{Name: "orders", TopicID: orders},
		&records.PartitionRecord{TopicID: orders, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1, Directories: []records.UUID{own}}, assign,
	} {
		log = records.AppendBatch(log, records.Batch{Base: int64(i), Epoch: 1, Time: 1}, records.Append(nil, r, []int16{3, 1, 0, 1, 1}[i]))
	}
	r, text := textOf(t, write(t, t.TempDir(), segment, log))
	assert.Empty(t, r.Violations)
	assert.Contains(t, text, "at offset 4, orders-0 was assigned to the directory "+other.String()+", which broker 1 never registered")
}

func TestTextOfADump(t *testing.T) {
	_, err := Check(write(t, t.TempDir(), "pasted.txt", []byte("baseOffset: 0 lastOffset: 0 count: 1\n")))
	assert.ErrorContains(t, err, "text output of kafka-dump-log")
}

// Records that differ below an epoch which both copies have are not the remains of a leader change.
func TestCopiesThatDifferInTheMiddle(t *testing.T) {
	root := t.TempDir()
	node(t, root, 1, three().elect(2).elect(3).op(&records.NoOpRecord{}).bytes)
	node(t, root, 2, three().op(&records.TopicRecord{Name: "clicks", TopicID: records.UUID{8}}).elect(3).bytes)
	r, text := textOf(t, root)
	assert.Contains(t, text, "at offsets 8 to 8, and with them the topic clicks, although both continue with the leader of epoch 3")
	assert.True(t, r.Rejected())

	node(t, root, 1, three().elect(4).bytes)
	r, _ = textOf(t, root)
	assert.False(t, r.Rejected())
}
