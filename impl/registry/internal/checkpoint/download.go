package checkpoint

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/quorate/quorate/impl/registry/internal/objects"
)

// download fetches an image and keeps a local copy, so that an interrupted start need not fetch it again. A local
// copy is verified like a remote one. It also decompresses the database to a file as it arrives, and expanded
// reports whether that succeeded.
func (m *Manager) download(ctx context.Context, c Commit, to string, workers int, r *Restored) (expanded, err error) {
	path := filepath.Join(m.Dir, "image-"+c.SHA256)
	if in, err := os.Open(path); err == nil {
		expanded, err = m.unpack(ctx, c, in, io.Discard, to, workers, r)
		in.Close()
		if err == nil {
			r.Cached = true
			return expanded, nil
		}
	}
	r.Cached = false
	in, err := m.Objects.Get(ctx, c.Key)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	tmp := path + ".tmp"
	out, err := os.Create(tmp)
	if err != nil {
		return nil, err
	}
	expanded, err = m.unpack(ctx, c, in, out, to, workers, r)
	// No flush is needed, since the copy is verified before each use.
	if err = errors.Join(err, out.Close()); err == nil {
		err = os.Rename(tmp, path)
	}
	if err != nil {
		return nil, errors.Join(err, os.Remove(tmp))
	}
	return expanded, nil
}

// unpack reads an image, copies it to keep, and decompresses it. An error means that the image does not match its
// commit, and the output must be discarded.
func (m *Manager) unpack(ctx context.Context, c Commit, in io.Reader, keep io.Writer, to string, workers int, r *Restored) (expanded, err error) {
	began := m.Now()
	h := sha256.New()
	read := &counter{w: io.MultiWriter(keep, h)}
	from := &timed{now: m.Now}
	err = pipe(func(w io.Writer) error {
		_, err := io.Copy(w, io.TeeReader(objects.Until(ctx, in), read))
		return err
	}, func(image io.Reader) error {
		from.r = image
		expanded = expand(from, to, c.Raw, workers)
		_, err := io.Copy(io.Discard, from) // the digest covers all bytes, even if decompression failed
		return err
	})
	r.Fetch, r.Load = from.took, m.Now().Sub(began)-from.took
	if err != nil {
		return nil, err
	}
	return expanded, m.Rules.Intact(c, read.n, hex.EncodeToString(h.Sum(nil)))
}

// timed is a reader that measures the time spent reading.
type timed struct {
	r    io.Reader
	now  func() time.Time
	took time.Duration
}

func (t *timed) Read(b []byte) (int, error) {
	began := t.now()
	n, err := t.r.Read(b)
	t.took += t.now().Sub(began)
	return n, err
}

// expand decompresses an unverified image to a file, writing no more than most bytes.
func expand(in io.Reader, to string, most int64, workers int) error {
	z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(workers), zstd.WithDecoderMaxWindow(largestWindow))
	if err != nil {
		return err
	}
	defer z.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	err = pipe(func(w io.Writer) error {
		_, err := z.WriteTo(w)
		return err
	}, func(r io.Reader) error {
		_, err := io.Copy(&atMost{out, most}, r)
		return err
	})
	return errors.Join(err, out.Close())
}

// largestWindow is the largest compression window that the encoder uses.
const largestWindow = 8 << 20

var errTooLong = errors.New("the image is larger than its committed size")

// atMost is a writer that fails beyond a number of bytes.
type atMost struct {
	w    io.Writer
	left int64
}

func (a *atMost) Write(b []byte) (int, error) {
	a.left -= int64(len(b))
	if a.left < 0 {
		return 0, errTooLong
	}
	return a.w.Write(b)
}
