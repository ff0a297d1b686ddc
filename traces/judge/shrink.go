package judge

// This file shrinks a recording that any of the validators rejects.

import (
	"context"
	"fmt"
	"regexp"

	"github.com/quorate/quorate/traces"
)

// Shrink writes a small excerpt of a rejected recording to a directory, which is rejected at the same entry and for the
// same reason. See [traces.Stream.Shrink].
func Shrink(s traces.Stream, dir string, opt traces.Options, tries int,
	watch func(tries, left int) bool) (*traces.Shrunk, error) {
	return s.Shrink(dir, opt, func(s traces.Stream) (string, error) {
		r, err := Stream(context.Background(), s, opt)
		if err != nil {
			return "", err
		}
		return r.rejection(), nil
	}, tries, watch)
}

// position matches the file and line with which a reason may end.
var position = regexp.MustCompile(`( in | \().*\.(events|ndjson):\d+\)?$`)

// rejection identifies the rejected entry and the reason, without positions in files. It returns "" if there is none.
func (r *Report) rejection() string {
	switch {
	case r.Traces.Verdict == traces.Rejected:
		j := r.Traces.Rejection
		why := j.Guard // its text also lists the nodes, in the order in which they appeared
		if why == "" {
			why = position.ReplaceAllString(j.Why, "")
		}
		for _, d := range j.Differences {
			why += " " + d.Field
		}
		return fmt.Sprint(j.Node, j.Inc, j.Seq, j.Action, why)
	case r.Setup != nil && r.Setup.Verdict == traces.Rejected:
		j := r.Setup.Rejection
		return fmt.Sprint(j.Node, j.Seq, j.Action, position.ReplaceAllString(j.Why, ""), j.Differences)
	case r.Calls.Violation != nil:
		return r.Calls.Violation.Property + position.ReplaceAllString(r.Calls.Violation.Reason, "")
	}
	return ""
}
