package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/shared/kraftdconfig"
)

// Secrets appear only in the log and its checkpoints. Responses, log lines, metrics, traces and command output must
// omit them, but must include the values that are not secret.
func TestSecretsAreNotPrinted(t *testing.T) {
	t.Parallel()
	const secret, open = "hunter2", "12345"
	addr, dir := loopback.Addr(t), t.TempDir()
	file := kraftdconfig.Controller(1, addr, dir+"/d").With(
		"controller.quorum.election.timeout.ms=10", "metadata.log.max.record.bytes.between.snapshots=1",
		"quorate.trace.file="+dir+"/trace.ndjson", "quorate.metrics.listener=127.0.0.1:0", "sasl.jaas.config="+secret, secret+"=",
	).Write(t, filepath.Join(dir, "node.properties"))

	said := map[string]string{} // by place
	code, out, errs := command("format", "-config", file, "-cluster-id", "c", "-add-scram", "SCRAM-SHA-256=[name=alice,password="+secret+",salt="+`"aHVudGVyMg=="`+"]")
	require.Equal(t, 0, code, errs)
	said["format"] = out + errs
	node := startProcess(t, "start", "-config", file, "-log-level", "debug")

	cl, err := kgo.NewClient(kgo.SeedBrokers(addr))
	require.NoError(t, err)
	defer cl.Close()
	admin := kadm.NewClient(cl)
	value := func(v string) *string { return &v }
	set := []kadm.AlterConfig{
		{Name: "log.cleaner.backoff.ms", Value: value(open)}, {Name: "ssl.keystore.password", Value: value(secret)},
		{Name: "listener.name.external.scram-sha-256.sasl.jaas.config", Value: value(secret)}, {Name: "my.plugin.token", Value: value(secret)},
	}
	retry(t, func(ctx context.Context) error {
		rs, err := admin.AlterBrokerConfigs(ctx, set)
		if err != nil {
			return err
		}
		return rs[0].Err
	})
	retry(t, func(ctx context.Context) error {
		rs, err := admin.DescribeBrokerConfigs(ctx)
		if err != nil {
			return err
		}
		for _, c := range rs[0].Configs {
			said["DescribeConfigs"] += fmt.Sprintf("%s=%s %t %v\n", c.Key, c.MaybeValue(), c.Sensitive, c.Synonyms)
			require.Equal(t, c.Key != "log.cleaner.backoff.ms" && c.Key != "min.insync.replicas", c.Sensitive, c.Key)
			require.Equal(t, c.Sensitive, c.Value == nil, c.Key)
		}
		return rs[0].Err
	})
	rs, err := admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Op: kadm.AppendConfig, Name: "ssl.keystore.password", Value: value(secret)}})
	said["IncrementalAlterConfigs"] = fmt.Sprint(rs, err)

	require.Eventually(t, func() bool { return strings.HasSuffix(node.Out.String(), "\n") }, time.Minute, time.Millisecond)
	http1 := regexp.MustCompile(`metrics (\S+)`).FindStringSubmatch(node.Out.String())
	require.NotNil(t, http1)
	for _, path := range []string{"/metrics", "/healthz", "/readyz", "/trace"} {
		r, err := http.Get("http://" + http1[1] + path)
		require.NoError(t, err)
		b, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		require.NoError(t, r.Body.Close())
		said[path] = string(b)
	}
	_, out, errs = command("quorum", "describe", "-bootstrap-controller", addr, "-status")
	said["quorum describe"] = out + errs
	logs := filepath.Join(dir, "d", metadata.LogDir)
	require.Eventually(t, func() bool {
		found, _ := filepath.Glob(filepath.Join(logs, "*.checkpoint"))
		return slices.ContainsFunc(found, func(name string) bool {
			content, _ := os.ReadFile(name)
			return strings.Contains(string(content), open)
		})
	}, time.Minute, 10*time.Millisecond, "a snapshot has the settings")
	require.NoError(t, node.Process.Signal(os.Interrupt))
	node.Wait()
	said["log"] = node.Out.String() + node.Err.String()

	require.NoError(t, filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || name == file || e.Name() == ".lock" {
			return err
		}
		if ext := filepath.Ext(name); ext == ".log" || ext == ".checkpoint" {
			_, out, errs := command("dump", "-print-data-log", name)
			said["dump of "+e.Name()] = out + errs
			return nil
		}
		b, err := os.ReadFile(name)
		said[e.Name()] = string(b)
		return err
	}))
	for _, place := range []string{"format", "log", "IncrementalAlterConfigs", "quorum describe", "/metrics", "/trace", "trace.ndjson"} {
		require.NotEmpty(t, said[place], place)
	}
	shown := 0
	for place, text := range said {
		for _, s := range []string{secret, "aHVudGVyMg==", "68756e74657232"} { // also check the base64 and hexadecimal encodings
			require.NotContains(t, text, s, place)
		}
		if strings.Contains(text, open) {
			shown++
		}
	}
	require.GreaterOrEqual(t, shown, 3, "DescribeConfigs, and dumps of the log and of a checkpoint")
	require.Contains(t, said["dump of 00000000000000000000-0000000000.checkpoint"], `"salt":"(hidden)"`)
}
