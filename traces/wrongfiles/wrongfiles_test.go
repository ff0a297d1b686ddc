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
	content []byte
	// isPlausible is set if no checksum shows the edit, so that a reader may believe it.
	isPlausible bool
}

// edits returns all edits of a file.
func edits(f file) []edit {
	lacksChecksum := f.name == quorumstate.FileName
	all := []edit{{"one more byte", append(slices.Clone(f.content), '0'), lacksChecksum}}
	for at, was := range f.content {
		all = append(all, edit{fmt.Sprintf("cut at byte %d", at), f.content[:at], lacksChecksum})
		// These make a number a little larger, negative or zero, in binary or in text.
		for _, value := range []byte{was + 1, was ^ 0x80, 0, '-'} {
			if value == was {
				continue
			}
			what, content := fmt.Sprintf("byte %d from %#x to %#x", at, was, value), slices.Clone(f.content)
			content[at] = value
			all = append(all, edit{what, content, lacksChecksum})
			if sealed := seal(f, content, at); sealed != nil {
				all = append(all, edit{what + ", with a new checksum", sealed, true})
			}
		}
	}
	return all
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// seal returns an edited file with a new checksum for the batch that has the edited byte, or nil if no checksum covers that byte.
func seal(original file, edited []byte, at int) []byte {
	if !original.hasBatches() {
		return nil
	}
	begin := 0
	for begin+batchSize(original.content[begin:]) <= at {
		begin += batchSize(original.content[begin:])
	}
	if at < begin+attributesAt {
		return nil
	}
	sealed := slices.Clone(edited)
	batch := sealed[begin : begin+batchSize(sealed[begin:])]
	binary.BigEndian.PutUint32(batch[checksumAt:], crc32.Checksum(batch[attributesAt:], castagnoli))
	return sealed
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
	if err := fs.WriteFile(disk, path.Join(dir, s.files[index].name), e.content); err != nil {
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
			isRefused, err := s.judge(0, edit{content: s.files[0].content, isPlausible: true})
			require.NoError(t, err, "the readers disagree without an edit")
			require.False(t, isRefused)

			for i, f := range s.files {
				tried, refused, wrong := 0, 0, 0
				for _, e := range edits(f) {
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
