package wrongfiles_test

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file reads a directory with the implementation.

// contents is what a reader finds in a directory.
type contents struct {
	election core.Election
	floor    core.Position
	// snapshot has the data records of the snapshot, and log the records after it.
	snapshot []string
	log      []record
}

type record struct {
	offset     int64
	epoch      int32
	isControl  bool
	key, value string
}

// errMisread marks an error that is no refusal by the replica, but a failure of the test.
var errMisread = errors.New("misread")

// start opens a directory as a replica does, and reads all of it. An error is the replica's refusal.
func start(disk fs.FS) (c contents, err error) {
	d, err := driver.Open(disk, dir, config)
	if err != nil {
		return c, err
	}
	state := d.Disk()
	if _, err := core.New(config.Core, state, 0, new(core.Effects)); err != nil {
		return c, err
	}
	c.election, c.floor = state.Election, state.Floor
	for _, s := range state.Snapshots {
		if c.snapshot, err = readSnapshot(disk, snapshot.ID{End: int64(s.ID.End), Epoch: int32(s.ID.Epoch)}); err != nil {
			return c, err
		}
	}
	c.log, err = readLog(d.Log())
	return c, err
}

func readSnapshot(disk fs.FS, id snapshot.ID) (values []string, err error) {
	r, err := snapshot.Open(disk, dir, id)
	if err != nil {
		return nil, err
	}
	err = r.Records(func(value []byte) error {
		values = append(values, string(value))
		return nil
	})
	return values, errors.Join(err, r.Close())
}

func readLog(l *log.Log) (records []record, err error) {
	var span log.Span
	for at := l.StartOffset(); at < l.EndOffset(); at = span.End {
		if err := l.Read(&span, at, 1<<10, l.EndOffset()); err != nil {
			return nil, err
		}
		// A follower gets these bytes, and decodes their control records.
		if err := driver.TakeBatches(&core.Message{Kind: core.Fetch, Response: true, Offset: core.Offset(at), Records: span.Bytes}); err != nil {
			return nil, err
		}
		batches := span.Batches()
		for batches.Next() {
			b := batches.Batch()
			err := b.Records(func(r log.Record) error {
				records = append(records, record{r.Offset, b.Epoch, b.Control, string(r.Key), string(r.Value)})
				return nil
			})
			if err == nil && b.Control {
				err = b.Controls(checkVoters)
			}
			if err != nil {
				return nil, err
			}
		}
		if err := batches.Err(); err != nil {
			return nil, err
		}
	}
	return records, nil
}

// checkVoters requires that the voters which were read from a record are all that it says. franz-go cannot read that record.
func checkVoters(r log.Record, voters []log.Voter) error {
	if voters != nil && !bytes.Equal(log.KRaftVotersControl(voters).Value, r.Value) {
		return fmt.Errorf("%w: %x as the voters %+v", errMisread, r.Value, voters)
	}
	return nil
}
