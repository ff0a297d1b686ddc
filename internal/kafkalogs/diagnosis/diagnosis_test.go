package diagnosis

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// harmless matches the commands that only read, or that print a plan. Extend it only with such commands.
var harmless = regexp.MustCompile(`^(` + strings.Join([]string{
	`(df|ls|grep|free|printenv|iostat|getent hosts|nc -vz|openssl s_client|jq)( [^;&|<>$\x60()]*)?`,
	`ss -ltnp`,
	`kraftd version`,
	`tr -d QUOTED`,
	`kafka-storage\.sh info -c CONFIG`,
	`kafka-features\.sh --bootstrap-controller HOST:PORT describe`,
	`kafka-broker-api-versions\.sh --bootstrap-server HOST:PORT`,
	`kafka-topics\.sh --bootstrap-server HOST:PORT --describe --(unavailable|under-min-isr|under-replicated)-partitions`,
	`kafka-reassign-partitions\.sh --bootstrap-server HOST:PORT --list`,
	`kafka-configs\.sh --bootstrap-server HOST:PORT --describe (--entity-type (brokers|clients)|--topic TOPIC)`,
	`quorate (metadata check|kafka-log)( [A-Z-]+)?`,
	`kraftd quorum describe -status -bootstrap-controller HOST:PORT`,
	`kraftd recover( -(config|from|voters|drop-controller) [A-Z-]+)*`,
	`kraftd recover -drop-controller %d`,
}, "|") + `)$`)

func isHarmless(command string) bool {
	command = regexp.MustCompile(`'[^']*'`).ReplaceAllString(command, "QUOTED")
	for _, part := range regexp.MustCompile(`;|&&|\|`).Split(command, -1) {
		if !harmless.MatchString(strings.TrimSpace(part)) {
			return false
		}
	}
	return true
}

func TestAdviceChangesNothing(t *testing.T) {
	for _, bad := range []string{"chown -R USER DIR", "ls DIR && rm -r DIR", "grep x CONFIG > CONFIG", "ls $(rm x)", "kraftd recover -config CONFIG -dry-run=false", "$EDITOR CONFIG"} {
		require.False(t, isHarmless(bad), bad)
	}
	for _, e := range table {
		assert.True(t, e.cause == Transient || isHarmless(e.command), "%s: %s", e.cause, e.command)
	}
	var onPartition Finding
	onPartition.AdviseOnPartition()
	assert.True(t, isHarmless(onPartition.Command), onPartition.Command)
}

// TestAdviceInTheSourceChangesNothing checks every package that words the doctor's advice: each command that is assigned
// to a finding, and each command in backticks.
func TestAdviceInTheSourceChangesNothing(t *testing.T) {
	testlevel.Require(t, testlevel.Merge) // it reads the source of other packages
	quoted, assigned := 0, 0
	inBackticks := regexp.MustCompile("`([^` ]+ [^`]*)`")
	for _, dir := range []string{".", "../../../internal/doctor", "../../../traces/kafkalog", "../../../traces/metadatalog"} {
		names, _ := filepath.Glob(dir + "/*.go")
		require.NotEmpty(t, names, dir)
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
			require.NoError(t, err)
			check := func(field, value ast.Expr) {
				if s, ok := field.(*ast.SelectorExpr); ok {
					field = s.Sel
				}
				if id, ok := field.(*ast.Ident); ok && id.Name == "Command" && dir != "." {
					assigned++
					assert.True(t, isHarmless(literal(value)), "%s: a command must be a harmless literal, not %q", name, literal(value))
				}
			}
			ast.Inspect(f, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.AssignStmt:
					for i, field := range n.Lhs {
						check(field, n.Rhs[min(i, len(n.Rhs)-1)])
					}
				case *ast.KeyValueExpr:
					check(n.Key, n.Value)
				case *ast.BasicLit:
					for _, m := range inBackticks.FindAllStringSubmatch(literal(n), -1) {
						quoted++
						assert.True(t, isHarmless(m[1]), "%s: %s", name, m[1])
					}
				}
				return true
			})
		}
	}
	assert.NotZero(t, quoted)
	assert.NotZero(t, assigned)
}

// literal returns the value of a string literal, or "".
func literal(e ast.Expr) string {
	if l, ok := e.(*ast.BasicLit); ok && l.Kind == token.STRING {
		text, _ := strconv.Unquote(l.Value)
		return text
	}
	return ""
}

// TestFillQuotes checks that a shell reads each value back as one word.
func TestFillQuotes(t *testing.T) {
	for _, value := range []string{"/plain", "a b", "it's", "$(echo x)", "`echo x`", "a;echo x", "*", "~", "a HOST b", "a' HOST 'b", `a\`, "é"} {
		f := Finding{Command: `printf '%s\n' DIR HOST`}
		f.Fill("DIR", value)
		f.Fill("HOST", "h;echo x")
		if _, err := exec.LookPath("sh"); err != nil {
			t.Skip("there is no shell")
		}
		out, err := exec.Command("sh", "-c", f.Command).Output()
		require.NoError(t, err, f.Command)
		assert.Equal(t, value+"\nh;echo x\n", string(out), f.Command)
	}
	for _, value := range []string{"a\nb", "a\x1b[2K", "\xff"} {
		f := Finding{Command: "ls DIR"}
		f.Fill("DIR", value)
		assert.Equal(t, "ls DIR", f.Command)
	}
}

func TestNoQueryAfterStoppingAll(t *testing.T) {
	merged := Merge([]Finding{New(StaleVoterSet, ""), New(SplitBrain, "")})
	require.Equal(t, SplitBrain, merged[0].Cause)
	assert.Equal(t, compare, merged[1].Command)
}

func TestOneLineIsShownOnce(t *testing.T) {
	line := Evidence{File: "a.log", Line: 3, Text: "no such name"}
	require.Len(t, New(UnknownHost, "summary", line, line).Evidence, 1)
}
