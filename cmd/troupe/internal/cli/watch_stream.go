package cli

import (
	"errors"
	"fmt"
	"os/signal"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
)

// watchStream prints the events of the watch command. Its handlers for events and session state changes run on the client
// library's goroutines.
type watchStream struct {
	shell           *shell
	eventsRemaining atomic.Int64  // number of events to print before the command ends; negative for no limit
	wake            chan struct{} // signals that the command has to check its state
}

func (w *watchStream) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *watchStream) event(name string, e wire.WatchEvent) {
	if w.eventsRemaining.Load() == 0 {
		return
	}
	if out := w.shell.out; w.shell.json {
		w.shell.printEvent("SyncConnected", name, e.Path, e.Zxid)
	} else {
		out.text(name + " " + e.Path + "\n")
	}
	if failed := w.shell.out.flush(); w.eventsRemaining.Add(-1) == 0 || failed != nil {
		w.signal()
	}
}

// onStateChange handles a change of the session's state. It tells the user about disconnects and reconnects, because a
// persistent watch does not replay the events missed in between.
func (w *watchStream) onStateChange(state client.State) {
	switch state {
	case client.Connecting:
		w.report("Disconnected", "null", "Disconnected: changes are not reported until the shell has reconnected")
	case client.Connected, client.ConnectedReadOnly:
		w.report("SyncConnected", "null", "Reconnected: changes may have been missed")
	}
	w.signal()
}

// report prints a change of the stream's state: as an event with --json, otherwise on the standard error.
func (w *watchStream) report(state, path, text string) {
	if w.shell.json {
		w.shell.printEvent(state, "None", path, noZxid)
	} else {
		w.shell.out.printError(text)
	}
}

func watch(c *invocation) error {
	path, err := c.path()
	if err != nil {
		return err
	}
	w := &watchStream{shell: c.shell, wake: make(chan struct{}, 1)}
	w.eventsRemaining.Store(-1)
	if c.hasFlag('n') {
		n, err := strconv.ParseInt(c.flags['n'], 10, 64)
		if err != nil || n < 1 {
			return usageErrorf("-n argument must be a positive number")
		}
		w.eventsRemaining.Store(n)
	}
	mode := wire.WatchPersistent
	if c.hasFlag('R') {
		mode = wire.WatchPersistentRecursive
	}
	conn, err := c.Wait(c.ctx)
	if err != nil {
		return zkCliError(err, path)
	}
	if _, _, err := c.Get(c.ctx, path, false); err != nil && !errors.Is(err, wire.NoNode) { // without read permission, no events would arrive
		return zkCliError(err, path)
	}
	ctx, stop := signal.NotifyContext(c.ctx, syscall.SIGTERM)
	defer stop()
	c.shell.stream.Store(w)
	defer c.shell.stream.Store(nil)
	if err := c.AddWatch(ctx, path, mode); err != nil {
		return zkCliError(err, path)
	}
	w.report("SyncConnected", path, "Watching "+path)
	err = w.awaitEnd(c, ctx.Done(), conn.SessionTimeout())
	c.shell.quit = c.shell.quit || ctx.Err() != nil && c.ctx.Err() == nil // SIGTERM ends the whole shell
	c.endWatch(path)
	return err
}

// awaitEnd waits until the watch command ends. Only a server can report a session's expiry, so the session also counts as
// lost once it has been disconnected for its whole timeout.
func (w *watchStream) awaitEnd(c *invocation, stopped <-chan struct{}, timeout time.Duration) error {
	var lost <-chan time.Time
	for {
		switch state := c.State(); {
		case w.eventsRemaining.Load() == 0 || c.out.flush() != nil: // the caller reports the failure to print
			return nil
		case state == client.Expired:
			return &commandError{"The session has expired, and the watch is lost", output.CodeOf(wire.SessionExpired)}
		case state == client.AuthFailed:
			return &commandError{"The watch is lost: " + oneLine(c.Failure()), output.AuthFailed}
		case state != client.Connecting:
			lost = nil
		case lost == nil:
			lost = time.After(timeout)
		}
		select {
		case <-w.wake:
		case <-stopped:
			return nil
		case <-lost:
			return &commandError{fmt.Sprintf("No connection for the session timeout of %v, so the watch is lost%s", timeout, c.shell.olderDataHint()), output.Unreachable}
		}
	}
}

// endWatch removes the stream's watch, so that later commands of the session do not print its events.
func (c *invocation) endWatch(path string) {
	c.ForgetWatches(path, wire.WatcherAny)
	// ignore errors: if the connection is lost, the server has already dropped the watch
	_ = c.Go(&wire.Watches{Kind: wire.OpRemoveWatches, Path: path, Type: wire.WatcherAny}, func(client.Reply) {})
}
