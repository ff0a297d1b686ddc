package ask

// This file embeds a state of any type in the state of a comparison or a query.

import (
	"fmt"

	"github.com/quorate/quorate/checker/internal/store"
)

// parcel holds a state of any type up to a size limit, as a part of the state of a comparison or query.
type parcel [parcelWords]uint64

const parcelWords = 64

// checkParcel returns an error if states of type t do not fit in a parcel.
func checkParcel(t *store.Type) error {
	if t.Size > parcelWords*8 {
		return fmt.Errorf("states of type %s have %d bytes, but this query supports at most %d", t.Reflect, t.Size, parcelWords*8)
	}
	return nil
}

// state returns the state in the parcel.
func (p *parcel) state() store.State { return store.StateOf(p) }
