package explore

import (
	"fmt"
	"unsafe"
)

// Parcel holds a state of any type up to a size limit. A search over parcels is compiled once, whereas one over
// states is compiled for each state type in each package. Rarely used searches therefore use parcels.
type Parcel [parcelWords]uint64

const parcelWords = 64

// CheckParcel reports whether states of type S fit in parcels.
func CheckParcel[S any]() error {
	var s S
	if size := unsafe.Sizeof(s); size > parcelWords*8 {
		return fmt.Errorf("states of type %T have %d bytes; such questions can be asked of states of at most %d", s, size, parcelWords*8)
	}
	return nil
}

// ParcelOf wraps a state.
func ParcelOf[S any](s *S) (p Parcel) {
	*Opened[S](&p) = *s
	return p
}

// Opened is the state in a parcel.
func Opened[S any](p *Parcel) *S { return (*S)(unsafe.Pointer(p)) }
