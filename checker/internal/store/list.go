package store

// This file has a list of states that never move.

// List is a growing list of states. It keeps them in pages, so they never move.
type List struct {
	typ      *Type
	pageBits uint8
	pages    []Array
	n        int
}

// NewList returns an empty list with pages of 1<<pageBits states.
func NewList(t *Type, pageBits uint8) List { return List{typ: t, pageBits: pageBits} }

func (l *List) Len() int { return l.n }

// Cap returns the number of states for which memory is allocated.
func (l *List) Cap() int { return len(l.pages) << l.pageBits }

func (l *List) At(i int) State {
	page := l.pages[i>>(l.pageBits%64)]
	return page.At(i & (page.n - 1))
}

// Append adds a copy of s, and returns that copy.
func (l *List) Append(s State) State {
	if l.n == l.Cap() {
		l.pages = append(l.pages, l.typ.newArray(1<<l.pageBits))
	}
	added := l.At(l.n)
	l.n++
	l.typ.Copy(added, s)
	return added
}

// Truncate keeps the first n states. The others stay valid until Append overwrites them.
func (l *List) Truncate(n int) { l.n = n }

// Shrink frees all unused pages but one.
func (l *List) Shrink() {
	if keep := l.n>>l.pageBits + 2; len(l.pages) > keep {
		clear(l.pages[keep:])
		l.pages = l.pages[:keep]
	}
}
