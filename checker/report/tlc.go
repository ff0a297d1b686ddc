package report

// This file reads a counterexample of TLC.

import (
	"encoding/json"
	"errors"
	"fmt"
)

// tlcTrace is a counterexample in the format of tlc -dumpTrace json. It has the states, numbered from 1, and the
// actions, each with its source and target state.
type tlcTrace struct {
	State  [][]json.RawMessage `json:"state"`
	Action [][]json.RawMessage `json:"action"`
}

// read stores the states in order and, if the last action closes a loop, the state to which it returns. It stores
// each action's name at the index of its target state.
func (t *tlcTrace) read(states *[]json.RawMessage, loop **int, actions map[int]string) error {
	*states = make([]json.RawMessage, len(t.State))
	for _, s := range t.State {
		n, err := tlcNumber(s)
		if err != nil {
			return err
		}
		if n < 1 || n > len(t.State) || (*states)[n-1] != nil {
			return fmt.Errorf("state number %d is a duplicate, or is outside 1 to %d", n, len(t.State))
		}
		(*states)[n-1] = s[1]
	}
	for _, a := range t.Action {
		if len(a) != 3 {
			return errors.New("an action lacks its source or target state")
		}
		var ends [2][]json.RawMessage
		if err := errors.Join(json.Unmarshal(a[0], &ends[0]), json.Unmarshal(a[2], &ends[1])); err != nil {
			return fmt.Errorf("action: %w", err)
		}
		from, err := tlcNumber(ends[0])
		to, err2 := tlcNumber(ends[1])
		if err := errors.Join(err, err2); err != nil {
			return err
		}
		var action struct{ Name string }
		if json.Unmarshal(a[1], &action) == nil && to == from+1 {
			actions[to-1] = action.Name
		}
		if from == len(t.State) && to >= 1 && to <= from {
			back := to - 1
			*loop = &back
		}
	}
	return nil
}

func tlcNumber(state []json.RawMessage) (n int, err error) {
	if len(state) != 2 || json.Unmarshal(state[0], &n) != nil {
		return 0, errors.New("want states as [number, values]")
	}
	return n, nil
}
