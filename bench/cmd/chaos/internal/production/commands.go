package production

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/cluster/health"
)

// spawn starts a troupe command on a machine. As in a shell, leading words of the form NAME=value set its environment.
func (d *Deployment) spawn(machine int, stdout, stderr io.Writer, args ...string) (*subprocess.Child, error) {
	first := slices.IndexFunc(args, func(word string) bool { return !strings.Contains(word, "=") })
	cmd := exec.Command(d.Options.Binary, args[first:]...)
	cmd.Dir = d.Dir(machine)
	cmd.Env = slices.Concat(os.Environ(), []string{"TMPDIR=" + d.Options.Dir}, args[:first])
	cmd.Stdout = stdout
	cmd.Stderr = stderr
	return subprocess.SpawnWithThreadSetup(func() error { return d.enter(machine) }, cmd)
}

// Command runs a troupe command in a machine's directory, logs it, and returns its standard output. It kills the command when ctx ends.
func (d *Deployment) Command(ctx context.Context, machine int, args ...string) ([]byte, error) {
	var stdout, stderr bytes.Buffer
	err := d.runWithOutput(ctx, machine, &stdout, &stderr, args)
	return stdout.Bytes(), err
}

// RunOnTerminal is like run, but returns all that the operator sees: the standard output, and then the standard error.
func (d *Deployment) RunOnTerminal(ctx context.Context, machine int, args ...string) (string, error) {
	var stdout, stderr bytes.Buffer
	err := d.runWithOutput(ctx, machine, &stdout, &stderr, args)
	return stdout.String() + stderr.String(), err
}

func (d *Deployment) runWithOutput(ctx context.Context, machine int, stdout, stderr *bytes.Buffer, args []string) error {
	began := time.Now()
	child, err := d.spawn(machine, stdout, stderr, args...)
	if err != nil {
		return err
	}
	select {
	case <-child.Exited():
	case <-ctx.Done():
		if err := child.Kill(); err != nil {
			return err
		}
	}
	return operator.LogCommand(d.Options.Dir, chaos.HostName(d.LANHost(machine)), args, began, child.ExitCode(), stdout, stderr)
}

// Query runs a command with --json, and decodes its output.
func (d *Deployment) Query(ctx context.Context, result any, machine int, args ...string) error {
	out, err := d.Command(ctx, machine, append(args, "--json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal(out, result)
}

// Eventually repeats an attempt that runs commands until it succeeds, for as long as the ensemble may take to recover.
func (d *Deployment) Eventually(ctx context.Context, attempt func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, d.Options.RecoveryTimeout)
	defer cancel()
	return chaos.RetryEvery(ctx, 500*time.Millisecond, func() error { return attempt(ctx) })
}

// RunUntilSuccess runs a command again until it exits with status 0, as the manual tells an operator to.
func (d *Deployment) RunUntilSuccess(ctx context.Context, machine int, args ...string) error {
	return d.Eventually(ctx, func(ctx context.Context) error {
		_, err := d.Command(ctx, machine, args...)
		return err
	})
}

// AwaitHealthy waits until the ensemble is healthy, and has a member on each of its machines and running spares. A
// self-managed ensemble must also have as many voters as the autopilot aims for.
func (d *Deployment) AwaitHealthy(ctx context.Context) (r health.Report, err error) {
	const maxAutopilotVoters = 7
	members := len(d.Servers) + len(d.Spares)
	voters := min((members-1)|1, maxAutopilotVoters) // the largest odd number
	err = d.Eventually(ctx, func(ctx context.Context) error {
		r = health.Report{}
		switch err := d.Query(ctx, &r, 0, "ensemble", "health", "zoo.cfg"); {
		case err != nil:
			return err
		case len(r.Members) != members:
			return fmt.Errorf("the ensemble has %d members, want %d", len(r.Members), members)
		case d.Options.Profile.SelfManaged && r.Voters != voters:
			return fmt.Errorf("the ensemble has %d voters, want %d", r.Voters, voters)
		}
		return nil
	})
	return r, err
}

// awaitOddVoters is the VoterWaiter of a self-managed ensemble. A server without its disk returns as an observer, so until a
// promotion three voters are two, which tolerate no further loss. A procedure may keep the ensemble from being healthy.
func (r *Run) awaitOddVoters(ctx context.Context, machine int) error {
	return r.Eventually(ctx, func(ctx context.Context) error {
		var report health.Report
		out, unhealthy := r.Command(ctx, machine, "ensemble", "health", "zoo.cfg", "--json")
		if err := json.Unmarshal(out, &report); err != nil {
			return errors.Join(unhealthy, err)
		}
		if report.Voters%2 == 0 {
			return fmt.Errorf("the ensemble has %d voters, want an odd number", report.Voters)
		}
		return nil
	})
}
