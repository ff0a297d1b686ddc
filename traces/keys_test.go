package traces

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLatestKeysMustLinkAllNodes(t *testing.T) {
	type ids = []int32
	key := func(users, latest ids) Key { return Key{Nodes: users, Latest: latest} }
	for name, c := range map[string]struct {
		keys   []Key
		linked bool
	}{
		"one node":             {[]Key{key(ids{1}, nil), key(ids{1}, ids{1})}, true},
		"one key":              {[]Key{key(ids{1, 2, 3}, ids{1, 2, 3})}, true},
		"own keys":             {[]Key{key(ids{1}, ids{1}), key(ids{2}, ids{2})}, false},
		"two pairs":            {[]Key{key(ids{1, 2}, ids{1, 2}), key(ids{3, 4}, ids{3, 4})}, false},
		"a lost key":           {[]Key{key(ids{1, 2, 3}, ids{1, 2}), key(ids{3}, ids{3})}, false},
		"a change in progress": {[]Key{key(ids{1, 2, 3}, ids{1}), key(ids{2, 3}, ids{2, 3})}, true},
		"a key set later":      {[]Key{key(ids{1}, nil), key(ids{2}, nil), key(ids{1, 2}, ids{1, 2})}, true},
	} {
		assert.Equal(t, c.linked, linksAllNodes(c.keys), name)
	}
}
