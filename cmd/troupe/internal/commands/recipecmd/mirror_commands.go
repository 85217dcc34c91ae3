package recipecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped"
	"troupe/persistence/durable"
)

const (
	// maxRetryPause limits the growing pause before a failed check or reload command is run again.
	maxRetryPause = 30 * time.Second
	// reloadGrace is how long a reload command may go on after mirror was asked to stop.
	reloadGrace = 10 * time.Second
)

// errRejected reports that the check command has failed.
var errRejected = errors.New("the check command has rejected the new content")

// mirrorCommands are the check and the reload command of a mirror.
type mirrorCommands struct {
	path           string   // of the file or the directory, for messages
	check          string   // a shell command; "" if there is none
	reload         []string // empty if there is no reload command
	commandTimeout time.Duration
	stdout, stderr io.Writer
	notef          func(format string, args ...any)

	rejected     rejection
	failedReload commandFailure
}

// commandFailure is the latest failure of the check or the reload command. The command is run again, because the cause may be
// temporary, such as a host name that does not resolve yet.
type commandFailure struct {
	err     error // nil if the command has not failed
	pause   time.Duration
	retryAt time.Time
}

func (c *commandFailure) record(err error) error {
	c.err = err
	c.pause = min(max(2*c.pause, recheckInterval), maxRetryPause)
	c.retryAt = time.Now().Add(c.pause)
	return err
}

func (c *commandFailure) isPausing() bool { return time.Now().Before(c.retryAt) }

// rejection is a content that the check command has rejected.
type rejection struct {
	content []byte
	commandFailure
}

func (r *rejection) concerns(content []byte) bool {
	return r.err != nil && bytes.Equal(r.content, content)
}

// runCheck runs the check command, if there is one, on a temporary file or directory that has the given content.
func (c *mirrorCommands) runCheck(ctx context.Context, candidate string, content []byte) error {
	if c.check == "" {
		return nil
	}
	candidate, err := filepath.Abs(candidate) // nginx, for one, resolves a relative path against another directory
	if err != nil {
		return err
	}
	if !c.rejected.concerns(content) {
		c.rejected = rejection{content: content}
	}
	err = c.runCommand(ctx, c.rejected.err != nil, "/bin/sh", "-c", c.check, "check", candidate)
	switch {
	case err == nil:
		c.rejected = rejection{}
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case len(content) == 0:
		err = fmt.Errorf("it is empty; %w", err)
	}
	return c.rejected.record(fmt.Errorf("%w (%w), so %s is left as it is", errRejected, err, c.path))
}

// announceChange creates the marker of a pending reload, if there is a reload command.
func (c *mirrorCommands) announceChange(marker string) error {
	if len(c.reload) == 0 {
		return nil
	}
	return durable.Replace(marker, 0o644, durable.Content(nil))
}

// reloadIfChanged runs the reload command, if the file has changed since that command last succeeded.
func (c *mirrorCommands) reloadIfChanged(ctx context.Context, marker string) error {
	if _, err := os.Stat(marker); len(c.reload) == 0 || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if c.failedReload.isPausing() {
		return c.failedReload.err
	}
	if err := c.runReload(ctx); err != nil {
		advice := ""
		if c.check == "" && ctx.Err() == nil {
			advice = ", which --check can test beforehand"
		}
		return c.failedReload.record(fmt.Errorf("the reload command %s has failed: %w; %s has the new content%s", c.reload[0], err, c.path, advice))
	}
	if err := os.Remove(marker); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c.failedReload.record(err)
	}
	c.failedReload = commandFailure{}
	return nil
}

// runReload runs the reload command. If ctx ends, the command has reloadGrace to finish, because killing it halfway may
// leave the service stopped. Another signal ends that wait.
func (c *mirrorCommands) runReload(ctx context.Context) error {
	reloadCtx, kill := context.WithCancelCause(context.WithoutCancel(ctx))
	defer kill(nil)
	done := make(chan error, 1)
	go func() { done <- c.runCommand(reloadCtx, c.failedReload.err != nil, c.reload...) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	c.notef("waiting up to %v for the reload command to finish", reloadGrace)
	limit := time.After(reloadGrace)
	// A signal to both a process and its group, as timeout(1) sends it, is one request.
	listenAfter := time.After(time.Second)
	again := make(chan os.Signal, 1)
	defer signal.Stop(again)
	for {
		select {
		case err := <-done:
			return err
		case <-listenAfter:
			signal.Notify(again, wrapped.CatchableSignals(wrapped.StopSignals...)...)
		case <-again:
			kill(errors.New("killed after a second signal"))
		case <-limit:
			kill(fmt.Errorf("killed %v after the signal to stop", reloadGrace))
		}
	}
}

// runCommand runs the check or the reload command. It is not supervised like that of a lock, because it may start a daemon
// that has to outlive it. The output of a retry is discarded, because the first attempt has shown it.
func (c *mirrorCommands) runCommand(ctx context.Context, isRetry bool, args ...string) error {
	if c.commandTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, c.commandTimeout, fmt.Errorf("killed after %v", c.commandTimeout))
		defer cancel()
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	if !isRetry {
		cmd.Stdout = c.stdout
		cmd.Stderr = c.stderr
	}
	// In a session of its own the command has no terminal, so a prompt fails at once. In a background process group, the
	// prompt would suspend the command until its timeout.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err := cmd.Run()
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
