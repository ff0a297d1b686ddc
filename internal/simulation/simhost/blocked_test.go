package simhost

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestBlockedWithinSeesAnEndedFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewWorld(1, Hardware{}).NewComputer("a.test")
		c.Inject(FullDisk, time.Second)
		assert.True(t, c.Blocks())
		time.Sleep(3 * time.Second)
		assert.False(t, c.Blocks())
		assert.False(t, c.BlockedWithin(time.Second))
		assert.True(t, c.BlockedWithin(3*time.Second))
	})
}
