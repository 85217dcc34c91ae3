package cmdtest

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/data/history"
	"troupe/wire/client"
)

// On a busy machine any process may stall for seconds. These timeouts are long enough not to mistake that for a
// failure.
const (
	Timeout = time.Minute // the longest time that a test waits
	// LongSession is the longest session timeout that a server grants by default.
	LongSession = 40 * time.Second
	// LongPeerTimeout prevents an election when the leader stalls. A server that exits is still noticed at once.
	LongPeerTimeout = "peerTimeout=10000"
)

// StartServer starts a server, which is killed at the end of the test, and waits until it is ready.
func StartServer(t *testing.T, spec servers.ServerSpec) *servers.Server {
	t.Helper()
	spec.Kind, spec.Dir = servers.Troupe, t.TempDir()
	s, err := servers.Start(wait.WithTimeout(t, Timeout), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Kill(); err != nil {
			t.Error(err)
		}
	})
	Ready(t, s)
	return s
}

// StartEnsemble starts servers, which are killed at the end of the test, and waits until all are ready.
func StartEnsemble(t *testing.T, spec servers.EnsembleSpec) *servers.Ensemble {
	t.Helper()
	spec.Kind, spec.Dir, spec.Config = servers.Troupe, t.TempDir(), append(spec.Config, LongPeerTimeout)
	e, err := servers.StartEnsemble(wait.WithTimeout(t, Timeout), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Kill(); err != nil {
			t.Error(err)
		}
	})
	Ready(t, e.Servers...)
	return e
}

// Restart starts a server again, and waits until it is ready.
func Restart(t *testing.T, s *servers.Server) {
	t.Helper()
	if err := s.Restart(wait.WithTimeout(t, Timeout)); err != nil {
		t.Fatal(err)
	}
	Ready(t, s)
}

// RestartEnded restarts the ensemble's stopped servers, and waits until all are ready.
func RestartEnded(t *testing.T, e *servers.Ensemble) {
	t.Helper()
	if err := e.Restart(wait.WithTimeout(t, Timeout)); err != nil {
		t.Fatal(err)
	}
	Ready(t, e.Servers...)
}

// Ready waits until each server has logged, since its last start, that it serves clients. Probing the client port would
// not do: it answers before the admin server listens.
func Ready(t *testing.T, all ...*servers.Server) {
	t.Helper()
	for _, s := range all {
		wait.NoError(t, func() error {
			log, err := os.ReadFile(s.LogPath)
			if err == nil && bytes.LastIndex(log, []byte(`"serving clients"`)) <= bytes.LastIndex(log, []byte(`"troupe starts"`)) {
				err = errors.New("the server is not ready:\n" + string(s.LogTail()))
			}
			return err
		})
	}
}

// Settled opens and closes a session on each running server, which proves that all have the same leader and all earlier
// writes. The mode in srvr would not prove it, because a server may not have noticed its leader's exit yet.
func Settled(t *testing.T, e *servers.Ensemble) {
	t.Helper()
	for _, s := range e.Servers {
		if !s.Running() {
			continue
		}
		wait.NoError(t, func() error {
			c, err := client.Dial(t.Context(), OptionsOf(s.Addr))
			if err != nil {
				return err
			}
			return c.Close(t.Context())
		})
	}
}

// AwaitOnAllDisks waits until every server's WAL has a write to the given path. The reply to a write proves that only
// for a quorum.
func AwaitOnAllDisks(t *testing.T, e *servers.Ensemble, path string) {
	t.Helper()
	for _, s := range e.Servers {
		data := filepath.Join(s.Dir, "data")
		wait.NoError(t, func() error {
			h, err := history.ReadDataDir(data, data, history.Query{Path: path})
			if err == nil && len(h.Changes) == 0 {
				err = errors.New("the log in " + data + " lacks " + path)
			}
			return err
		})
	}
}

// OptionsOf returns client options with long timeouts.
func OptionsOf(addrs ...string) client.Options {
	return client.Options{Servers: addrs, SessionTimeout: LongSession, ConnectTimeout: Timeout}
}

// Abandon abandons a session so that it expires after the given timeout. The short timeout is set only now, so that the
// session cannot expire while the test still uses it.
func Abandon(t *testing.T, c *client.Conn, timeout time.Duration) {
	t.Helper()
	c.Abandon()
	o := OptionsOf(c.Server())
	o.Session, o.Password, o.SessionTimeout = c.SessionID(), c.Password(), timeout
	switch again, err := client.Dial(t.Context(), o); {
	case err == nil:
		again.Abandon()
	case !errors.Is(err, client.ErrSessionExpired): // the short session may expire before the server has replied
		t.Error(err)
	}
}

// CaughtUp repeats 'troupe backup' until a quorum confirms it.
func CaughtUp(t *testing.T, args ...string) (status int, out, errs string) {
	t.Helper()
	wait.NoError(t, func() error {
		status, out, errs = Run(t, append([]string{"backup"}, args...)...)
		if strings.Contains(errs, "no quorum has confirmed") {
			return errors.New(errs)
		}
		return nil
	})
	return status, out, errs
}

// ExpectBackup takes a backup of an ensemble with all acknowledged writes. The test fails if the output does not contain want.
func ExpectBackup(t *testing.T, want string, args ...string) {
	t.Helper()
	if status, out, errs := CaughtUp(t, args...); status != 0 || !strings.Contains(out, want) {
		t.Fatalf("troupe backup %q: status %d, out %q, errors %q; want %q", args, status, out, errs, want)
	}
}
