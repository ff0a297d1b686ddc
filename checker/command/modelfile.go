package command

// This file reads models from a TOML file.

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// A model file is TOML, with one [[model]] table for each model. A table sets constants of the specification,
// spelled with underscores or dashes, and may also have these keys:
//
//	name        the model's name in reports
//	why         the model's purpose
//	like        the base model, which supplies the constants that the table omits
//	module      the specification, if there is no base model (default: the first module)
//	mutation    a mutation to apply
//	drop_guard  a guard to remove
//	expect      "holds", "violates PROPERTY" or "never PROPERTY"
//	distinct    the expected number of distinct states
//	depth       the expected number of levels
const (
	keyName      = "name"
	keyWhy       = "why"
	keyLike      = "like"
	keyModule    = "module"
	keyMutation  = "mutation"
	keyDropGuard = "drop-guard"
	keyExpect    = "expect"
	keyDistinct  = "distinct"
	keyDepth     = "depth"
)

var modelKeys = []string{keyName, keyWhy, keyLike, keyModule, keyMutation, keyDropGuard, keyExpect, keyDistinct, keyDepth}

// modelName matches the valid model names, which exclude patterns and lists.
var modelName = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$`)

// modelTable is a [[model]] of a file.
type modelTable struct {
	file   string
	line   int
	values map[string]any
	lines  map[string]int // the line number of each key, as spelled in the file
}

// at returns the file position of a key.
func (t *modelTable) at(key string) string {
	return fmt.Sprintf("%s:%d", t.file, cmp.Or(t.lines[key], t.line))
}

// readModels reads the models that a file describes.
func (p *Program) readModels(file string) ([]*gate.Case, error) {
	text, err := readText(file, maxModels)
	if err != nil {
		return nil, fmt.Errorf("models: %w", err)
	}
	tables, err := parseModels(file, text)
	if err != nil {
		return nil, err
	}
	var list []*gate.Case
	for _, t := range tables {
		e, err := t.model(p)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(list, func(o *gate.Case) bool { return o.Name == e.Name }) {
			return nil, fmt.Errorf("%s: model %q is already defined", t.at(keyName), e.Name)
		}
		list = append(list, e)
	}
	return list, nil
}

// parseModels reads the tables of a file, with the lines of their keys.
func parseModels(file string, text []byte) ([]*modelTable, error) {
	var whole map[string]any
	if err := toml.Unmarshal(text, &whole); err != nil {
		if nbsp := []byte("\u00a0"); bytes.Contains(text, nbsp) { // common in text copied from a web page
			return parseModels(file, bytes.ReplaceAll(text, nbsp, []byte(" ")))
		}
		if where, ok := errors.AsType[*toml.DecodeError](err); ok {
			row, column := where.Position()
			// The parser reports only the first byte of a multi-byte character, such as a curly quote.
			if line := bytes.Split(text, []byte("\n"))[row-1]; column <= len(line) && line[column-1] >= utf8.RuneSelf {
				c, _ := utf8.DecodeRune(line[column-1:])
				err = fmt.Errorf("unexpected character %#U", c)
			}
			return nil, fmt.Errorf("%s:%d:%d: %w", file, row, column, err)
		}
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	lines, tables := keyLines(text)
	for key := range whole {
		if key != "model" {
			return nil, fmt.Errorf("%s:%d: key %q is outside any [[model]] table", file, max(1, lines[key]), key)
		}
	}
	list, ok := whole["model"].([]any)
	if !ok {
		return nil, fmt.Errorf("%s:1: no [[model]] table: define each model in its own [[model]] table", file)
	}
	var out []*modelTable
	for i, v := range list {
		t := &modelTable{file: file, line: 1, lines: map[string]int{}}
		if t.values, ok = v.(map[string]any); !ok {
			return nil, fmt.Errorf("%s: model must be a list of tables", file)
		}
		if i < len(tables) {
			t.line, t.lines = tables[i].line, tables[i].lines
		}
		out = append(out, t)
	}
	return out, nil
}

// keyLines returns the line numbers of the top-level keys and of the keys in each [[model]]. text must be valid
// TOML.
func keyLines(text []byte) (top map[string]int, tables []*modelTable) {
	top = map[string]int{}
	var p unstable.Parser
	p.Reset(text)
	var current *modelTable
	for p.NextExpression() {
		e := p.Expression()
		var names []string
		line := 0
		for keys := e.Key(); keys.Next(); {
			n := keys.Node()
			names = append(names, string(n.Data))
			if line == 0 {
				line = p.Shape(n.Raw).Start.Line
			}
		}
		name := strings.Join(names, ".")
		switch e.Kind {
		case unstable.ArrayTable, unstable.Table:
			current = nil
			if name == "model" {
				current = &modelTable{line: line, lines: map[string]int{}}
				tables = append(tables, current)
			} else if len(names) > 0 {
				top[names[0]] = line
			}
		case unstable.KeyValue:
			if current != nil {
				current.lines[names[0]] = line
			} else {
				top[names[0]] = line
			}
		}
	}
	return top, tables
}

// text returns the string value of a key, or "" if the key is absent.
func (t *modelTable) text(key string) (string, error) {
	for _, name := range []string{key, strings.ReplaceAll(key, "-", "_")} {
		v, ok := t.values[name]
		if !ok {
			continue
		}
		s, ok := v.(string)
		if !ok {
			return "", fmt.Errorf("%s: %s is %v; want a quoted string", t.at(name), name, v)
		}
		return s, nil
	}
	return "", nil
}

// model builds the model that the table describes.
func (t *modelTable) model(p *Program) (*gate.Case, error) {
	texts := map[string]string{}
	for _, key := range []string{keyName, keyWhy, keyLike, keyModule, keyMutation, keyDropGuard, keyExpect} {
		s, err := t.text(key)
		if err != nil {
			return nil, err
		}
		texts[key] = s
	}
	if name := texts[keyName]; !modelName.MatchString(name) || name == "all" {
		return nil, fmt.Errorf("%s: name is %q; want letters, digits, and any of . _ - between them", t.at(keyName), name)
	}
	base, err := t.base(p, texts)
	if err != nil {
		return nil, err
	}
	settings, err := t.settings(base)
	if err != nil {
		return nil, err
	}
	m, err := base.Set(settings)
	if err != nil {
		if !strings.HasPrefix(err.Error(), t.file) { // an error without a line number
			err = fmt.Errorf("%s: %w", t.at(""), err)
		}
		return nil, err
	}
	m.Name = texts[keyName]
	if why := texts[keyWhy]; why != "" {
		m.Why, m.Constants = why, ""
	}
	c := &gate.Case{Model: m, Variant: module.Variant{Mutation: texts[keyMutation], DropGuard: texts[keyDropGuard]}, Pinned: "its file"}
	run, err := m.New(c.Variant)
	if err != nil {
		key := keyMutation
		if c.Variant.Mutation == "" {
			key = "drop_guard"
		}
		return nil, fmt.Errorf("%s: %w", t.at(key), err)
	}
	if c.Expect, err = t.expectation(texts[keyExpect], run.Info()); err != nil {
		return nil, err
	}
	m.Pin, err = t.pin()
	return c, err
}

// base returns the model from which the table is derived.
func (t *modelTable) base(p *Program, texts map[string]string) (*module.Model, error) {
	if like := texts[keyLike]; like != "" {
		if texts[keyModule] != "" {
			return nil, fmt.Errorf("%s: the keys module and like cannot be used together, since like already sets the module", t.at(keyModule))
		}
		c, err := gate.Find(p.Modules, like)
		if err != nil {
			return nil, fmt.Errorf("%s: like: %w", t.at(keyLike), err)
		}
		return c.Model, nil
	}
	var known []string
	for _, m := range p.Modules {
		if texts[keyModule] == m.Name || texts[keyModule] == "" {
			return m.Blank(texts[keyName]), nil
		}
		known = append(known, m.Name)
	}
	return nil, fmt.Errorf("%s: %w", t.at(keyModule), report.Unknown("module", texts[keyModule], known))
}

// settings returns the table's keys that set constants.
func (t *modelTable) settings(base *module.Model) ([]module.Setting, error) {
	var known []string
	for _, v := range base.Values() {
		known = append(known, v.Name)
	}
	var list []module.Setting
	seen := map[string]string{}
	for _, key := range slices.SortedFunc(maps.Keys(t.values), func(a, b string) int { return t.lines[a] - t.lines[b] }) {
		name := constantName(key)
		if other, twice := seen[name]; twice {
			return nil, fmt.Errorf("%s: %s duplicates the key %s", t.at(key), key, other)
		}
		seen[name] = key
		if slices.Contains(modelKeys, name) {
			continue
		}
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("%s: %w", t.at(key), report.Unknown("key", key, slices.Concat(modelKeys, known)))
		}
		value, err := settingText(t.values[key])
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", t.at(key), key, err)
		}
		list = append(list, module.Setting{Name: name, Value: value, Where: t.at(key)})
	}
	return list, nil
}

// settingText formats a TOML value in flag syntax: commas separate list items, and slashes separate nested lists.
func settingText(value any) (string, error) {
	switch v := value.(type) {
	case string, int64, bool:
		return fmt.Sprint(v), nil
	case []any:
		var texts []string
		nested := 0
		for _, item := range v {
			text, err := settingText(item)
			if err != nil {
				return "", err
			}
			if inner, ok := item.([]any); ok {
				nested++
				if len(inner) == 0 {
					text = "none"
				}
				if strings.Contains(text, "/") {
					return "", errors.New("lists may be nested at most two deep")
				}
			}
			texts = append(texts, text)
		}
		switch {
		case len(v) == 0:
			return "none", nil
		case nested == len(v):
			return strings.Join(texts, "/"), nil
		case nested > 0:
			return "", errors.New("a list must not mix lists and other values")
		}
		return strings.Join(texts, ","), nil
	}
	return "", fmt.Errorf("%v is not a number, boolean, string or list", value)
}

// expectation parses the expected verdict of a run.
func (t *modelTable) expectation(text string, info *checker.Info) (gate.Expectation, error) {
	if text == "" {
		return gate.Expectation{}, nil
	}
	verdict, property, _ := strings.Cut(text, " ")
	switch {
	case verdict == "holds" && property == "":
		return gate.Expectation{Verdict: verdict}, nil
	case verdict != "violates" && verdict != "never" || property == "":
		return gate.Expectation{}, fmt.Errorf(`%s: expect is %q; want "holds", "violates PROPERTY" or "never PROPERTY"`, t.at(keyExpect), text)
	}
	var names []string
	for _, p := range info.Properties {
		if p.Name == property {
			if (p.Kind == checker.Sometimes) != (verdict == "never") {
				return gate.Expectation{}, fmt.Errorf("%s: %s is a property of kind %s, so a model cannot expect that a run %s it", t.at(keyExpect), property, p.Kind, map[string]string{"never": "never reaches", "violates": "violates"}[verdict])
			}
			return gate.Expectation{Verdict: verdict, Property: property}, nil
		}
		names = append(names, p.Name)
	}
	return gate.Expectation{}, fmt.Errorf("%s: expect: %w", t.at(keyExpect), report.Unknown("property", property, names))
}

// pin parses the expected state count and depth.
func (t *modelTable) pin() (pin module.Pin, err error) {
	for _, key := range []string{keyDistinct, keyDepth} {
		v, ok := t.values[key]
		if !ok {
			continue
		}
		n, isNumber := v.(int64)
		if !isNumber || n < 1 {
			return pin, fmt.Errorf("%s: %s is %v; want a positive number", t.at(key), key, v)
		}
		if key == keyDistinct {
			pin.Distinct = uint64(n)
		} else {
			pin.Depth = int(n)
		}
	}
	return pin, nil
}
