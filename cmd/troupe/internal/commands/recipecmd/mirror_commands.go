package recipecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped"
)

const (
	// maxRetryPause limits the growing pause before a failed check or reload command is run again.
	maxRetryPause = 30 * time.Second
	// reloadGrace is how long a reload command may go on after mirror was asked to stop.
	reloadGrace = 10 * time.Second
)

// errRejected reports that the check command has failed.
var errRejected = errors.New("the check command has rejected the new content")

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

// runCheck runs the check command, if there is one, on a temporary file that has the given content.
func (f *mirroredFile) runCheck(ctx context.Context, candidate string, content []byte) error {
	if f.check == "" {
		return nil
	}
	candidate, err := filepath.Abs(candidate) // nginx, for one, resolves a relative path against another directory
	if err != nil {
		return err
	}
	if !f.rejected.concerns(content) {
		f.rejected = rejection{content: content}
	}
	err = f.runCommand(ctx, f.rejected.err != nil, "/bin/sh", "-c", f.check, "check", candidate)
	switch {
	case err == nil:
		f.rejected = rejection{}
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case len(content) == 0:
		err = fmt.Errorf("it is empty; %w", err)
	}
	return f.rejected.record(fmt.Errorf("%w (%w), so %s is left as it is", errRejected, err, f.path))
}

// reloadMarker returns the path of a file that exists from before a change until its reload has succeeded, so that a crash
// in between does not lose the reload.
func (f *mirroredFile) reloadMarker() string {
	dir, name := filepath.Split(f.target())
	return filepath.Join(dir, "."+name+".reload-pending")
}

// reloadIfChanged runs the reload command, if the file has changed since that command last succeeded.
func (f *mirroredFile) reloadIfChanged(ctx context.Context) error {
	marker := f.reloadMarker()
	if _, err := os.Stat(marker); len(f.reload) == 0 || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if f.failedReload.isPausing() {
		return f.failedReload.err
	}
	if err := f.runReload(ctx); err != nil {
		advice := ""
		if f.check == "" && ctx.Err() == nil {
			advice = ", which --check can test beforehand"
		}
		return f.failedReload.record(fmt.Errorf("the reload command %s has failed: %w; %s has the new content%s", f.reload[0], err, f.path, advice))
	}
	if err := os.Remove(marker); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return f.failedReload.record(err)
	}
	f.failedReload = commandFailure{}
	return nil
}

// runReload runs the reload command. If ctx ends, the command has reloadGrace to finish, because killing it halfway may
// leave the service stopped. Another signal ends that wait.
func (f *mirroredFile) runReload(ctx context.Context) error {
	reloadCtx, kill := context.WithCancelCause(context.WithoutCancel(ctx))
	defer kill(nil)
	done := make(chan error, 1)
	go func() { done <- f.runCommand(reloadCtx, f.failedReload.err != nil, f.reload...) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	f.notef("waiting up to %v for the reload command to finish", reloadGrace)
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
func (f *mirroredFile) runCommand(ctx context.Context, isRetry bool, args ...string) error {
	if f.commandTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, f.commandTimeout, fmt.Errorf("killed after %v", f.commandTimeout))
		defer cancel()
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	if !isRetry {
		cmd.Stdout = f.stdout
		cmd.Stderr = f.stderr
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
