package source

// This file records the memory that a loop accesses, in cells. A cell is a variable, all fields of one name, all elements
// of one type, or the entries of all maps of one type. So whatever may be an alias lies in the same cell.
// A Set, Map, Network or Outbox counts as one value, since nothing can point into it.

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// cell is a *types.Var, an ownMap, or a string. In a string, a question mark is a type parameter.
type cell any

// ownMap is the cell of the entries of a map that only one variable refers to.
type ownMap struct{ *types.Var }

// anyCell is the target of a pointer, which may be any variable, field or element.
const anyCell = "any"

// A form says how an access uses a cell. All others are the text of an operator or a stored value.
const (
	anyRead  = "read"
	anyWrite = "write"
	ownKey   = "own key"
)

type access struct {
	cell    cell
	form    string
	isWrite bool
	at      ast.Node
}

func overlap(a, b cell) bool {
	x, isText := a.(string)
	y, alsoText := b.(string)
	return a == b || a == anyCell || b == anyCell || isText && alsoText && strings.Contains(x+y, "?")
}

// note records an access. A nil cell belongs to one iteration.
func (l *loop) note(c cell, form string, isWrite bool, at ast.Node) {
	if c != nil && isWrite && l.isInValue {
		l.refuse(at, "it changes %s while it computes a value", l.text(at))
	} else if c != nil {
		l.accesses = append(l.accesses, access{c, form, isWrite, at})
	}
}

// touch records an access to the memory that e names, and to its parts.
func (l *loop) touch(e ast.Expr, form string, isWrite bool) {
	c, own := l.locate(e)
	if own != "" {
		form = own
	}
	l.note(c, form, isWrite, e)
	if c != nil && !l.isEntry(e) {
		l.noteParts(l.TypeOf(e), form, isWrite, e)
	}
}

// isEntry reports whether e is the entry of a map. It has no address, and so its parts have no alias.
func (l *loop) isEntry(e ast.Expr) bool {
	index, ok := ast.Unparen(e).(*ast.IndexExpr)
	return ok && mayBe[*types.Map](l.under(index.X))
}

// locate records the reads on the way to some memory, and returns its cell. If the loop's key selects the memory, own is
// the form of the access: no other iteration can get there in the same way.
func (l *loop) locate(e ast.Expr) (c cell, own string) {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		if v := l.variable(e); v != nil && v.Kind() == types.PackageVar {
			return fullName(v), ""
		} else if v != nil && !l.isLocal(v) && v.Name() != "_" {
			return v, ""
		}
	case *ast.SelectorExpr:
		s := l.Selections[e]
		if s == nil {
			return l.locate(e.Sel)
		}
		l.readEmbedded(s, e)
		return l.locatePart(e.X, !s.Indirect(), "."+e.Sel.Name)
	case *ast.IndexExpr:
		l.read(e.Index)
		if l.isEntry(e) {
			l.read(e.X)
			if l.isKey(e.Index) {
				own = ownKey
			}
			return l.mapCell(e.X), own
		}
		c, own = l.locatePart(e.X, is[*types.Array](l.under(e.X)), elementCell(l.TypeOf(e)))
		if l.isKey(e.Index) && l.isFixed(e.X) { // Two slices may overlap, so this form names the slice.
			own = l.text(e)
		}
		return c, own
	case *ast.StarExpr:
		l.refuse(e, "it follows the pointer %s", l.text(e.X))
	default:
		l.read(e)
	}
	return nil, ""
}

// locatePart is locate for a field or element with a cell. isInside is false if it lies behind a pointer or slice.
func (l *loop) locatePart(of ast.Expr, isInside bool, part cell) (c cell, own string) {
	if !isInside {
		l.read(of)
		return part, ""
	}
	if l.isEntry(of) {
		l.read(of)
		return nil, ""
	}
	if whole, own := l.locate(of); whole != nil {
		return part, own
	}
	return nil, ""
}

