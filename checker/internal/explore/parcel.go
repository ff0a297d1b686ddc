package explore

import (
	"fmt"
	"unsafe"
)

// Parcel holds a state of any type up to a size limit. A search over parcels is compiled once, whereas a generic
// search is compiled for each state type in each package. Rarely used searches therefore use parcels.
type Parcel [parcelWords]uint64

const parcelWords = 64

// CheckParcel returns an error if states of type S do not fit in a parcel.
func CheckParcel[S any]() error {
	var s S
	if size := unsafe.Sizeof(s); size > parcelWords*8 {
		return fmt.Errorf("states of type %T have %d bytes, but this query supports at most %d", s, size, parcelWords*8)
	}
	return nil
}

// ParcelOf wraps a state.
func ParcelOf[S any](s *S) (p Parcel) {
	*FromParcel[S](&p) = *s
	return p
}

// FromParcel returns a pointer to the state in a parcel.
func FromParcel[S any](p *Parcel) *S { return (*S)(unsafe.Pointer(p)) }
