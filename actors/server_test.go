//go:build integration

package actors

import (
	"io"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/wait"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// noWords answers no four-letter word.
type noWords struct{}

func (noWords) Answer(string, []byte, *responder.TreeStats) []byte { return nil }
func (noWords) NeedsTreeStats(string) (bool, responder.Lists)      { return false, 0 }
func (noWords) AuditCommand(_, _ string)                           {}
func (noWords) Lookup(string) (bool, bool)                         { return true, true }

func testConfig(t *testing.T) *config.Config {
	cfg := config.Default()
	cfg.DataDir = t.TempDir()
	cfg.DataLogDir = cfg.DataDir
	cfg.ClientPort = 0
	cfg.TickTime = 200 * time.Millisecond
	cfg.InitLimit, cfg.SyncLimit = 100, 50 // scaled, so that the timeouts are as long as with the default tickTime
	cfg.MinSessionTimeout, cfg.MaxSessionTimeout = 400*time.Millisecond, time.Minute
	return &cfg
}

func start(t *testing.T, cfg *config.Config) *Server {
	return launch(t, cfg, Options{Log: watchedLog(t, warnings(t))})
}

// watchedLog returns a logger that fails the test at an alarm, and also writes to the given destinations.
func watchedLog(t testing.TB, more ...io.Writer) zerolog.Logger {
	return zerolog.New(zerolog.MultiLevelWriter(append(more, servertest.FailOnAlarm(t))...)).Level(zerolog.InfoLevel)
}

// warnings prints the lines from level warn on with the test's output.
func warnings(t testing.TB) io.Writer {
	return &zerolog.FilteredLevelWriter{Writer: zerolog.LevelWriterAdapter{Writer: zerolog.NewTestWriter(t)}, Level: zerolog.WarnLevel}
}

// newNoWords creates the handler for servers that answer no four-letter word.
func newNoWords(*config.Config, *metrics.Registry) session.FourLetterWords { return noWords{} }

// launch starts a server, without four-letter words if the options have none, and returns when it serves.
func launch(t *testing.T, cfg *config.Config, o Options) *Server {
	t.Helper()
	if o.Words == nil {
		o.Words = newNoWords
	}
	s, err := Start(cfg, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	select {
	case <-s.Serving():
	case <-s.Done():
		t.Fatalf("the server stopped during startup: %v", s.Err())
	case <-time.After(testTimeout):
		t.Fatal("the server has not started serving")
	}
	return s
}

// dial connects, and retries while the replica restarts.
func dial(t *testing.T, s *Server, o client.Options) *client.Conn {
	t.Helper()
	o.Servers = []string{s.Addr().String()}
	return clienttest.Dial(t, o)
}

func TestServer_DataSurvivesARestart(t *testing.T) {
	cfg := testConfig(t)
	s := start(t, cfg)
	c := dial(t, s, client.Options{})
	ctx := wait.Context(t)
	if _, err := c.Create(ctx, "/a", []byte("one"), wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Set(ctx, "/a", []byte("two"), 0); err != nil {
		t.Fatal(err)
	}
	s.Stop()
	s = start(t, cfg)
	c = dial(t, s, client.Options{})
	data, stat, err := c.Get(ctx, "/a", false)
	if err != nil || string(data) != "two" || stat.Version != 1 {
		t.Fatalf(`got %q, %+v, %v, want "two" at version 1`, data, stat, err)
	}
}

func TestServer_SessionExpires(t *testing.T) {
	s := start(t, testConfig(t))
	ctx := wait.Context(t)
	watcher := make(chan wire.WatchEvent, 4)
	c := dial(t, s, client.Options{OnEvent: func(e wire.WatchEvent) { watcher <- e }})
	dead := dial(t, s, client.Options{})
	if _, err := dead.Create(ctx, "/e", nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Exists(ctx, "/e", true); err != nil {
		t.Fatal(err)
	}
	begin := time.Now()
	// Resume with a short timeout only now, so that the session could not expire while it was in use.
	dialRaw(t, s).send(connectBytes(wire.ConnectRequest{Timeout: 400, Session: dead.SessionID(), Password: dead.Password()}))
	select {
	case e := <-watcher:
		if e.Type != wire.EventNodeDeleted || time.Since(begin) < 250*time.Millisecond {
			t.Fatalf("got event %+v after %v, want NodeDeleted after at least 250ms", e, time.Since(begin))
		}
	case <-time.After(dead.SessionTimeout() / 2):
		t.Fatal("the ephemeral was not deleted after its session expired")
	}
	if _, err := c.Exists(ctx, "/e", false); err == nil {
		t.Fatal("/e still exists after its session expired")
	}
}
