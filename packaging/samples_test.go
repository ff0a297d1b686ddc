//go:build deploy && linux

package packaging

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestAlertsOnSamples evaluates the rules whose causes the pods of TestAlerts cannot have. In each, only node a has the fault.
func TestAlertsOnSamples(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		testlevel.Missing(t, err)
	}
	rules, err := filepath.Abs("monitoring/alerts.yaml")
	require.NoError(t, err)
	const day = 86400 // the samples begin at time 0
	run(t, "promtool", "test", "rules", write(t, t.TempDir(), "test.yaml", fmt.Sprintf(`
rule_files: [%q]
tests:
  - interval: 1m
    input_series:
      - {series: 'quorate_certificate_expiry_timestamp_seconds{instance="a"}', values: %d+0x10}
      - {series: 'quorate_certificate_expiry_timestamp_seconds{instance="b"}', values: %d+0x10}
      - {series: 'quorate_impaired{instance="a"}', values: 1+0x10}
      - {series: 'quorate_impaired{instance="b"}', values: 0+0x10}
      - {series: 'quorate_repairs_total{instance="a"}', values: 0 1+0x9}
      - {series: 'quorate_repairs_total{instance="b"}', values: 1+0x10}
      - {series: 'quorate_restored_files_total{instance="a"}', values: 0+0x10}
      - {series: 'quorate_restored_files_total{instance="b"}', values: 0+0x10}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", instance!=""})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="KraftdCertificateExpiring", instance="a"}', value: 1}
          - {labels: '{alertname="KraftdImpaired", instance="a"}', value: 1}
          - {labels: '{alertname="KraftdFilesRepaired", instance="a"}', value: 1}
  # A repair at startup: in a new pod (a), and after one in the last process (c). That of b is older than an hour.
  - interval: 1m
    input_series:
      - {series: 'quorate_repairs_total{instance="a"}', values: _x80 1+0x10}
      - {series: 'quorate_restored_files_total{instance="a"}', values: _x80 0+0x10}
      - {series: 'quorate_incarnation{instance="a"}', values: _x80 2+0x10}
      - {series: 'quorate_repairs_total{instance="b"}', values: 1+0x90}
      - {series: 'quorate_restored_files_total{instance="b"}', values: 0+0x90}
      - {series: 'quorate_incarnation{instance="b"}', values: 2+0x90}
      - {series: 'quorate_repairs_total{instance="c"}', values: 1+0x90}
      - {series: 'quorate_restored_files_total{instance="c"}', values: 0+0x90}
      - {series: 'quorate_incarnation{instance="c"}', values: 2+0x80 3+0x9}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", instance!=""})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="KraftdFilesRepaired", instance="a"}', value: 1}
          - {labels: '{alertname="KraftdFilesRepaired", instance="c"}', value: 1}
`, rules, 13*day, 15*day)))
}
