package doctor

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/kafka/records"
)

// write stores the files below dir.
func (d disks) write(dir string) error {
	files := fstest.MapFS{}
	for name, text := range d {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return os.CopyFS(dir, files)
}

// TestTopicsChangeWhileDirectoriesAreRead lets broker 4 follow a change of the metadata only after the doctor's first reading.
func TestTopicsChangeWhileDirectoriesAreRead(t *testing.T) {
	topic, only4 := records.UUID{0: 8}, []int32{4}
	topicCreated := func(d disks) {
		partition := &records.PartitionRecord{TopicID: topic, Replicas: only4, Isr: only4, Leader: 4, Directories: []records.UUID{diskOf(4)}}
		d.setLog(1000, append(history(4), &records.TopicRecord{Name: "t", TopicID: topic}, partition), 1, 2, 3, 4, 5)
	}
	topicDeleted := func(d disks) { d.addPartition(4, "t-0", topic) }
	twoStrays := func(d disks) {
		topicDeleted(d)
		d.addPartition(4, "u-0", records.UUID{0: 9})
	}
	creates := func(dir string) error {
		d := disks{}
		d.addPartition(4, "t-0", topic)
		return d.write(dir)
	}
	deletes := func(dir string) error {
		return os.Rename(filepath.Join(dir, "d4/t-0"), filepath.Join(dir, "d4/t-0.0f-delete"))
	}
	losesIdentity := func(dir string) error { return os.Remove(filepath.Join(dir, "d4/meta.properties")) }
	idles := func(string) error { return nil }

	for name, c := range map[string]struct {
		before func(disks)
		broker func(dir string) error
		want   string
	}{
		"a partition is created":    {topicCreated, creates, "healthy"},
		"a partition stays missing": {topicCreated, idles, "lost-partition [4]"},
		"the second reading fails":  {topicCreated, losesIdentity, "lost-partition [4]"},
		"a partition is deleted":    {topicDeleted, deletes, "healthy"},
		"another partition stays":   {twoStrays, deletes, "stray-partition [4]"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, d := t.TempDir(), newDisks(newScene("1, 2, 3"))
			c.before(d)
			require.NoError(t, d.write(dir))
			b, err := bundle.Open([]string{dir}, nil)
			require.NoError(t, err)
			defer b.Close()
			now := time.Now()
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(now)) // the simulated clock begins before the logs
				time.AfterFunc(applyDelay/2, func() { assert.NoError(t, c.broker(dir)) })
				expect(t, Examine(t.Context(), b, nil), c.want, "")
			})
		})
	}
}
