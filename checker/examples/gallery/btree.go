package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// PageID numbers a page of a B-tree from 1. 0 is none.
type PageID uint8

// Page is a leaf with Values, or an inner page with Children. A page that is neither is free.
type Page struct {
	Inner bool
	Keys  model.Set[uint8]
	// Children holds the page with the keys below each key, and Last the page with the others.
	Children model.Map[uint8, PageID]
	Last     PageID
	Values   model.Map[uint8, string]
}

// Request is a call of the B-tree. Only writes have a value.
type Request struct {
	Op    string
	Key   uint8
	Value string
}

// Tree is a B-tree that serves one request at a time, in small steps.
type Tree struct {
	Pages       [8]Page
	Root, Focus PageID
	// Splits holds the pages that are full, from the top down.
	Splits       [3]PageID
	Request      Request
	Result, Next string
}

func (t *Tree) page(id PageID) *Page { return &t.Pages[id-1] }

// find returns the first page for which is returns true, or 0.
func (t *Tree) find(is func(*Page) bool) PageID {
	for i := range t.Pages {
		if is(&t.Pages[i]) {
			return PageID(i + 1)
		}
	}
	return 0
}

func (t *Tree) free() PageID {
	return t.find(func(p *Page) bool { return !p.Inner && p.Keys.Len() == 0 })
}

func (t *Tree) leafOf(key uint8) PageID {
	at := t.Root
	for p := t.page(at); p.Inner; p = t.page(at) {
		above := uint8(0)
		for k := range p.Keys.All() {
			if k > key && (above == 0 || k < above) {
				above = k
			}
		}
		at = p.Last
		if above > 0 {
			at = p.Children.Get(above)
		}
	}
	return at
}

// keyOf returns the key under which a page holds a child, or 0.
func (p *Page) keyOf(child PageID) uint8 {
	for key, id := range p.Children.All() {
		if id == child {
			return key
		}
	}
	return 0
}

func (t *Tree) parent(id PageID) *Page {
	return t.page(t.find(func(p *Page) bool { return p.Last == id || p.keyOf(id) > 0 }))
}

// split moves the upper half of the first page of Splits to a free page. The pivot of an inner page stays in neither.
func (t *Tree) split() (left, right PageID, pivot uint8) {
	left, right = t.Splits[0], t.free()
	l, r := t.page(left), t.page(right)
	keys := slices.Sorted(l.Keys.All())
	pivot = keys[len(keys)/2]
	for _, key := range keys[len(keys)/2:] {
		l.Keys.Remove(key)
		if !l.Inner {
			r.Keys.Add(key)
			r.Values.Put(key, l.Values.Get(key))
			l.Values.Delete(key)
		} else if key > pivot {
			r.Keys.Add(key)
			r.Children.Put(key, l.Children.Get(key))
			l.Children.Delete(key)
		}
	}
	t.Next = "Add"
	switch {
	case l.Inner:
		r.Inner, r.Last, l.Last, t.Splits = true, l.Last, l.Children.Get(pivot), [3]PageID{}
	case t.Request.Key < pivot:
		t.Focus = left
	default:
		t.Focus = right
	}
	return left, right, pivot
}

