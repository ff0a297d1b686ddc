package dial

import (
	"testing"
)

func FuzzClientID(f *testing.F) {
	for _, s := range []string{"quorate-2-1-7", "quorate-1-1-7", "quorate-2-0-7", "quorate-2-1", "raft-client-2"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if c, ok := ParseClientID(s, 1); ok {
			again, ok := ParseClientID(ClientID(c), 1)
			if !ok || again != c {
				t.Fatalf("%q is %+v, and then %+v", s, c, again)
			}
		}
	})
}
