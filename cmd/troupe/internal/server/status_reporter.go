package server

import (
	"os"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
)

// statusPollInterval is how often the server's state is checked.
const statusPollInterval = 250 * time.Millisecond

// statusReporter reports the server's state to 'troupe status' and to systemd.
type statusReporter struct {
	state        *state.Server
	notifier     *daemon.Notifier
	dataDir      string
	lastReported string // the state that was reported last

	// A goroutine writes the status file, so that a hung disk delays neither systemd's status nor a signal.
	unwritten chan health.Reason // holds the latest status only
	written   chan struct{}      // closed when the goroutine has ended
}

// statusWriteTimeout keeps a hung disk from delaying an exit.
const statusWriteTimeout = 2 * time.Second

// newStatusReporter returns a reporter, which recordExit ends.
func newStatusReporter(notifier *daemon.Notifier, dataDir string) *statusReporter {
	s := &statusReporter{notifier: notifier, dataDir: dataDir, unwritten: make(chan health.Reason, 1), written: make(chan struct{})}
	s.clear() // a killed server leaves its status file behind
	go func() {
		defer close(s.written)
		for status := range s.unwritten {
			_ = daemon.SetStatus(s.dataDir, status) // this fails only on a disk error, which the server logs elsewhere
		}
	}()
	return s
}

// report reports the state, if it has changed.
func (s *statusReporter) report() {
	role, status := s.state.Role(), s.state.Status()
	told := status.Text
	now := "serves clients as " + string(role)
	if told != "" {
		now += ", but " + told
	}
	switch role {
	case state.RoleNone:
		now = "serves no clients: " + told
	case state.RoleReadOnly:
		now = "serves only reads: " + told
	}
	if now == s.lastReported || role == state.RoleNone && told == "" {
		return
	}
	s.lastReported = now
	s.notifier.Status(now)
	select {
	case <-s.unwritten:
	default:
	}
	s.unwritten <- status
}

// clear removes the status file, which would otherwise outlive the server.
func (s *statusReporter) clear() { _ = daemon.SetUnavailableReason(s.dataDir, "") }

// recordExit records why the server has failed. err is nil after a requested stop.
func (s *statusReporter) recordExit(err error) {
	close(s.unwritten)
	select {
	case <-s.written:
	case <-time.After(statusWriteTimeout):
		return
	}
	s.clear()
	if err != nil {
		_ = daemon.SetExitReason(s.dataDir, err.Error()) // ignore the error: a disk failure may be the very reason for the exit
	}
}

// recordInvalidConfig lets 'troupe status' say why a start has failed before the data directory was locked. It writes nothing
// while another server runs there, nor a file of root into the directory of another user, whose server could not replace it.
func recordInvalidConfig(path string, why error) {
	cfg, err := config.LoadPartial(path)
	if err != nil {
		return
	}
	info, err := os.Stat(cfg.DataDir)
	if err != nil || os.Geteuid() == 0 && info.Sys().(*syscall.Stat_t).Uid != 0 {
		return
	}
	if _, running, err := datadir.LockHolder(cfg.DataDir); err == nil && !running {
		_ = daemon.SetPrivateExitReason(cfg.DataDir, why.Error()) // the caller reports the cause in any case
	}
}
