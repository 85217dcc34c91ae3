//go:build integration

package takeover

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// TestStart_ImportsAndRollsBackWithSessions: Troupe imports the files of a killed ZooKeeper with everything that clients rely on, and a connected
// client keeps its session. After a rollback to ZooKeeper, the client still has it.
func TestStart_ImportsAndRollsBackWithSessions(t *testing.T) {
	servertest.SkipUnlessLong(t)
	realServers(t)
	for _, v := range []struct {
		version                string
		containers, ttl, there bool // whether this ZooKeeper version supports containers and TTL znodes, and whether to test the rollback
		often                  bool
	}{
		{"3.4.14", false, false, true, false}, {"3.5.3-beta", true, true, false, false}, {"3.5.10", true, true, false, false},
		{"3.6.4", true, true, false, false}, {debian, true, true, true, false}, {"3.9.6", true, true, true, true},
		{servertest.NewestApacheVersion, true, true, true, false},
	} {
		if !v.often && !servertest.LongTestsEnabled() {
			continue
		}
		t.Run(v.version, func(t *testing.T) {
			s := newSite(t, append(settings, "sessionPasswords=zookeeper")...)
			s.apache(v.version, saslProvider)
			f := s.fill(v.containers, v.ttl)
			was := s.dump()
			id := f.session()
			srvr, err := probe.FourLetterWord(wait.WithTimeout(t, waitTimeout), s.Addr, "srvr")
			require.NoError(t, err)
			require.NoError(s.T, s.Kill())
			files := s.checksums()
			s.troupe()
			_, count, _ := strings.Cut(strings.TrimSpace(srvr), "Node count: ")
			if !strings.Contains(s.log(), `"znodes":`+count+`,"ephemerals"`) {
				t.Errorf("import_finished does not have ZooKeeper's count of %s znodes", count)
			}
			f.checkImported(was, id)
			note := filepath.Join(s.dir, "data", "version-2.is-old.txt")
			if err := os.Remove(note); err != nil {
				t.Errorf("the notice for jobs that copy the old files is missing: %v", err)
			}
			require.NoError(s.T, s.Kill())
			s.troupe()
			if _, err := os.Stat(note); err != nil {
				t.Errorf("the notice was not written again at the next start: %v", err)
			}
			f.checkImported(s.dump(), id)
			if now := s.checksums(); !maps.Equal(files, now) {
				t.Errorf("the old server's files have changed: %v, want %v", now, files)
			}
			if v.there {
				f.checkRollback(v.version, id)
			}
		})
	}
}

// checkImported checks that the server has the previous tree and sessions.
func (f *fixture) checkImported(was map[string]node, id wire.SessionID) {
	f.Helper()
	f.wantSameTree(f.dump(), was)
	if _, err := f.liveSession.Set(wait.WithTimeout(f.T, waitTimeout), "/ephemeral", []byte("still mine"), -1); err != nil || f.session() != id {
		f.Errorf("want the imported session %v resumed; got error %v and session %v", id, err, f.session())
	}
	c := f.dial(client.Options{})
	name, err := c.Create(wait.WithTimeout(f.T, waitTimeout), "/seq/n-", nil, wire.OpenACL, wire.ModePersistentSequential)
	if err != nil || name != f.next && f.next != "" {
		f.Errorf("a sequential create returned %s, %v; want %s", name, err, f.next)
	}
	stat, err := c.Exists(wait.WithTimeout(f.T, waitTimeout), name, false)
	require.NoError(f.T, err)
	f.next = ""
	for path, n := range was {
		if n.stat.Pzxid >= stat.Czxid {
			f.Errorf("%s has pzxid %v, and now it is %v", path, n.stat.Pzxid, stat.Czxid)
		}
	}
	require.NoError(f.T, c.Close(wait.WithTimeout(f.T, waitTimeout)))
}

