package source

// This file accepts a statement that keeps the best entry, and breaks ties by the key:
//
//	if n > most || n == most && id < best {
//		best, most = id, n
//	}
//
// The statement compares a candidate with what it has kept, on some levels: here n with most, and id with best. It is
// evaluated for each outcome of those comparisons, and must replace what it has kept exactly if the candidate comes first
// in some lexicographic order. The result is then the first of all in that order, whenever it was met.
//
// Two candidates must not tie, unless they store the same. So the key is a level, or all that is stored is a level.
// A flag, as in "!found ||", is a level. "best == 0 ||" is not, and is refused: if 0 is a key, the result depends on the order.
// The same test for "" or a negative number counts as a flag, since those are seldom keys. That becomes an assumption.

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"slices"
)

// maxAtoms limits the levels and filters of a statement, whose outcomes are all tried.
const maxAtoms = 8

// store is one assignment of the statement. All assignments to a target have the same source.
type store struct{ target, source ast.Expr }

// atom is a part of a condition: a level, or else a filter, which does not depend on what is kept.
type atom struct {
	candidate, kept ast.Expr // candidate is nil for a flag, and both are for a filter
	filter          ast.Expr
}

// selection is a statement that may keep the best entry.
type selection struct {
	*loop
	stores []store
	atoms  []atom
	// outcome has the result of each atom: the sign of candidate minus kept, or 1 for a true filter or an unset flag.
	outcome [maxAtoms]int
	// noKey describes the value that stands for no entry yet, if the statement tests for one.
	noKey string
}

// row is one evaluation of a selection.
type row struct {
	outcome [maxAtoms]int
	takes   bool
}

// takesBest reports whether s keeps the best entry, a minimum or a maximum. If so, it records the accesses.
func (l *loop) takesBest(s *ast.IfStmt) bool {
	b := &selection{loop: l}
	if !b.collect(s) || len(b.stores) == 0 {
		return false
	}
	b.run(s) // This finds the atoms.
	levels := slices.DeleteFunc(slices.Clone(b.atoms), func(a atom) bool { return a.filter != nil })
	if len(levels) == 0 || len(b.atoms) > maxAtoms {
		return false
	}
	rows, areComplete := b.rows(s, 0)
	direction := b.direction(rows)
	hasKey := slices.ContainsFunc(levels, func(a atom) bool { return a.candidate != nil && l.isKey(a.candidate) })
	hasPayload := slices.ContainsFunc(b.stores, func(st store) bool { return b.levelOf(st.target) < 0 })
	isMovable := func(e ast.Expr) bool { return !l.isFixed(e) }
	isExtreme := len(levels) == 1 && len(b.stores) == 1 && !hasPayload && levels[0].candidate != nil
	if !areComplete || direction == 0 || hasPayload && !hasKey {
		return false
	}
	// A minimum or a maximum may be kept for each group of entries, as in most[v.Group]. All else has one place.
	if !isExtreme && (slices.ContainsFunc(b.stores, func(st store) bool { return isMovable(st.target) }) ||
		slices.ContainsFunc(levels, func(a atom) bool { return isMovable(a.kept) })) {
		return false
	}
	for _, st := range b.stores {
		l.read(st.source)
		form := fmt.Sprint("best ", s.Pos(), l.text(st.target)) // Two targets that may be the same memory conflict.
		if isExtreme {
			form = map[int]string{1: "max", -1: "min"}[direction]
		}
		l.touch(st.target, form, true)
	}
	for _, a := range b.atoms {
		l.read(a.filter, a.candidate)
		b.readKept(a.kept)
	}
	if b.noKey != "" {
		l.noKeys = append(l.noKeys, b.noKey)
	}
	return true
}

// collect finds the stores. It reports false unless each branch has only assignments, or only another if.
func (b *selection) collect(s ast.Stmt) bool {
	switch s := s.(type) {
	case nil:
		return true
	case *ast.IfStmt:
		return b.collectBranch(s.Body) && b.collectBranch(s.Else)
	case *ast.AssignStmt:
		if s.Tok != token.ASSIGN || len(s.Lhs) != len(s.Rhs) {
			return false
		}
		for i, target := range s.Lhs {
			if known := b.storeTo(target); known < 0 {
				b.stores = append(b.stores, store{target, s.Rhs[i]})
			} else if !b.isSame(b.stores[known].source, s.Rhs[i]) {
				return false
			}
		}
		return true
	}
	return false
}

func (b *selection) collectBranch(s ast.Stmt) bool {
	list := []ast.Stmt{s}
	if block, ok := s.(*ast.BlockStmt); ok {
		list = block.List
	}
	return !slices.ContainsFunc(list, func(s ast.Stmt) bool {
		inner, isIf := s.(*ast.IfStmt)
		return isIf && (len(list) > 1 || inner.Init != nil) || !b.collect(s)
	})
}

