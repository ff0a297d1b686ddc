package wrongfiles_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/quorumstate"
)

type file struct {
	name    string
	content []byte
}

func (f file) hasBatches() bool {
	return path.Ext(f.name) == segmentSuffix || path.Ext(f.name) == snapshotSuffix
}

// batchOf returns where the batch with a byte begins, or 0 in a file without batches.
func (f file) batchOf(at int) (begin int) {
	for f.hasBatches() && begin+batchSize(f.content[begin:]) <= at {
		begin += batchSize(f.content[begin:])
	}
	return begin
}

// filesOf returns the files of a directory, in the order of their names.
func filesOf(t *testing.T, disk fs.FS) (files []file) {
	names, err := disk.List(dir)
	require.NoError(t, err)
	for _, name := range slices.Sorted(slices.Values(names)) {
		content, err := fs.ReadFile(disk, path.Join(dir, name))
		require.NoError(t, err)
		files = append(files, file{name, content})
	}
	return files
}

// edit is a wrong content of a file.
type edit struct {
	what    string
	content []byte // nil if the file is missing
	// isPlausible is set if no checksum shows the edit, so that a reader may believe it.
	isPlausible bool
}

// edits returns all edits of a file. A batch's checksum omits its epoch, so that is protected only if the log knows its epochs.
func edits(f file, knowsEpochs bool) []edit {
	lacksChecksum := f.name == quorumstate.FileName
	all := []edit{{"one more byte", append(slices.Clone(f.content), '0'), lacksChecksum}, {"missing", nil, false}}
	for at, was := range f.content {
		all = append(all, edit{fmt.Sprintf("cut at byte %d", at), f.content[:at], lacksChecksum})
		batch := f.batchOf(at)
		isInEpoch := f.hasBatches() && batch+epochAt <= at && at < batch+magicAt
		// These make a number a little larger, negative or zero, in binary or in text.
		for _, value := range []byte{was + 1, was ^ 0x80, 0, '-'} {
			if value == was {
				continue
			}
			what, content := fmt.Sprintf("byte %d from %#x to %#x", at, was, value), slices.Clone(f.content)
			content[at] = value
			all = append(all, edit{what, content, lacksChecksum || isInEpoch && !knowsEpochs})
			if f.hasBatches() && at >= batch+attributesAt {
				all = append(all, edit{what + ", with a new checksum", sealed(content, batch), true})
			}
		}
	}
	return all
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sealed returns a file's content with a new checksum for the batch that begins at a position.
func sealed(content []byte, begin int) []byte {
	content = slices.Clone(content)
	batch := content[begin : begin+batchSize(content[begin:])]
	binary.BigEndian.PutUint32(batch[checksumAt:], crc32.Checksum(batch[attributesAt:], castagnoli))
	return content
}

// subject is a directory as it was written.
type subject struct {
	disk    *fs.Double
	files   []file
	written contents
}

// judge starts a replica on the directory with one edit, and reports whether it refuses that. An error is a wrong reading.
func (s *subject) judge(index int, e edit) (isRefused bool, err error) {
	disk := s.disk.Clone()
	if name := path.Join(dir, s.files[index].name); e.content == nil {
		err = disk.Remove(name)
	} else {
		err = fs.WriteFile(disk, name, e.content)
	}
	if err != nil {
		return false, err
	}
	read, refusal := start(disk)
	switch {
	case errors.Is(refusal, errMisread):
		return false, refusal
	case refusal != nil:
		return true, nil
	}
	want := s.written
	if e.isPlausible {
		files := slices.Clone(s.files)
		files[index].content = e.content
		if want, err = readIndependently(files, s.written.log[0].offset); err != nil {
			return false, fmt.Errorf("it is accepted, although it is malformed: %w", err)
		}
	}
	if !reflect.DeepEqual(read, want) {
		return false, fmt.Errorf("it is read as\n%+v, and not as\n%+v", read, want)
	}
	return false, nil
}

func TestWrongFiles(t *testing.T) {
	for name, steps := range directories {
		t.Run(name, func(t *testing.T) {
			s := subject{disk: write(t, steps)}
			s.files = filesOf(t, s.disk)
			var err error
			s.written, err = start(s.disk.Clone())
			require.NoError(t, err)
			isRefused, err := s.judge(0, edit{content: append([]byte{}, s.files[0].content...), isPlausible: true})
			require.NoError(t, err, "the readers disagree without an edit")
			require.False(t, isRefused)

			// The log compares its epochs only below its recovery point, which is void once Kafka has used the directory.
			knowsEpochs := !slices.ContainsFunc(s.files, func(f file) bool { return f.name == producersFile })
			for i, f := range s.files {
				tried, refused, wrong := 0, 0, 0
				for _, e := range edits(f, knowsEpochs) {
					isRefused, err := s.judge(i, e)
					tried++
					if isRefused {
						refused++
					}
					if err != nil && wrong < 3 {
						wrong++
						t.Errorf("%s, %s: %v", f.name, e.what, err)
					}
				}
				t.Logf("%s: %d edits, %d refused", f.name, tried, refused)
			}
		})
	}
}
