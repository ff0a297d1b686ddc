//go:build interop

package interop

import (
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/kafka/records"
)

// TestDump writes random records of every type and version, and compares the output of kraftd dump
// with that of kafka-dump-log.
func TestDump(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var segment []byte
	count := int64(0)
	for _, of := range []struct {
		record records.Record
		newest int16
	}{
		{&records.RegisterBrokerRecord{}, 4}, {&records.UnregisterBrokerRecord{}, 0}, {&records.TopicRecord{}, 0},
		{&records.PartitionRecord{}, 2}, {&records.ConfigRecord{}, 0}, {&records.PartitionChangeRecord{}, 2},
		{&records.FenceBrokerRecord{}, 0}, {&records.UnfenceBrokerRecord{}, 0}, {&records.RemoveTopicRecord{}, 0},
		{&records.DelegationTokenRecord{}, 0}, {&records.UserScramCredentialRecord{}, 0}, {&records.FeatureLevelRecord{}, 0},
		{&records.ClientQuotaRecord{}, 0}, {&records.ProducerIdsRecord{}, 0}, {&records.BrokerRegistrationChangeRecord{}, 3},
		{&records.AccessControlEntryRecord{}, 0}, {&records.RemoveAccessControlEntryRecord{}, 0}, {&records.NoOpRecord{}, 0},
		{&records.ZkMigrationStateRecord{}, 0}, {&records.RemoveUserScramCredentialRecord{}, 0}, {&records.BeginTransactionRecord{}, 0},
		{&records.EndTransactionRecord{}, 0}, {&records.AbortTransactionRecord{}, 0}, {&records.RemoveDelegationTokenRecord{}, 0},
		{&records.RegisterControllerRecord{}, 0}, {&records.ClearElrRecord{}, 0}, {&records.UnregisterControllerRecord{}, 0},
	} {
		for version := range of.newest + 1 {
			for range 30 {
				randomize(reflect.ValueOf(of.record).Elem(), random)
				if c, ok := of.record.(*records.ConfigRecord); ok {
					c.ResourceType, c.Name = 2, "cleanup.policy" // not a secret
				}
				segment = records.AppendBatch(segment, records.Batch{Base: count, Epoch: 1}, records.Append(nil, of.record, version))
				count++
			}
		}
	}
	file := filepath.Join(t.TempDir(), "00000000000000000000.log")
	require.NoError(t, os.WriteFile(file, segment, 0o600))

	payload := regexp.MustCompile(`(?m)payload: .*$`)
	secret := regexp.MustCompile(`"(salt|storedKey|serverKey)":"[^"]*"`)
	size := regexp.MustCompile(`(?m),"bytes":\d+}$`)
	want := tool(t, dumpTool, "--cluster-metadata-decoder", "--files", file)
	want = secret.ReplaceAllString(want, `"$1":"(hidden)"`)
	have := size.ReplaceAllString(kraftdRun(t, "dump", "-cluster-metadata-decoder", file), "}")
	wanted, printed := payload.FindAllString(want, -1), payload.FindAllString(have, -1)
	require.Len(t, wanted, int(count))
	require.Len(t, printed, int(count))
	for i := range wanted {
		require.Equal(t, wanted[i], printed[i], "offset %d", i)
	}
	t.Logf("%d records are printed alike", count)
}

// randomize sets v to a random value that is often zero or a field's default.
func randomize(v reflect.Value, random *rand.Rand) {
	v.SetZero()
	if v.Kind() != reflect.Struct && random.IntN(4) == 0 {
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			randomize(field, random)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		randomize(v.Elem(), random)
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice {
			n := random.IntN(3)
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			randomize(v.Index(i), random)
		}
	case reflect.String:
		v.SetString([]string{"orders", `a"b\c/`, "<&>", "\t\n\x01\x1f\x7f"}[random.IntN(4)])
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Float64:
		v.SetFloat([]float64{1024, 0.5, 1e7, 1048576000, 1e-4, -2.5, math.Inf(1), math.NaN()}[random.IntN(8)])
	case reflect.Uint8, reflect.Uint16:
		v.SetUint(random.Uint64())
	default:
		v.SetInt([]int64{-2, -1, 1, random.Int64()}[random.IntN(4)])
	}
}
