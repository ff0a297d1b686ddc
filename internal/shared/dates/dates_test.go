package dates

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

var moment = time.Date(2023, 11, 14, 22, 13, 20, 250e6, time.UTC)

func TestUnix(t *testing.T) {
	for _, number := range []string{"1700000000.25", "1700000000250", "1700000000250000.0", "1700000000250000000", "1.70000000025e9"} {
		at, ok := Unix(number)
		assert.True(t, ok, number)
		assert.Equal(t, moment, at.UTC(), number)
	}
	for _, number := range []string{"", "99999999", "-1700000000", "1e30", "now", "2023-11-14"} {
		_, ok := Unix(number)
		assert.False(t, ok, number)
	}
}

func TestDates(t *testing.T) {
	for _, s := range []string{
		"2023-11-14T22:13:20.25Z", "2023-11-14T23:13:20.250+01:00", "2023-11-14T21:13:20.25-0100", "2023-11-14 22:13:20,250", "14/Nov/2023:22:13:20.25",
	} {
		at, ok := Parse(s)
		assert.True(t, ok, s)
		assert.Equal(t, moment, at.UTC(), s)
		assert.Equal(t, moment.UnixNano(), Last("2020-01-01T00:00:00Z ["+s+"] after 00:00:05"), s)
	}
	for _, s := range []string{"", "22:13:20", "2023-11-14", "2023-13-14 22:13:20", "at 2023-11-14 22:13:20", "2023-11-14 22:13:20 CET"} {
		_, ok := Parse(s)
		assert.False(t, ok, s)
	}
	assert.EqualValues(t, 61*time.Second, Last("[00:01:01] INFO"))
	assert.Zero(t, Last("no time"))
}
