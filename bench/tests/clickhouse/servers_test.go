//go:build integration

package clickhouse

import (
	"errors"
	"os"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// waitTimeout bounds every wait for something that is immediate on an idle machine.
const waitTimeout = 2 * time.Minute

const flagsPath = "/keeper/feature_flags"

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // the tests mostly wait, so several can run at once
	os.Exit(servertest.Run(m))
}

// startStandalone starts a standalone server.
func startStandalone(t *testing.T, config ...string) *servers.Server {
	t.Helper()
	program := servertest.TroupeBinary(t)
	s, err := servers.Start(wait.Context(t),
		servers.ServerSpec{Kind: servers.Troupe, Binary: program, Dir: t.TempDir(), Config: append(config, "admin.enableServer=false")})
	require.NoError(t, err)
	reap(t, s)
	return s
}

// startEnsemble starts three servers of a binary, with a peer timeout that survives a busy machine.
func startEnsemble(t *testing.T, program string) *servers.Ensemble {
	t.Helper()
	e, err := servers.StartEnsemble(wait.Context(t), servers.EnsembleSpec{Kind: servers.Troupe, Binary: program, Dir: t.TempDir(), Servers: 3,
		Config: []string{"peerTimeout=10000", "admin.enableServer=false"}})
	require.NoError(t, err)
	for _, s := range e.Servers {
		reap(t, s)
	}
	return e
}

func reap(t *testing.T, s *servers.Server) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the log of %s:\n%s", s.Addr, s.LogTail())
		}
		if err := s.Kill(); err != nil {
			t.Error(err)
		}
	})
}

func connect(t *testing.T, addr string, onEvent func(wire.WatchEvent)) (c *client.Conn) {
	t.Helper()
	wait.Succeeds(t, "a client connects", func() (err error) {
		c, err = client.Dial(wait.Context(t), client.Options{Servers: []string{addr}, SessionTimeout: 40 * time.Second, OnEvent: onEvent})
		return err
	})
	t.Cleanup(c.Abandon)
	return c
}

// awaitFeatures waits until a server announces Keeper's feature flags. They appear with the first write after all
// servers serve, and opening a session is such a write.
func awaitFeatures(t *testing.T, addr string) {
	t.Helper()
	wait.Succeeds(t, "the features are announced", func() error {
		c := connect(t, addr, nil)
		_, err := c.Exists(wait.Context(t), flagsPath, false)
		return errors.Join(err, c.Close(wait.Context(t)))
	})
}
