package event

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// Both forms hold the same information for any event.
func TestBinaryRoundTrip(t *testing.T) {
	r := newRand(3)
	for range 5000 {
		e := randomEvent(r)
		b := AppendBinary(nil, &e)
		var got, line Event
		require.NoError(t, DecodeBinary(b, e.Node, &got))
		require.NoError(t, Decode(AppendJSON(nil, &e), &line))
		require.Equal(t, line, got)
	}
}

// TestEveryFieldIsInTheBinaryForm fails if a field is added to event.go but not to the binary form.
func TestEveryFieldIsInTheBinaryForm(t *testing.T) {
	full := fullEvent()
	node := full.Node
	var walk func(at string, v reflect.Value)
	walk = func(at string, v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer:
			walk(at, v.Elem())
		case reflect.Slice:
			walk(at+"[0]", v.Index(0))
		case reflect.Struct:
			for i := range v.NumField() {
				walk(at+"."+v.Type().Field(i).Name, v.Field(i))
			}
		default:
			if strings.HasSuffix(at, ".Has") || strings.HasSuffix(at, ".NoDigest") || strings.HasSuffix(at, "[0].Kind") || strings.HasSuffix(at, "[0].Count") ||
				strings.HasPrefix(at, "Event.Node.") { // stored in the file's header
				return
			}
			old := reflect.New(v.Type()).Elem()
			old.Set(v)
			switch v.Kind() {
			case reflect.Bool:
				v.SetBool(!v.Bool())
			case reflect.String:
				v.SetString("other")
			case reflect.Uint64:
				v.SetUint(v.Uint() + 1)
			default:
				v.SetInt(v.Int() + 1)
			}
			var got Event
			require.NoError(t, DecodeBinary(AppendBinary(nil, &full), node, &got), at)
			require.Equal(t, full, got, at)
			v.Set(old)
		}
	}
	walk("Event", reflect.ValueOf(&full))
}

func TestDecodeBinaryRefuses(t *testing.T) {
	e := fullEvent()
	b := AppendBinary(nil, &e)
	var got Event
	for n := range b {
		require.Error(t, DecodeBinary(b[:n], e.Node, &got), "%d bytes of %d", n, len(b))
	}
	require.ErrorContains(t, DecodeBinary(append(b[:len(b):len(b)], 0), e.Node, &got), "1 unexpected bytes after the event")
	for name, c := range map[string]struct {
		change func(*Event)
		field  string
	}{
		"incarnation 0":      {func(e *Event) { e.Inc = 0 }, "inc"},
		"event 0":            {func(e *Event) { e.Seq = 0 }, "seq"},
		"a negative offset":  {func(e *Event) { e.State.LogEnd = -1 }, "state.logEnd"},
		"a negative epoch":   {func(e *Event) { e.State.Epoch = -1 }, "state.epoch"},
		"a negative run":     {func(e *Event) { e.Log.Appended[0].Count = -1 }, "log.appended"},
		"a negative replica": {func(e *Event) { e.Recv.Conn.From = -2 }, "conn.from"},
	} {
		t.Run(name, func(t *testing.T) {
			e := fullEvent()
			c.change(&e)
			require.ErrorContains(t, DecodeBinary(AppendBinary(nil, &e), e.Node, &got), ": "+c.field+": ")
		})
	}
	require.ErrorContains(t, DecodeBinary([]byte{hasState, 1, 1, 1, 0, 0x80, 0x80, 0x80, 0x80, 0x40}, e.Node, &got), "state")
}

func FuzzDecodeBinary(f *testing.F) {
	r := newRand(4)
	for range 20 {
		e := randomEvent(r)
		f.Add(AppendBinary(nil, &e))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var e, again, line Event
		if DecodeBinary(b, Node{ID: 1}, &e) != nil {
			return
		}
		e.State = normal(e.State)
		require.NoError(t, DecodeBinary(AppendBinary(nil, &e), e.Node, &again))
		require.Equal(t, e, again)
		require.NoError(t, Decode(AppendJSON(nil, &e), &line), "what one form takes the other does")
	})
}

func TestBinaryAllocatesNothing(t *testing.T) {
	e := benchEvent()
	dst := make([]byte, 0, 4096)
	require.Zero(t, testing.AllocsPerRun(100, func() { dst = AppendBinary(dst[:0], &e) }))
}

func BenchmarkEncodeBinary(b *testing.B) {
	e := benchEvent()
	dst := AppendBinary(nil, &e)
	b.SetBytes(int64(len(dst)))
	for b.Loop() {
		dst = AppendBinary(dst[:0], &e)
	}
}

// binaryTrace returns a file that the writer of the early releases has closed after three events of node1.
func binaryTrace(t testing.TB) []byte {
	b, err := os.ReadFile("testdata/node-1.events")
	require.NoError(t, err)
	return b
}

// A killed process left zeros after its events, or only zeros if it had not written the header yet.
func TestBinaryFileOfEarlyRelease(t *testing.T) {
	closed, zeros := string(binaryTrace(t)), string(make([]byte, headerBytes))
	events := [][2]int64{{1, 1}, {1, 2}, {2, 1}}
	for content, want := range map[string][][2]int64{closed: events, closed + zeros: events, zeros: nil} {
		got, torn, err := readAll(t, content, "x")
		require.NoError(t, err)
		require.Zero(t, torn)
		require.Equal(t, want, got)

		path := filepath.Join(t.TempDir(), "node-1"+BinaryExt)
		require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
		_, err = OpenAppend(path, node1)
		require.ErrorContains(t, err, "cannot append to a binary trace")
		after, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, content, string(after))
	}
}

// For any damaged or missing byte, the reader either reports the position or returns the original events, apart
// from values that cannot be verified.
func TestBinaryReaderRefuses(t *testing.T) {
	b := binaryTrace(t)
	for n := range b {
		if n == 0 {
			continue // an empty file
		}
		_, _, err := readAll(t, string(b[:n]), "x")
		require.Error(t, err, "%d bytes of %d", n, len(b))
	}
	for i := range b {
		damaged := append([]byte(nil), b...)
		damaged[i] ^= 0x80
		got, _, err := readAll(t, string(damaged), "x")
		if err == nil {
			require.LessOrEqual(t, len(got), 3)
		} else if _, ok := errors.AsType[*ndjson.FileError](err); !ok {
			t.Errorf("byte %d: %v", i, err)
		}
	}
	version := append([]byte(nil), b...)
	version[16]++
	_, _, err := readAll(t, string(version), "x")
	require.ErrorContains(t, err, "unsupported schema version 2: this program reads only version 1")
	length := append([]byte(nil), b...)
	binary.LittleEndian.PutUint32(length[headerBytes:], 1<<30)
	_, _, err = readAll(t, string(length), "x")
	require.ErrorContains(t, err, "x:1: byte 4096: invalid event length: 1073741824 bytes")
}

func FuzzBinaryFile(f *testing.F) {
	f.Add(binaryTrace(f))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := NewReader(strings.NewReader(string(b)), "x")
		require.NoError(t, err)
		var e Event
		for err == nil {
			err = r.Read(&e)
		}
		if err != io.EOF {
			var where *ndjson.FileError
			require.ErrorAs(t, err, &where)
		}
	})
}