// readEmbedded records the embedded fields through which a selector passes.
func (l *loop) readEmbedded(s *types.Selection, at ast.Node) {
	t := s.Recv()
	for _, i := range s.Index()[:len(s.Index())-1] {
		if pointer, ok := t.Underlying().(*types.Pointer); ok {
			t = pointer.Elem()
		}
		field := t.Underlying().(*types.Struct).Field(i)
		l.note("."+field.Name(), anyRead, false, at)
		t = field.Type()
	}
}

func elementCell(t types.Type) cell { return "[]" + typeKey(t) }

// noteParts records an access to the fields and elements that lie inside a value.
func (l *loop) noteParts(t types.Type, form string, isWrite bool, at ast.Node) {
	switch u := t.Underlying().(type) {
	case *types.Struct:
		for f := range u.Fields() {
			if f.Exported() || packageOf(f) != modelPackage {
				l.note("."+f.Name(), form, isWrite, at)
				l.noteParts(f.Type(), form, isWrite, at)
			}
		}
	case *types.Array:
		l.note(elementCell(u.Elem()), form, isWrite, at)
		l.noteParts(u.Elem(), form, isWrite, at)
	case *types.Interface:
		if is[*types.TypeParam](types.Unalias(t)) {
			l.note("?", form, isWrite, at)
		}
	}
}

// readBehind records a read of what a value of some type refers to: the entries of a map, the elements of a slice, or the
// target of a pointer.
func (l *loop) readBehind(t types.Type, at ast.Node) {
	switch u := t.Underlying().(type) {
	case *types.Map:
		l.note(typeKey(u), anyRead, false, at)
	case *types.Slice:
		l.noteParts(types.NewArray(u.Elem(), 1), anyRead, false, at)
	case *types.Pointer:
		target := u.Elem().Underlying()
		hasParts := is[*types.Struct](target) || is[*types.Array](target)
		if !hasParts || packageOf(typeName(t)) == modelPackage {
			l.note(anyCell, anyRead, false, at)
		}
		l.noteParts(u.Elem(), anyRead, false, at)
	case *types.Interface:
		if is[*types.TypeParam](types.Unalias(t)) {
			l.note("?", anyRead, false, at)
		}
	}
}

// readElements reads some values, and what they refer to.
func (l *loop) readElements(list ...ast.Expr) {
	for _, e := range list {
		l.read(e)
		if mayBe[*types.Map](l.under(e)) {
			l.note(l.mapCell(e), anyRead, false, e)
		} else if t := l.TypeOf(e); t != nil {
			l.readBehind(t, e)
		}
	}
}

// mapCell returns the cell of a map's entries. A map that its function has made, and has only indexed up to the end of the
// loop, has no alias.
func (l *loop) mapCell(m ast.Expr) cell {
	v, shared := l.variable(m), typeKey(l.under(m))
	if !is[*types.Map](l.under(m)) {
		return "?"
	}
	values, areKnown := l.knownValues(v)
	if !areKnown || len(values) != 1 || !l.isNew(values[0]) || l.function(values[0]) != l.function(m) {
		return shared
	}
	if !holds(l.parent[values[0]], v.Pos()) { // It got the map after its declaration.
		return shared
	}
	if l.isLocal(v) {
		return nil
	}
	last := l.code // becomes the statement of the variable's block that holds the loop
	for l.parent[last] != nil && !holds(l.parent[last], v.Pos()) {
		last = l.parent[last]
	}
	mayShare := func(name *ast.Ident) bool {
		above := l.parent[name]
		_, function := l.asCall(above)
		isPrivate := is[*ast.IndexExpr](above) || is[*ast.RangeStmt](above) || function == "len" || function == "delete"
		return name.Pos() < last.End() && (!isPrivate || l.function(name) != l.function(l.code))
	}
	if slices.ContainsFunc(l.mentions[v], mayShare) || hasGoto(l.function(l.code)) {
		return shared
	}
	return ownMap{v}
}

// isNew reports whether an expression makes a map or slice, or is nil.
func (p *program) isNew(e ast.Expr) bool {
	_, function := p.asCall(e)
	return function == "make" || is[*ast.CompositeLit](e) || p.Types[e].IsNil()
}
