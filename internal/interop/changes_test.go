//go:build interop

package interop

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/spec/designs/leadership"
)

// TestPartitionChanges applies random partition changes with Kafka's PartitionChangeBuilder and with the
// specification, and compares them. The models and the metadata log validator both use that part of the
// specification.
func TestPartitionChanges(t *testing.T) {
	seed := time.Now().UnixNano()
	out, err := javaCommand(t.Context(), t, filepath.Join(t.TempDir(), "log"), "testdata/PartitionChanges.java", fmt.Sprint(seed), "10000").Output()
	require.NoError(t, err)
	rules := leadership.ReleasedRules()
	n := 0
	for line := range strings.Lines(string(out)) {
		f := strings.Fields(line)
		if f[0] != "@" {
			continue
		}
		require.Len(t, f, 32, line)
		n++
		ids := func(text string) (list []int) {
			for _, id := range strings.FieldsFunc(strings.Trim(text, "[]"), func(r rune) bool { return r == ',' }) {
				i, err := strconv.Atoi(id)
				require.NoError(t, err)
				list = append(list, i)
			}
			return list
		}
		number := func(text string) int { return ids(text)[0] }
		order := ids(f[12]) // the target replicas in order, followed by all other brokers
		for b := range 5 {
			if !slices.Contains(order, b) {
				order = append(order, b)
			}
		}
		broker := func(id int) int8 { return int8(slices.Index(order, id)) } // -1: none
		set := func(text string) (s leadership.Set) {
			for _, id := range ids(text) {
				s |= leadership.Of(broker(id))
			}
			return s
		}
		partition := func(f []string) leadership.Partition {
			p := leadership.Partition{Replicas: set(f[0]), Adding: set(f[1]), Removing: set(f[2]), ISR: set(f[3]), ELR: set(f[4]), Last: leadership.None,
				Leader: broker(number(f[6])), Recovering: uint8(number(f[7])), LeaderEpoch: int32(number(f[8])), Epoch: int32(number(f[9]))}
			if last := ids(f[5]); len(last) == 1 {
				p.Last = broker(last[0])
			}
			return p
		}
		old, want := partition(f[1:]), partition(f[22:])
		target := leadership.Target{ISR: set(f[11]), Replicas: set(f[12]), Adding: set(f[13]), Removing: set(f[14]), MinISR: number(f[17]),
			HasELR: f[18] == "true", Recovered: f[19] == "true", ShrinkElects: f[21] == "true", Election: []leadership.Election{leadership.Preferred, leadership.Online, leadership.Unclean}[number(f[20])]}
		for b := range 5 {
			if number(f[15])>>b&1 == 1 {
				target.Active |= leadership.Of(broker(b))
			}
		}
		if stopped := number(f[16]); stopped >= 0 {
			target.Stopped = leadership.Of(broker(stopped))
		}
		got := rules.Change(old, target)
		if !slices.Equal(f[1:6], f[22:27]) {
			got.Epoch = want.Epoch // Kafka also raises the epoch for a reordering, which sets cannot represent
		}
		require.Equal(t, want, got, "seed %d: %s\n%+v", seed, line, old)
	}
	require.Greater(t, n, 8000)
	t.Logf("%d changes as Kafka %s makes them", n, kafka.version)
}
