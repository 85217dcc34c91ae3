package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	systemd "github.com/coreos/go-systemd/v22/daemon"
	"golang.org/x/sys/unix"

	"troupe/actors/data/datadir"
)

// startupNotice is a JSON line that a starting server sends to 'troupe start'. The last notice has Ready or Failed set.
type startupNotice struct {
	Locked  bool                         `json:"holds,omitempty"`   // the server has locked the data directory
	Warning string                       `json:"warning,omitempty"` // a feature that failed to start
	Console string                       `json:"console,omitempty"` // the URL of the web console
	Ready   bool                         `json:"ready,omitempty"`   // the server is ready
	Failed  string                       `json:"failed,omitempty"`  // why the server exits
	Running *datadir.AlreadyRunningError `json:"running,omitempty"` // set if another server has locked the data directory
}

// Notifier reports this server's state to its parent: to 'troupe start' through a pipe, and to systemd through
// sd_notify. Without either it does nothing.
type Notifier struct {
	startPipe *os.File // the pipe to 'troupe start'; nil if there is none, or after the last notice
}

// NewNotifier returns this process's Notifier. A descriptor above 0 is the pipe to 'troupe start'.
func NewNotifier(descriptor int) (*Notifier, error) {
	if descriptor == 0 {
		return &Notifier{}, nil
	}
	var is unix.Stat_t
	if err := unix.Fstat(descriptor, &is); err != nil || is.Mode&unix.S_IFMT != unix.S_IFIFO {
		return nil, fmt.Errorf("cannot report readiness to 'troupe start': file descriptor %d is not a pipe", descriptor)
	}
	unix.CloseOnExec(descriptor)
	return &Notifier{startPipe: os.NewFile(uintptr(descriptor), "starter")}, nil
}

func (n *Notifier) send(what startupNotice) {
	if n.startPipe == nil {
		return
	}
	_ = json.NewEncoder(n.startPipe).Encode(what) // fails if 'troupe start' has exited, which is harmless
	if !what.Locked && what.Warning == "" && what.Console == "" {
		_ = n.startPipe.Close()
		n.startPipe = nil
	}
}

// DataDirLocked reports that this process has locked the data directory, so that 'troupe stop' can find it.
func (n *Notifier) DataDirLocked() { n.send(startupNotice{Locked: true}) }

// Warn reports a feature that failed to start while the server continues.
func (n *Notifier) Warn(why error) { n.send(startupNotice{Warning: why.Error()}) }

// Console reports the URL of the web console.
func (n *Notifier) Console(url string) { n.send(startupNotice{Console: url}) }

// Ready reports that the server is ready. A member of an ensemble may still have to wait
// for others before it serves clients; see Status.
func (n *Notifier) Ready() {
	n.send(startupNotice{Ready: true})
	sdNotify(systemd.SdNotifyReady)
}

// Failed reports why this server exits.
func (n *Notifier) Failed(err error) {
	what := startupNotice{Failed: err.Error()}
	errors.As(err, &what.Running)
	n.send(what)
	n.Status(err.Error())
}

// Status sets the line that 'systemctl status' shows.
func (n *Notifier) Status(line string) { sdNotify("STATUS=" + strings.ReplaceAll(line, "\n", "; ")) }

// Stopping reports that this server is stopping as asked.
func (n *Notifier) Stopping() { sdNotify(systemd.SdNotifyStopping) }

// StartTimeoutExtension is the extra time that ExtendStartTimeout requests. Recovering a large tree may exceed a unit's
// TimeoutStartSec.
const StartTimeoutExtension = 30 * time.Second

// ExtendStartTimeout extends systemd's start timeout. Call it again before StartTimeoutExtension has passed.
func (n *Notifier) ExtendStartTimeout() {
	sdNotify(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", StartTimeoutExtension.Microseconds()))
}

// Watchdog sends keep-alives to systemd until ctx ends, each only if the liveness callback returns true. It returns at
// once if the unit has no watchdog.
func (n *Notifier) Watchdog(ctx context.Context, lives func(within time.Duration) bool) error {
	interval, err := systemd.SdWatchdogEnabled(false)
	if err != nil || interval == 0 {
		return err
	}
	tick := time.NewTicker(interval / 3)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if lives(interval / 3) {
			sdNotify(systemd.SdNotifyWatchdog)
		}
	}
}

// sdNotify sends a message to systemd, if systemd started this process. Errors are ignored: systemd handles a missing
// message itself.
func sdNotify(state string) { _, _ = systemd.SdNotify(false, state) }