func (b *selection) storeTo(target ast.Expr) int {
	return slices.IndexFunc(b.stores, func(st store) bool { return b.isSame(st.target, target) })
}

// levelOf returns the index of the atom that compares a target itself, or -1.
func (b *selection) levelOf(target ast.Expr) int {
	return slices.IndexFunc(b.atoms, func(a atom) bool { return a.kept != nil && b.isSame(a.kept, target) })
}

// becomes reports whether kept has the value of candidate after the stores, as votes[best] has that of votes[id].
func (b *selection) becomes(kept, candidate ast.Expr) bool {
	kept, candidate = ast.Unparen(kept), ast.Unparen(candidate)
	if i := b.storeTo(kept); i >= 0 {
		return b.isSame(b.stores[i].source, candidate)
	}
	switch k := kept.(type) {
	case *ast.SelectorExpr:
		c, ok := candidate.(*ast.SelectorExpr)
		return ok && k.Sel.Name == c.Sel.Name && b.becomes(k.X, c.X)
	case *ast.IndexExpr:
		if b.value != nil && b.variable(candidate) == b.value { // It stands for m[key].
			i := b.storeTo(k.Index)
			return b.isSame(k.X, b.over) && b.function(k) == b.function(b.code) && i >= 0 && b.isKey(b.stores[i].source)
		}
		c, ok := candidate.(*ast.IndexExpr)
		return ok && b.isSame(k.X, c.X) && b.becomes(k.Index, c.Index)
	case *ast.CallExpr:
		c, function := b.asCall(candidate)
		_, own := b.asCall(k)
		return function == "len" && own == "len" && b.becomes(k.Args[0], c.Args[0])
	}
	return false
}

// readKept records what a level reads beside the targets.
func (b *selection) readKept(kept ast.Expr) {
	if kept == nil || b.storeTo(kept) >= 0 {
		return
	}
	switch k := ast.Unparen(kept).(type) {
	case *ast.SelectorExpr:
		b.readKept(k.X)
	case *ast.IndexExpr:
		b.readDeeply(k.X)
		b.readKept(k.Index)
	case *ast.CallExpr:
		b.readKept(k.Args[0])
	}
}

// outcomeOf returns the current outcome of an atom, which it adds if it is new.
func (b *selection) outcomeOf(a atom) int {
	same := func(x, y ast.Expr) bool { return x == y || x != nil && y != nil && b.isSame(x, y) }
	i := slices.IndexFunc(b.atoms, func(o atom) bool {
		return same(a.candidate, o.candidate) && same(a.kept, o.kept) && same(a.filter, o.filter)
	})
	if i < 0 {
		i, b.atoms = len(b.atoms), append(b.atoms, a)
	}
	return b.outcome[min(i, maxAtoms-1)]
}

// compare returns the sign of x minus y. It reports false unless they form a level.
func (b *selection) compare(x, y ast.Expr) (sign int, isLevel bool) {
	if zero := b.Types[y].Value; zero != nil && zero.ExactString() == "0" && is[*ast.CallExpr](x) {
		if sign, isLevel := b.comparison(x); isLevel {
			return sign, true
		}
	}
	switch {
	case !isPlain(b.under(x)):
	case b.becomes(y, x):
		return b.outcomeOf(atom{candidate: x, kept: y}), true
	case b.becomes(x, y):
		return -b.outcomeOf(atom{candidate: y, kept: x}), true
	}
	return 0, false
}

// comparison is compare for a call of cmp.Compare, or of cmp.Or with such calls.
func (b *selection) comparison(e ast.Expr) (sign int, isLevel bool) {
	call, function := b.asCall(e)
	if (function == "cmp.Compare" || function == "strings.Compare") && len(call.Args) == 2 {
		return b.compare(call.Args[0], call.Args[1])
	}
	for i := 0; function == "cmp.Or" && i < len(call.Args); i++ {
		next, isLevel := b.comparison(call.Args[i])
		if !isLevel {
			return 0, false
		} else if sign == 0 {
			sign = next
		}
	}
	return sign, function == "cmp.Or"
}

