package report

import (
	"encoding/json"
	"errors"
	"fmt"
)

// tlcTrace is a counterexample as tlc -dumpTrace json writes it: states with their numbers from 1,
// and the actions between them, each with the state before and after it.
type tlcTrace struct {
	State  [][]json.RawMessage `json:"state"`
	Action [][]json.RawMessage `json:"action"`
}

// read gives the states in order, and that to which the last action goes back, if it does.
// It stores the name of each action by the index of the state that it leads to.
func (t *tlcTrace) read(states *[]json.RawMessage, loop **int, actions map[int]string) error {
	*states = make([]json.RawMessage, len(t.State))
	for _, s := range t.State {
		n, err := tlcNumber(s)
		if err != nil {
			return err
		}
		if n < 1 || n > len(t.State) || (*states)[n-1] != nil {
			return fmt.Errorf("state %d of %d, or it is there twice", n, len(t.State))
		}
		(*states)[n-1] = s[1]
	}
	for _, a := range t.Action {
		if len(a) != 3 {
			return errors.New("an action without the state before it or after it")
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