func TestStart_RefusesToImportWhileZooKeeperRunsOnAnotherPort(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := newSite(t, settings...)
	s.apache(debian)
	s.put("/early")
	cfg := filepath.Join(t.TempDir(), "zoo.cfg")
	require.NoError(t, os.WriteFile(cfg, []byte("dataDir="+s.dir+"/data\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"), 0o644))
	binary := servertest.TroupeBinary(t) // built before the deadline starts
	out, err := exec.CommandContext(wait.WithTimeout(t, waitTimeout), binary, "server", cfg).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "ZooKeeper still runs") {
		t.Fatalf("the server has ended with %v, want a refusal:\n%s", err, out)
	}
	s.put("/late")
	was := s.dump()
	require.NoError(t, s.Kill())
	s.troupe()
	s.wantSameTree(s.dump(), was)
}

// TestStart_ImportedSessionsExpire: an imported session whose client does not return expires after its full timeout, with its
// ephemerals.
func TestStart_ImportedSessionsExpire(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := newSite(t, append(settings, "datadir.autocreate=false")...)
	require.NoError(s.T, os.MkdirAll(filepath.Join(s.dir, "data", "version-2"), 0o755))
	s.apache(debian)
	s.put("/first") // warm up the JVM, whose first write is slow
	const timeout = 6 * time.Second
	c := s.dial(client.Options{SessionTimeout: timeout})
	_, err := c.Create(wait.WithTimeout(s.T, waitTimeout), "/ephemeral", nil, wire.OpenACL, wire.ModeEphemeral)
	require.NoError(s.T, err)
	require.NoError(s.T, s.Kill())
	servertest.TroupeBinary(t) // build first, so that the build time does not count towards the session timeout
	began := time.Now()
	s.troupe()
	watcher := s.dial(client.Options{})
	wait.Until(t, "the ephemeral goes", func() bool {
		_, err = watcher.Exists(wait.WithTimeout(s.T, waitTimeout), "/ephemeral", false)
		return err != nil
	})
	if lived := time.Since(began); lived < timeout || !errors.Is(err, wire.NoNode) {
		t.Errorf("the imported session ended after %v with %v, want NoNode after its full timeout", lived, err)
	}
}

// TestStart_ImportsFuzzySnapshotWithoutLoss: ZooKeeper is killed while it takes fuzzy snapshots under load. Every acknowledged write is
// imported.
func TestStart_ImportsFuzzySnapshotWithoutLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	native, err := filepath.Glob("/usr/lib/*/jni") // only Debian's own JVM finds the library of Debian's snappy-java
	require.NoError(t, err)
	for _, kind := range []string{"", "gz", "snappy"} {
		t.Run("snapshots "+kind, func(t *testing.T) {
			s := newSite(t, append(settings, "snapCount=400", "autopurge.purgeInterval=0")...)
			s.apache("3.9.6", "-Dzookeeper.snapshot.compression.method="+kind, "-Dzookeeper.snapCount=400",
				"-Djava.library.path="+strings.Join(native, ":"))
			stop := s.load(4)
			s.snapshots(3)
			require.NoError(s.T, s.Kill())
			told := stop()
			s.troupe()
			got := s.dump()
			for path, value := range told {
				if got[path].data != value && !newer(got[path].data, value) {
					t.Errorf("%s = %q, want the acknowledged value %q or a later one", path, got[path].data, value)
				}
			}
			log := s.log()
			if len(told) < 100 || strings.Contains(log, "digest mismatch") || !strings.Contains(log, "digests_compared") {
				t.Errorf("got %d writes, want at least 100 and matching digests in the log: %s", len(told), log)
			}
		})
	}
}

// snapshots waits until ZooKeeper has started n snapshots.
func (s *site) snapshots(n int) {
	s.Helper()
	wait.Until(s.T, "the old server writes snapshots", func() bool {
		names, err := filepath.Glob(filepath.Join(s.dir, "data/version-2/snapshot.*"))
		require.NoError(s.T, err)
		return len(names) >= n
	})
}

// newer reports whether a value was written after the last acknowledged one.
func newer(got, told string) bool { return len(got) > len(told) || len(got) == len(told) && got > told }
