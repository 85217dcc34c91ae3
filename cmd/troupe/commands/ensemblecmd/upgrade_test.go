package ensemblecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/servers/servertest"
	"troupe/cmd/troupe/commands/cmdtest"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/schema"
)

// upgrade is an ensemble under load whose servers start on the released binary and are upgraded to the current one.
type upgrade struct {
	*testing.T
	*servers.Ensemble
	old, new string
	load     *clients.Load
}

func startReleased(t *testing.T, voters, observers int) *upgrade {
	t.Helper()
	u := &upgrade{T: t, old: cmdtest.ReleasedBinary(t), new: cmdtest.Binary(t)}
	u.Ensemble = cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: u.old, Servers: voters, Observers: observers, Config: []string{"snapCount=500"}})
	u.load = cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(u.Addrs(), ","), Writers: 4, RejectableACL: cmdtest.Ipv6ACL})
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

// finalizedLog is what every server logs when the new cluster version becomes active.
const finalizedLog = "the cluster version is raised"

// has reports whether a server's log has a text.
func (u *upgrade) has(server int, text string) bool {
	log, err := os.ReadFile(u.Servers[server].LogPath)
	if err != nil {
		u.Fatal(err)
	}
	return strings.Contains(string(log), text)
}

func (u *upgrade) monitor(server int) string {
	u.Helper()
	answer, err := u.Servers[server].FourLetterWord(wait.WithTimeout(u.T, cmdtest.Timeout), "mntr")
	if err != nil {
		u.Fatal(err)
	}
	return answer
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

// checkVersions checks the cluster versions in a stopped server's WAL. Records up to the given zxid must have the old
// release's version, and the last record the current one.
func (u *upgrade) checkVersions(server int, before wire.Zxid) {
	u.Helper()
	dirs, err := persistence.LocateActiveDirs(filepath.Join(u.Servers[server].Dir, "data"), "", persistence.Options{})
	if err != nil {
		u.Fatal(err)
	}
	log, _, err := persistence.OpenLog(dirs.Log, persistence.Options{})
	if err != nil {
		u.Fatal(err)
	}
	defer log.Close()
	last, early := uint8(0), 0
	err = log.Scan(0, func(e schema.Entry) error {
		r, err := schema.UnpackRecord(e.Data)
		if err != nil {
			return err
		}
		if r.ClusterVersion < last || e.Zxid <= before && r.ClusterVersion != schema.ClusterVersionFirst {
			return fmt.Errorf("record %v of version %d comes after one of %d, with the released program in use up to %v",
				e.Zxid, r.ClusterVersion, last, before)
		}
		last = r.ClusterVersion
		if last == schema.ClusterVersionFirst {
			early++
		}
		return nil
	})
	if err != nil || last != schema.MaxClusterVersion || early == 0 && log.TrimmedZxid() == 0 {
		u.Errorf("server.%d: %d records of the old cluster version, and the last has version %d (error %v); "+
			"want some old ones, and the last of the new version", server+1, early, last, err)
	}
}

// A rolling upgrade under load loses no write and no session. The new cluster version becomes active only after the
// last server is upgraded. With TROUPE_LONG=1, one server is also rolled back in between, and a second ensemble has an
// observer.
func TestUpgrade_RollingLosesNoWriteOrSession(t *testing.T) {
	servertest.SkipUnlessLong(t) // building an earlier release takes minutes
	t.Parallel()
	for _, observers := range []int{0, 1} {
		t.Run(fmt.Sprintf("%d observers", observers), func(t *testing.T) {
			t.Parallel()
			u := startReleased(t, 3, observers)
			first, err := u.Leader(wait.WithTimeout(t, cmdtest.Timeout))
			if err != nil {
				t.Fatal(err)
			}
			n := 3 + observers
			u.run(first, u.new, killed) // so that a server with the released binary leads
			u.run((first+1)%n, u.new, stopped)
			// Roll back and forward with an empty disk, so that snapshots are sent between the releases in both directions.
			u.run(first, u.old, emptied)
			u.run(first, u.new, emptied)
			for i := 2; i < n-1; i++ {
				u.run((first+i)%n, u.new, killed)
			}
			for i := range u.Servers {
				if m := u.monitor(i); strings.Contains(m, "zk_evaluation_version") && !strings.Contains(m, "zk_evaluation_version\t1\n") ||
					u.has(i, finalizedLog) {
					t.Errorf("server.%d has finalized the upgrade before the last server was upgraded: %s", i+1, m)
				}
			}
			for _, w := range u.load.Writers {
				if n := cmdtest.NewACLCreates(w); n > 0 {
					t.Errorf("%s: %d creates that need the new cluster version succeeded before finalization, want 0", w.Root, n)
				}
			}
			last := (first + n - 1) % n
			before, _ := u.applied(last)
			u.run(last, u.new, killed)
			for i := range u.Servers {
				for ctx := wait.WithTimeout(t, cmdtest.Timeout); !u.has(i, finalizedLog) ||
					!strings.Contains(u.monitor(i), fmt.Sprintf("zk_evaluation_version\t%d\n", schema.MaxClusterVersion)); {
					if err := servers.Sleep(ctx, 10*time.Millisecond); err != nil {
						t.Fatalf("server.%d has not activated the new cluster version", i+1)
					}
				}
			}
			u.awaitProgress()
			for _, w := range u.load.Writers {
				if cmdtest.NewACLCreates(w) == 0 {
					t.Errorf("%s: no create that needs the new cluster version succeeded, want some", w.Root)
				}
			}
			u.refusesReleased(last)
			cmdtest.StopLoad(t, u.load)
			u.equal()
			for i := range u.Servers {
				cmdtest.HasWrites(t, u.Servers[i].Addr, u.load.RequestLogs())
			}
			if err := errors.Join(u.Kill(), u.Restart(wait.WithTimeout(t, cmdtest.Timeout))); err != nil {
				t.Fatal(err)
			}
			if m := u.monitor(first); !strings.Contains(m, fmt.Sprintf("zk_evaluation_version\t%d\n", schema.MaxClusterVersion)) {
				t.Errorf("mntr after a restart of all servers:\n%s\nwant the new cluster version", m)
			}
			if err := u.Stop(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
				t.Fatal(err)
			}
			u.checkVersions(first, before)
		})
	}
}

// refusesReleased checks that a server cannot be downgraded after finalization: the released binary does not start on
// the server's data, and with an empty disk the other servers refuse it.
func (u *upgrade) refusesReleased(server int) {
	u.Helper()
	s := u.Servers[server]
	if err := s.Stop(wait.WithTimeout(u.T, cmdtest.Timeout)); err != nil {
		u.Fatal(err)
	}
	s.SetBinary(u.old)
	if err := s.Restart(wait.WithTimeout(u.T, cmdtest.Timeout)); err == nil || !strings.Contains(err.Error(), "newer") {
		u.Fatalf("starting the old release on finalized data = %v, want an error about a newer version", err)
	}
	u.empty(server)
	ctx, cancel := context.WithCancel(wait.WithTimeout(u.T, cmdtest.Timeout))
	ended := make(chan error, 1)
	go func() { ended <- s.Restart(ctx) }()
	why := fmt.Sprintf("server %d runs an earlier release of Troupe", server+1)
	for !u.has(server, why) && ctx.Err() == nil {
		_ = servers.Sleep(ctx, 10*time.Millisecond) // ignore the error: the loop checks the context
	}
	cancel()
	if err := <-ended; err == nil || !u.has(server, why) {
		u.Errorf("the old release with an empty disk exited with %v, want the other servers to refuse it", err)
	}
	s.SetBinary(u.new)
	if err := s.Restart(wait.WithTimeout(u.T, cmdtest.Timeout)); err != nil {
		u.Fatal(err)
	}
	u.awaitProgress()
}

// A standalone server finalizes the upgrade with its first write. Until then it can be rolled back.
func TestUpgrade_StandaloneFinalizesAtFirstWrite(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	old := cmdtest.ReleasedBinary(t)
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: old})
	l := cmdtest.StartLoad(t, clients.Options{Servers: []string{s.Addr}, Writers: 1})
	cmdtest.StopLoad(t, l)
	for _, program := range []string{cmdtest.Binary(t), old, cmdtest.Binary(t)} {
		s.SetBinary(program)
		if err := s.Restart(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
			t.Fatal(err)
		}
	}
	cmdtest.HasWrites(t, s.Addr, l.RequestLogs()) // begins a session, which is a write
	s.SetBinary(old)
	if err := s.Restart(wait.WithTimeout(t, cmdtest.Timeout)); err == nil || !strings.Contains(err.Error(), "newer") {
		t.Errorf("starting the old release on finalized data = %v, want an error about a newer version", err)
	}
}
