package workcopy

// This file builds and runs the code of a working copy.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
)

// ErrInstalled is the reason why a program does not run the code of a copy. A user who enters a stranger's directory has not
// agreed to that, unlike one who starts a program from it.
var ErrInstalled = errors.New("only the program in its bin/ builds it")

// OwnsProgram reports whether the running program is in the directory bin of the copy. A link from there does not count.
func (c *Copy) OwnsProgram() bool {
	program, err := executable()
	return err == nil && filepath.Dir(program) == filepath.Join(c.Root, "bin")
}

// executable returns the path of the running program, without symbolic links. Tests replace it.
var executable = func() (string, error) {
	name, err := os.Executable()
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(name)
}

// Go runs the go command in the root of the copy, for this machine. It writes all its output to log.
func (c *Copy) Go(ctx context.Context, log io.Writer, args ...string) error {
	if !c.OwnsProgram() {
		return ErrInstalled
	}
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.Root, log, log
	cmd.Env = append(cmd.Environ(), "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH)
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("go %s: %w", args[0], err)
	}
	return nil
}

// builtFor names the variable in which Restart tells the new program for which changes it was built.
const builtFor = "QUORATE_BUILT_FOR"

// Restart builds a package in the place of the running program, and runs it with the same arguments, in this process.
// newer has the result of [Copy.Newer]. Restart returns only if it fails.
func (c *Copy) Restart(ctx context.Context, log io.Writer, pkg string, newer []string) error {
	changes := c.digestOf(newer)
	if os.Getenv(builtFor) == changes {
		return errors.New("a new build still differs from it, perhaps because of an overlay in GOFLAGS")
	}
	program, err := executable()
	if err != nil {
		return err
	}
	if err := c.replace(ctx, log, pkg, program); err != nil {
		return err
	}
	if err := os.Setenv(builtFor, changes); err != nil {
		return err
	}
	return fmt.Errorf("the new build was not started, so repeat the command: %w", syscall.Exec(program, os.Args, os.Environ()))
}

// replace builds beside a program and then renames, since other commands may be starting or building it.
func (c *Copy) replace(ctx context.Context, log io.Writer, pkg, program string) error {
	built := filepath.Join(filepath.Dir(program), fmt.Sprintf(".%d-%s", os.Getpid(), filepath.Base(program)))
	defer os.Remove(built)
	if err := c.Go(ctx, log, append(buildFlags(), "-o", built, pkg)...); err != nil {
		return err
	}
	// An edit may compile, and then panic while its package is initialized. Such a program could not build the correction.
	if out, err := exec.CommandContext(ctx, built, "-help").CombinedOutput(); err != nil {
		return fmt.Errorf("the new build does not start: %w\n%s", err, out)
	}
	return os.Rename(built, program)
}

// buildFlags keeps the settings of the running program that decide what is compiled, so that Go's cache has most of it.
func buildFlags() []string {
	flags, stamp := []string{"build", "-ldflags=-w"}, "-buildvcs=false"
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch s.Key {
			case "-tags", "-gcflags", "-trimpath", "-race":
				flags = append(flags, s.Key+"="+s.Value)
			case "vcs":
				stamp = "-buildvcs=auto"
			}
		}
	}
	return append(flags, stamp)
}

func (c *Copy) digestOf(names []string) string {
	var all strings.Builder
	for _, name := range names {
		text, _ := fs.ReadFile(c.Files(), name) // a deleted file has none
		fmt.Fprintf(&all, "%q %x\n", name, sha256.Sum256(text))
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(all.String())))
}
