package unpack

import (
	"sync"

	"github.com/klauspost/compress/zstd"
)

// decoders reuses zstd decoders, because allocating a window takes longer than reading a short trace.
//
// It is no sync.Pool, since a decoder contains a channel. One that was created in a bubble of testing/synctest would
// end the process if a later test used it. The reused decoders are therefore created when the program starts.
var decoders = newDecoderPool(16)

type decoderPool struct {
	mu   sync.Mutex
	idle []*zstd.Decoder // a stack, so that files that are read in turn allocate one window
}

func newDecoderPool(size int) *decoderPool {
	p := &decoderPool{}
	for range size {
		p.idle = append(p.idle, newDecoder())
	}
	return p
}

func newDecoder() *zstd.Decoder {
	z, err := zstd.NewReader(nil,
		zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		panic(err) // the options are constant
	}
	return z
}

// get returns an idle decoder, or else one that is used only once. The caller must call release once.
func (p *decoderPool) get() (z *zstd.Decoder, release func() error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		z = newDecoder()
		return z, func() error { return z.Reset(nil) }
	}
	last := len(p.idle) - 1
	z, p.idle = p.idle[last], p.idle[:last]
	return z, func() error {
		err := z.Reset(nil)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.idle = append(p.idle, z)
		return err
	}
}