// BTree inserts, updates and reads four keys with three values, in pages of two keys. It follows the specification btree
// of the TLA+ examples, by Lorin Hochstein, which has no step that splits an inner page below the root.
func BTree(c *model.Config) *model.Model[Tree] {
	const full = 2
	keys, values := model.Range[uint8](c.Int("keys", 4) + 1)[1:], []string{"x", "y", "z"}
	swapped := c.Bug("swap-halves", "a new root has its children in the wrong order", "Ordered")
	var requests []Request
	for _, key := range keys {
		requests = append(requests, Request{Op: "Get", Key: key})
		for _, value := range values {
			requests = append(requests, Request{"Insert", key, value}, Request{"Update", key, value})
		}
	}
	m := model.New("btree", Tree{Root: 1, Next: "Call"}).Strict()
	model.Choice(m, "Call", func(t *Tree) []Request {
		if t.Next != "Call" {
			return nil
		}
		return requests
	}, func(t *Tree, r Request) bool {
		t.Request, t.Result, t.Next = r, "", r.Op
		if r.Op == "Update" {
			t.Focus = t.leafOf(r.Key)
		}
		return true
	})
	step := func(name string, take func(t *Tree)) {
		m.Action(name, func(t *Tree) bool {
			due := t.Next == name
			if due {
				take(t)
			}
			return due
		})
	}
	step("Get", func(t *Tree) {
		value, found := t.page(t.leafOf(t.Request.Key)).Values.Lookup(t.Request.Key)
		t.Next, t.Result = "Call", value
		if !found {
			t.Result = "missing"
		}
	})
	step("Update", func(t *Tree) {
		leaf := t.page(t.Focus)
		t.Next, t.Result, t.Focus = "Call", "error", 0
		if leaf.Keys.Has(t.Request.Key) {
			leaf.Values.Put(t.Request.Key, t.Request.Value)
			t.Result = "ok"
		}
	})
	step("Insert", func(t *Tree) {
		t.Next, t.Focus, t.Splits = "Add", t.leafOf(t.Request.Key), [3]PageID{}
		if t.page(t.Focus).Keys.Len() == full {
			t.Next, t.Splits[0] = "Plan", t.Focus
		}
	})
	step("Plan", func(t *Tree) {
		switch top := t.Splits[0]; {
		case top == t.Root:
			t.Next = "SplitRoot"
		case t.parent(top).Keys.Len() == full:
			parent := t.find(func(p *Page) bool { return p == t.parent(top) })
			t.Splits = [3]PageID{parent, top, t.Splits[1]}
		case t.page(top).Inner:
			t.Next = "SplitInner"
		default:
			t.Next = "SplitLeaf"
		}
	})
	step("SplitRoot", func(t *Tree) {
		left, right, pivot := t.split()
		if swapped {
			left, right = right, left
		}
		t.Root = t.free()
		root := t.page(t.Root)
		root.Inner, root.Keys, root.Last = true, model.SetOf(pivot), right
		root.Children.Put(pivot, left)
	})
	step("SplitLeaf", func(t *Tree) {
		parent := t.parent(t.Splits[0])
		left, right, pivot := t.split()
		if parent.Last == left {
			parent.Last = right
		} else {
			parent.Children.Put(parent.keyOf(left), right)
		}
		parent.Keys.Add(pivot)
		parent.Children.Put(pivot, left)
	})
	step("Add", func(t *Tree) {
		leaf := t.page(t.Focus)
		t.Next, t.Result = "Call", "error"
		if leaf.Keys.Add(t.Request.Key) {
			leaf.Values.Put(t.Request.Key, t.Request.Value)
			t.Result = "ok"
		}
	})
	m.Invariant("OnlyInnerPagesHaveLast", func(t *Tree) bool {
		return t.find(func(p *Page) bool { return p.Inner != (p.Last > 0) }) == 0
	})
	m.Invariant("Ordered", func(t *Tree) bool {
		disordered := func(p *Page) bool {
			return p.Inner && p.Keys.Any(func(key uint8) bool {
				return t.page(p.Children.Get(key)).Keys.Any(func(below uint8) bool { return below >= key })
			})
		}
		return t.find(disordered) == 0
	})
	m.Invariant("Unique", func(t *Tree) bool {
		var seen uint64
		repeats := func(key uint8) bool {
			had := seen>>key&1 != 0
			seen |= 1 << key
			return had
		}
		return t.find(func(p *Page) bool { return !p.Inner && p.Keys.Any(repeats) }) == 0
	})
	m.Invariant("FreePagesRemain", func(t *Tree) bool { return t.free() > 0 })
	return m
}