// test evaluates a condition, with all its parts.
func (b *selection) test(e ast.Expr) bool {
	e = ast.Unparen(e)
	if not, ok := e.(*ast.UnaryExpr); ok && not.Op == token.NOT {
		return !b.test(not.X)
	}
	if i := b.storeTo(e); i >= 0 && b.Types[b.stores[i].source].Value != nil { // a flag
		return (b.outcomeOf(atom{kept: e}) == 0) == constant.BoolVal(b.Types[b.stores[i].source].Value)
	}
	if op, ok := e.(*ast.BinaryExpr); ok && (op.Op == token.LAND || op.Op == token.LOR) {
		x, y := b.test(op.X), b.test(op.Y)
		return x && y || op.Op == token.LOR && (x || y)
	} else if ok && b.testsForNoKey(op) {
		return b.outcomeOf(atom{kept: e}) != 0
	} else if ok {
		if sign, isLevel := b.compare(op.X, op.Y); isLevel {
			return constant.Compare(constant.MakeInt64(int64(sign)), op.Op, constant.MakeInt64(0))
		}
	}
	return b.outcomeOf(atom{filter: e}) != 0
}

// testsForNoKey reports whether a comparison is true until a key is kept, provided that no key is "" or negative.
func (b *selection) testsForNoKey(op *ast.BinaryExpr) bool {
	i, value := b.storeTo(op.X), b.Types[op.Y].Value
	if i < 0 || !b.isKey(b.stores[i].source) || value == nil {
		return false
	}
	isInteger := value.Kind() == constant.Int
	switch {
	case op.Op == token.EQL && value.ExactString() == `""`:
		b.noKey = `""`
	case op.Op == token.EQL && isInteger && constant.Sign(value) < 0, op.Op == token.LSS && isInteger && constant.Sign(value) == 0:
		b.noKey = "negative"
	default:
		return false
	}
	return true
}

// run returns the targets that a statement assigns. It evaluates all conditions, also of the other branches.
func (b *selection) run(s ast.Stmt) (assigned []ast.Expr) {
	switch s := s.(type) {
	case *ast.IfStmt:
		isTrue, then, otherwise := b.test(s.Cond), b.run(s.Body), b.run(s.Else)
		if isTrue {
			return then
		}
		return otherwise
	case *ast.BlockStmt:
		for _, s := range s.List {
			assigned = append(assigned, b.run(s)...)
		}
	case *ast.AssignStmt:
		return s.Lhs
	}
	return assigned
}

// rows evaluates s for all outcomes of the atoms from some index on. It reports false if s can take a candidate only in
// part. A target needs no assignment if its level has found it equal.
func (b *selection) rows(s ast.Stmt, from int) (list []row, areComplete bool) {
	if from == len(b.atoms) {
		assigned := b.run(s)
		isStale := func(st store) bool {
			level := b.levelOf(st.target)
			isAssigned := slices.ContainsFunc(assigned, func(e ast.Expr) bool { return b.isSame(e, st.target) })
			return !isAssigned && (level < 0 || b.outcome[level] != 0)
		}
		return []row{{b.outcome, assigned != nil}}, assigned == nil || !slices.ContainsFunc(b.stores, isStale)
	}
	outcomes := []int{1, 0, -1}
	if b.atoms[from].candidate == nil {
		outcomes = outcomes[:2]
	}
	for _, b.outcome[from] = range outcomes {
		more, areComplete := b.rows(s, from+1)
		if !areComplete {
			return nil, false
		}
		list = append(list, more...)
	}
	return list, true
}

// direction returns 0 unless the rows follow one lexicographic order of all levels. Otherwise it returns the outcome that
// wins on the first level.
func (b *selection) direction(rows []row) (first int) {
	var levels []int
	for i, a := range b.atoms {
		if a.filter == nil {
			levels = append(levels, i)
		}
	}
	// An entry that the filters exclude is never taken, and takes no part.
	filtersOf := func(r row) [maxAtoms]int {
		for _, i := range levels {
			r.outcome[i] = 0
		}
		return r.outcome
	}
	admitted := map[[maxAtoms]int]bool{}
	for _, r := range rows {
		admitted[filtersOf(r)] = admitted[filtersOf(r)] || r.takes
	}
	rows = slices.DeleteFunc(rows, func(r row) bool { return !admitted[filtersOf(r)] })
	for len(levels) > 0 {
		var wins int
		decides := func(level int) bool {
			for _, wins = range []int{1, -1} {
				isWrong := func(r row) bool { return r.outcome[level] != 0 && r.takes != (r.outcome[level] == wins) }
				if !slices.ContainsFunc(rows, isWrong) {
					return true
				}
			}
			return false
		}
		i := slices.IndexFunc(levels, decides)
		if i < 0 {
			return 0
		} else if first == 0 {
			first = wins
		}
		rows = slices.DeleteFunc(rows, func(r row) bool { return r.outcome[levels[i]] != 0 })
		levels = slices.Delete(levels, i, i+1)
	}
	return first
}
