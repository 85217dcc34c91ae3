//go:build integration

package ensemblecmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// upgrade is an ensemble under load whose servers start on the released binary and are upgraded to the current one.
type upgrade struct {
	*testing.T
	*servers.Ensemble
	old, new string
	load     *clients.Load
}

const firstRelease = "838eb4d"

// olderReleases has the commits of all releases before the previous one, from 0.1.0 on.
var olderReleases = []string{firstRelease, "2588b20", "a337e7b8", "bbcf546b", "9f810997", "e138eef3", "96a78913", "747df6db", "cbc602c3",
	"e2cc94fe", "71cd47cb", "97078df3", "b3857ac8", "37ed9516", "a594e324"}

func startReleased(t *testing.T, release string, spec servers.EnsembleSpec) *upgrade {
	t.Helper()
	u := &upgrade{T: t, old: servertest.ReleasedBinary(t, release), new: cmdtest.Binary(t)}
	spec.Binary = u.old
	spec.Servers = 3
	spec.Config = append(spec.Config, "snapCount=500", "admin.enableServer=false")
	u.Ensemble = cmdtest.StartEnsemble(t, spec)
	u.load = cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(u.Addrs(), ","), Writers: 2})
	u.awaitProgress()
	return u
}

// awaitProgress waits until every server serves and every client has completed more writes.
func (u *upgrade) awaitProgress() {
	u.Helper()
	cmdtest.Settled(u.T, u.Ensemble)
	if err := u.load.AwaitWritesPerWriter(wait.WithTimeout(u.T, cmdtest.Timeout), 30); err != nil {
		u.Fatal(err)
	}
}

// stopMode is how a server is stopped before its binary is replaced.
type stopMode int

const (
	stopped stopMode = iota
	killed
	emptied // stopped, and its data removed
)

// run restarts a server with another binary, and waits until it serves clients.
func (u *upgrade) run(server int, program string, how stopMode) {
	u.Helper()
	s := u.Servers[server]
	end := func() error { return s.Stop(wait.WithTimeout(u.T, cmdtest.Timeout)) }
	if how == killed {
		end = s.Kill
	}
	if err := end(); err != nil {
		u.Fatal(err)
	}
	if how == emptied {
		u.empty(server)
	}
	s.SetBinary(program)
	if err := s.Restart(wait.WithTimeout(u.T, cmdtest.Timeout)); err != nil {
		u.Fatalf("server.%d: %v", server+1, err)
	}
	u.awaitProgress()
}

// empty removes a server's data.
func (u *upgrade) empty(server int) {
	u.Helper()
	if err := os.RemoveAll(filepath.Join(u.Servers[server].Dir, "data", "troupe")); err != nil {
		u.Fatal(err)
	}
}

// has reports whether a server's log has a text.
func (u *upgrade) has(server int, text string) bool {
	log, err := os.ReadFile(u.Servers[server].LogPath)
	if err != nil {
		u.Fatal(err)
	}
	return strings.Contains(string(log), text)
}

// applied returns the last zxid that a server has applied, and the digest of its tree.
func (u *upgrade) applied(server int) (zxid wire.Zxid, digest int64) {
	u.Helper()
	answer, err := u.Servers[server].FourLetterWord(wait.WithTimeout(u.T, cmdtest.Timeout), "hash")
	if err != nil {
		u.Fatal(err)
	}
	if _, err := fmt.Sscanf(answer, "%x: %d", (*uint64)(&zxid), &digest); err != nil {
		u.Fatalf("hash: %q: %v", answer, err)
	}
	return zxid, digest
}

// equal waits until all servers have the same tree. No client may write any more.
func (u *upgrade) equal() {
	u.Helper()
	ctx := wait.WithTimeout(u.T, cmdtest.Timeout)
	for {
		zxid, digest := u.applied(0)
		same := true
		for i := range u.Servers[1:] {
			z, d := u.applied(i + 1)
			same = same && z == zxid && d == digest
			if z == zxid && d != digest {
				u.Fatalf("at %v server.1 has digest %d, server.%d has %d", z, digest, i+2, d)
			}
		}
		if same {
			return
		}
		if err := servers.Sleep(ctx, 10*time.Millisecond); err != nil {
			u.Fatal("timed out waiting for all servers to have the same tree")
		}
	}
}

// rollAll performs a rolling restart with the given binary, as the manual describes.
func (u *upgrade) rollAll(program string) {
	u.Helper()
	for i, s := range u.Servers {
		cmdtest.Expect(u.T, 0, fmt.Sprintf("it is safe to stop server %d", i+1), "ensemble", "health", "--server", u.Addrs(), "--can-stop",
			fmt.Sprint(i+1), "--wait", cmdtest.Timeout.String())
		u.run(i, program, stopped)
		cmdtest.Ready(u.T, s)
	}
}

// finish ends the load, and checks that every server has all acknowledged writes.
func (u *upgrade) finish() {
	u.Helper()
	cmdtest.StopLoad(u.T, u.load)
	u.equal()
	for _, s := range u.Servers {
		cmdtest.HasWrites(u.T, s.Addr, u.load.RequestLogs())
	}
}

func TestUpgrade_RollsBackAndUpgradesAgainUnderLoad(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	u := startReleased(t, servertest.PreviousRelease, servers.EnsembleSpec{})
	for _, program := range []string{u.new, u.old, u.new} {
		u.rollAll(program)
	}
	cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(u.Servers[0]), "--wait", cmdtest.Timeout.String())
	u.finish()
}

func TestUpgrade_SurvivesCrashesAndEmptyDisks(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	u := startReleased(t, servertest.PreviousRelease, servers.EnsembleSpec{Observers: 1})
	leader, err := u.Leader(wait.WithTimeout(t, cmdtest.Timeout))
	require.NoError(t, err)
	first, second := (leader+1)%3, (leader+2)%3
	u.run(first, u.new, emptied) // it copies the data of the previous release
	u.run(second, u.new, killed)
	u.run(leader, u.old, killed)
	u.run(3, u.old, emptied) // and the other way round, unless that server has been elected again
	u.run(leader, u.new, killed)
	u.run(3, u.new, stopped)
	u.finish()
}

// The test follows the remedy in the refusal: it stops all servers, and then upgrades them.
func TestUpgrade_RefusesAnOlderServerAndOpensItsData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for _, release := range olderReleases {
		t.Run(release, func(t *testing.T) {
			u := startReleased(t, release, servers.EnsembleSpec{})
			cmdtest.StopLoad(t, u.load)
			first := u.Servers[0]
			require.NoError(t, first.Stop(wait.WithTimeout(t, cmdtest.Timeout)))
			first.SetBinary(u.new)
			refused, cancel := context.WithCancel(wait.WithTimeout(t, cmdtest.Timeout))
			ended := make(chan error, 1)
			go func() { ended <- first.Restart(refused) }()
			wait.Until(t, "the log has the remedy", func() bool { return u.has(0, "or stop all servers and then upgrade them") })
			cancel()
			if err := <-ended; err == nil {
				t.Fatal("the upgraded server has joined")
			}

			require.NoError(t, u.Kill())
			for _, s := range u.Servers {
				s.SetBinary(u.new)
			}
			require.NoError(t, u.Restart(wait.WithTimeout(t, cmdtest.Timeout)))
			cmdtest.Settled(t, u.Ensemble)
			cmdtest.Expect(t, 0, "Created", "cli", "--server", u.Addrs(), "create", "/after")
			for _, s := range u.Servers {
				cmdtest.HasWrites(t, s.Addr, u.load.RequestLogs())
			}
		})
	}
}
