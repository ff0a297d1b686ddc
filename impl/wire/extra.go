package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client requests that the caller answers itself (see [Codec.Extra]) are decoded by kmsg.

// requestOf returns an empty request for a header's API and version, or nil if kmsg does not know the API.
func requestOf(h Header) kmsg.Request {
	r := kmsg.RequestForKey(int16(h.API))
	if r != nil {
		r.SetVersion(h.Version)
	}
	return r
}

// readExtra reads the body of a request that is not for the core.
func readExtra(body []byte, req *Request) error {
	r := requestOf(req.Header)
	if r == nil {
		return malformed("no such API")
	}
	if err := checkLimits(req.Header, body); err != nil {
		return err
	}
	req.Body = r
	return r.ReadFrom(body)
}

// AppendBody appends the frame of the response to a request with a Body, or nothing if it has too long a string.
func (c *Codec) AppendBody(dst []byte, h Header, r kmsg.Response) []byte {
	r.SetVersion(h.Version)
	dst, start := beginFrame(dst)
	dst = appendResponseHeader(dst, h)
	return endFrame(dst, r.AppendTo(slices.Grow(dst, sizeHint(r))), start)
}

// sizeHint estimates the size of a response that can be much larger than its request, and returns 0 for other
// responses. Growing a buffer to that size incrementally would allocate five times as much.
func sizeHint(r kmsg.Response) (size int) {
	described, ok := r.(*kmsg.DescribeConfigsResponse)
	if !ok {
		return 0
	}
	field := func(name string, value *string) {
		size += 12 + len(name)
		if value != nil {
			size += len(*value)
		}
	}
	for _, of := range described.Resources {
		field(of.ResourceName, of.ErrorMessage)
		for _, c := range of.Configs {
			field(c.Name, c.Value)
			for _, s := range c.ConfigSynonyms {
				field(s.Name, s.Value)
			}
		}
	}
	return size
}

// AppendBodyRequest appends the frame of a kmsg request, in the version set on the request, or nothing if it has too long a string.
func (c *Codec) AppendBodyRequest(dst []byte, h Header, q kmsg.Request) []byte {
	h.API, h.Version = API(q.Key()), q.GetVersion()
	dst, start := beginFrame(dst)
	dst = appendRequestHeader(dst, h)
	return endFrame(dst, q.AppendTo(dst), start)
}

// ReadBody reads the frame of the response to a kmsg request.
func (c *Codec) ReadBody(frame []byte, h Header, q kmsg.Request) (kmsg.Response, error) {
	h.API, h.Version = API(q.Key()), q.GetVersion()
	body, err := readResponseHeader(frame, h)
	if err != nil {
		return nil, err
	}
	r := q.ResponseKind()
	return r, bodyError(h, r.ReadFrom(body))
}

// listed returns all served APIs, in ascending order.
func (c *Codec) listed() []API {
	all := slices.Clone(served[:])
	for api := range c.Extra {
		if c.isExtra(api) {
			all = append(all, api)
		}
	}
	slices.Sort(all)
	return all
}

// isExtra reports whether an API is one of [Codec.Extra].
func (c *Codec) isExtra(api API) bool {
	_, extra := c.Extra[api]
	return extra && !slices.Contains(served[:], api)
}
