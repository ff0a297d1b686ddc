package simtest

import "github.com/quorate/quorate/impl/replicated"

// counted is a StateMachine that passes its commands to a DiskMachine, with consecutive indexes.
type counted struct {
	replicated.StateMachine
	disk replicated.DiskMachine
}

func (c counted) Apply(command []byte) []byte {
	index, err := c.disk.Index()
	if err != nil {
		panic(err)
	}
	result, err := c.disk.ApplyAt(index+1, command)
	if err != nil {
		panic(err)
	}
	return result
}

func withApply(create func() replicated.StateMachine) func() replicated.StateMachine {
	return func() replicated.StateMachine {
		m := create()
		if disk, ok := m.(replicated.DiskMachine); ok {
			return counted{m, disk}
		}
		return m
	}
}

// unwrapping gives state, which may be nil, the machine that the user has created.
func unwrapping(state func(replicated.StateMachine) []byte) func(replicated.StateMachine) []byte {
	if state == nil {
		return nil
	}
	return func(m replicated.StateMachine) []byte {
		if c, ok := m.(counted); ok {
			m = c.StateMachine
		}
		return state(m)
	}
}
