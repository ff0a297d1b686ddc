package simcluster

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

func TestOnlyTheCauseExcusesAnExit(t *testing.T) {
	fault, bug := &simhost.FaultError{Err: syscall.EIO}, errors.New("a failed assertion")
	for err, excused := range map[error]bool{
		fmt.Errorf("flush: %w", fault):                     true,
		errors.Join(fault, bug):                            true,
		errors.Join(node.ErrStopped, fault):                true,
		fmt.Errorf("%w: %w", bug, fault):                   true,
		fmt.Errorf("stopped: %w", errors.Join(bug, fault)): false,
		errors.New(fault.Error()):                          false,
	} {
		require.Equal(t, excused, faultBehind(err) != nil, "%v", err)
	}
}

func TestServingNodeMustOutlastShortage(t *testing.T) {
	began := time.Now()
	after := func(d time.Duration) *simhost.FaultError {
		return &simhost.FaultError{Since: began.Add(time.Second), At: began.Add(time.Second + d)}
	}
	require.True(t, (&Node{serves: began}).mustOutlast(after(time.Second)))
	require.False(t, (&Node{serves: began}).mustOutlast(after(node.DefaultShortageTimeout)))
	require.False(t, (&Node{}).mustOutlast(after(time.Second)), "it starts")
}
