package ask

// This file validates JSON logs against a model.

import (
	"context"
	"errors"
	"strings"

	"github.com/tidwall/gjson"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/value"
)

// hasLogSubject is a specification that validates logs itself.
type hasLogSubject interface{ LogSubject() conform.Subject }

// ValidateLogs validates JSON lines against a model returned by [Erase]. It implements the replay command; other
// programs should use modeltest.Validate.
func ValidateLogs(ctx context.Context, model Runnable, logs []conform.Log, o conform.Options) (_ *conform.Result, err error) {
	defer explore.Recover(&err)
	m, ok := model.(hasLogSubject)
	if !ok {
		return nil, errors.New("this model cannot validate logs")
	}
	return conform.Run(ctx, m.LogSubject(), logs, o)
}

// VerdictOfReplay takes the results of Replay, and returns the verdict on the trace and the same error. The verdict is empty if the
// request was wrong. Like [ValidateLogs], it serves the command replay and modeltest.Validate.
func VerdictOfReplay(ctx context.Context, r *Replayed, err error) (conform.Verdict, error) {
	switch {
	case err != nil && (errors.Is(err, ErrTooManyStates) || ctx.Err() != nil):
		return conform.NoVerdict, err
	case err != nil:
		return "", err
	case r.Accepted && len(r.Violated) == 0:
		return conform.Accepted, nil
	}
	return conform.Rejected, nil
}

func (e erased) LogSubject() conform.Subject {
	if declare, ok := e.spec.Original.(hasLogSubject); ok {
		return declare.LogSubject()
	}
	if err := explore.CheckSpec(e.spec); err != nil {
		panic(err)
	}
	return &describedSubject{spec: e.spec, info: e.spec.Info()}
}

// describedSubject compares a log with the fields that a specification's Describe returns. It also implements
// conform.Step for the current step.
type describedSubject struct {
	spec   *explore.Erased
	info   *contract.Info
	state  explore.State
	label  string
	fields []contract.Field
	// violated holds the properties that the current step violates.
	violated contract.PropSet
}

// bytesOf and stateOf convert a state, which holds no pointers, to a string and back.
func (d *describedSubject) bytesOf(s explore.State) string { return string(d.spec.Type.Bytes(s)) }

func (d *describedSubject) stateOf(bytes string) explore.State {
	s := d.spec.Type.New()
	copy(d.spec.Type.Bytes(s), bytes)
	return s
}

func (d *describedSubject) Actions() []string { return d.info.Actions }

func (d *describedSubject) Initial() (all []string) {
	for _, s := range explore.Successors(d.spec, nil) {
		all = append(all, d.bytesOf(s.State))
	}
	return all
}

func (d *describedSubject) Describe(state string) []contract.Field {
	return d.spec.Describe(d.stateOf(state))
}

func (d *describedSubject) Violated(state string) string {
	if violated, _ := explore.CheckAll(d.spec, d.stateOf(state)); violated.Any() {
		return d.info.Properties[violated.Lowest()].Name
	}
	return ""
}

// ViolatedByStep returns the name of a property that the current step violates, or "".
func (d *describedSubject) ViolatedByStep() string {
	if !d.violated.Any() {
		return ""
	}
	return d.info.Properties[d.violated.Lowest()].Name
}

func (d *describedSubject) Steps(state string, action int, yield func(conform.Step)) {
	from := d.stateOf(state)
	if action == conform.Stutter {
		d.state, d.label, d.fields, d.violated = from, "The unchanged state", nil, contract.PropSet{}
		yield(d)
		return
	}
	for _, s := range explore.Successors(d.spec, from) {
		if int(s.Instance.Action) == action {
			d.state, d.label, d.fields, d.violated = s.State, d.info.StepText(s.Process, s.Instance), nil, s.Violated
			yield(d)
		}
	}
}

func (d *describedSubject) Label() string { return d.label }
func (d *describedSubject) State() string { return d.bytesOf(d.state) }

func (d *describedSubject) lookUp(key string) (string, bool) {
	if _, arg, ok := strings.Cut(d.label, "("); ok && key == "arg" {
		return strings.TrimSuffix(arg, ")"), true
	}
	if d.fields == nil {
		d.fields = d.spec.Describe(d.state)
	}
	for _, f := range d.fields {
		if value.Fold(f.Path) == value.Fold(key) {
			return f.Value, true
		}
	}
	return "", false
}

func (d *describedSubject) Value(key string) string {
	text, _ := d.lookUp(key)
	return text
}

// separators normalizes [1 2], [1, 2] and [1,2] to the same string.
var separators = strings.NewReplacer(", ", " ", ",", " ", `"`, "", ": ", ":")

func (d *describedSubject) Compare(key string, logged gjson.Result) (known, equal bool) {
	text, known := d.lookUp(key)
	if logged.Type == gjson.JSON {
		return known, separators.Replace(text) == separators.Replace(logged.Raw)
	}
	return known, text == logged.String()
}
