package symbolic

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// The answers of z3. Only unsat, without any other output, is a proof.
const (
	unsat   = "unsat"
	sat     = "sat"
	gaveUp  = "unknown"
	guessed = "guessed" // it has a model of some instances of the quantifiers
)

// notStarted is the reason why z3 could not be run.
type notStarted struct{ error }

// A session is one run of z3.
type session struct {
	*script
	in  io.Writer
	out *bufio.Reader
	// flushed is the length of the script that z3 has got.
	flushed int
	// isSound is cleared by any error. z3 may then have skipped a command, such as the one that takes back a negated goal.
	isSound bool
	// hasEnded is set once z3 has exited, or has been stopped.
	hasEnded bool
	// guesses allows the answer guessed.
	guesses bool

	ctx     context.Context
	timeout time.Duration
	stop    context.CancelCauseFunc
	end     func()
}

// start runs z3 with a limit on the steps of each query. Each try has another seed. If z3 does not start, it panics with a
// [notStarted].
func (p *prover) start(try, steps int) *session {
	z := &session{script: newScript(), isSound: true, timeout: p.solver.Timeout}
	z.ctx, z.stop = context.WithCancelCause(p.ctx)
	seed := (p.solver.Seed + 100*uint64(try)) % (1 << 31)
	cmd := exec.CommandContext(z.ctx, p.solver.Path, "-in", "-smt2", "unsat_core=true", "smt.arith.solver=2",
		fmt.Sprint("smt.random_seed=", seed), fmt.Sprint("rlimit=", steps))
	in, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	if err := cmp.Or(errIn, errOut); err != nil {
		panic(notStarted{err})
	}
	if err := cmd.Start(); err != nil {
		panic(notStarted{err})
	}
	z.in, z.out = in, bufio.NewReader(out)
	context.AfterFunc(z.ctx, func() { out.Close() }) // even if a child of a wrapper still has the other end
	z.end = sync.OnceFunc(func() {
		z.stop(nil)
		_ = cmd.Wait() // it has just been killed
		p.spent += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	})
	return z
}

// ask sends what has been printed and then a command. It returns all output since the last answer, with any errors.
func (z *session) ask(command string) string {
	const marker = "end of answer"
	fmt.Fprintf(z, "%s\n(echo %q)\n", command, marker)
	go io.WriteString(z.in, z.String()[z.flushed:]) // z3 may answer before it has read all. If this fails, so does the reading
	z.flushed = z.Len()

	timer := time.AfterFunc(z.timeout, func() { z.stop(fmt.Errorf("z3 did not respond within %v", z.timeout)) })
	defer timer.Stop()
	var answer strings.Builder
	for {
		line, err := z.out.ReadString('\n')
		if err != nil {
			z.isSound, z.hasEnded = false, true
			return fmt.Sprintf("%v. %s", cmp.Or(context.Cause(z.ctx), errors.New("z3 has exited")), answer.String())
		}
		if strings.Trim(line, "\"\r\n") == marker {
			return strings.TrimSpace(answer.String())
		}
		answer.WriteString(line)
	}
}

// answer is like ask, for a command that checks whether the assertions can hold.
func (z *session) answer(command string) string {
	answer := z.ask(command)
	switch answer {
	case sat, unsat:
	case gaveUp:
		if z.guesses && strings.Contains(z.ask("(get-info :reason-unknown)"), "incomplete quantifiers") {
			return guessed
		}
	default:
		z.isSound = false
	}
	return answer
}

// setGuessing decides whether a model of some instances of the quantifiers is enough.
func (z *session) setGuessing(on bool) {
	z.guesses = on
	fmt.Fprintf(z, "(set-option :smt.mbqi %t)\n", !on)
}

// stepsSoFar returns the solver's count of its steps.
func (z *session) stepsSoFar() (n int) {
	if _, err := fmt.Sscanf(z.ask("(get-info :rlimit)"), "(:rlimit %d)", &n); err != nil {
		z.isSound = false // the answer has an error of an earlier command
	}
	return n
}

// check asks whether a term can be true. The answer counts only if the session is still sound.
func (z *session) check(t *term) string {
	answer := z.answer("(push)\n(assert " + z.name(t) + ")\n(check-sat)")
	if z.ask("(pop)") != "" {
		z.isSound = false
	}
	return answer
}
