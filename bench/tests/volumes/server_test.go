//go:build integration

package volumes

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
)

func TestServer_IsReadyAndSurvivesAKill(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		s := newServer(t, filepath.Join(dir, "data"))
		s.run("start")
		s.create("/a")
		await(t, "the disk probe has written", func() bool {
			info, err := os.Stat(s.only("troupe/log/LOG"))
			status, body := s.get("/readyz?voting")
			if status != http.StatusOK {
				t.Fatalf("/readyz = %d %s, want 200", status, body)
			}
			return err == nil && info.Size() > 0
		})

		other := newServer(t, onOtherMachine(s.dataDir))
		other.refuses("a server runs on this data directory", "start")
		other.refuses("not visible from here", "stop")
		if status, body := s.get("/readyz?voting"); status != http.StatusOK {
			t.Errorf("/readyz = %d %s, want 200", status, body)
		}

		text, err := os.ReadFile(s.only("troupe_server.pid"))
		require.NoError(t, err)
		pid, err := strconv.Atoi(string(text))
		require.NoError(t, err)
		require.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
		s.run("start")
		s.wantZnodes("a")
		s.run("stop")
	})
}

func TestRepair_AtTheStartByCommandAndFromMemory(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		s := newServer(t, filepath.Join(dir, "data"))
		s.run("start")
		s.create("/a")
		s.run("stop")

		s.damageSnapshot()
		s.run("start")
		s.create("/b")
		s.run("stop")

		s.damageSnapshot()
		if out := s.run("repair"); !strings.Contains(out, "No write is lost") {
			t.Errorf("troupe repair = %s, want a repair", out)
		}
		s.run("start")
		s.create("/c")

		damaged := s.only("troupe/state*")
		require.NoError(t, os.Remove(filepath.Join(damaged, "CURRENT")))
		await(t, "the server has rewritten its files, and moved the damaged ones aside", func() bool {
			_, err := os.Stat(damaged)
			return os.IsNotExist(err)
		})
		s.create("/d")
		s.run("stop")
		s.run("start")
		s.wantZnodes("a b c d")
		s.run("stop")
	})
}

func TestRepair_MemberCopiesTheDataFromItsLeader(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		all := startEnsemble(t, dir)
		s := all[2]
		s.create("/a")
		s.run("stop")
		s.damageSnapshot()
		require.NoError(t, os.RemoveAll(s.only("troupe/log")))
		all[0].create("/b")
		s.run("start")
		all[0].awaitHealthy()
		s.wantZnodes("a b")
		if problems := s.logProblems(); !strings.Contains(problems, `"source":"peers"`) {
			t.Errorf("the log has no repair from the peers:\n%s", problems)
		}
		for _, s := range all {
			s.run("stop")
		}
	})
}

func TestBackup_ToANewDirectoryAndRestore(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		s := newServer(t, filepath.Join(dir, "data"))
		backup := filepath.Join(dir, "backup")
		s.run("start")
		s.create("/a")
		s.run("backup", "--to", backup)
		s.create("/b")

		lock, err := os.OpenFile(onOtherMachine(filepath.Join(backup, "backup.lock")), os.O_RDWR, 0)
		require.NoError(t, err)
		require.NoError(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))
		s.refuses("another backup", "backup", "--to", backup)
		require.NoError(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_UN))
		require.NoError(t, lock.Close())

		s.run("backup", "--to", backup)
		s.create("/c")
		s.run("stop")
		s.run("restore", "--from", backup, "--replace")
		s.run("start")
		s.wantZnodes("a b")
		s.run("stop")

		s.run("restore", "--from", s.only("troupe.before-*"), "--replace")
		s.run("start")
		s.wantZnodes("a b c")
		s.run("stop")
	})
}

// The NFS server stops, and comes back with a grace period, as in a failover. This test comes last, since it
// disturbs all NFS mounts.
func TestHungMount_DegradesTheEnsembleUntilItIsBack(t *testing.T) {
	requireGuest(t)
	all := startEnsemble(t, newDir(t, "/mnt/nfs4-other"))
	local, hung := all[0], all[2]
	setNFSThreads := func(threads string) {
		if out, err := exec.Command("rpc.nfsd", threads).CombinedOutput(); err != nil {
			t.Errorf("rpc.nfsd %s: %v: %s", threads, err, out)
		}
	}

	func() {
		setNFSThreads("0")
		defer setNFSThreads("4")
		await(t, "the ensemble is degraded", func() bool {
			out, _ := local.health() // a degraded ensemble is an error, too
			return strings.Contains(out, "degraded")
		})
		for _, id := range []string{"1", "2"} {
			if out, err := local.health("--can-stop", id); err == nil {
				t.Errorf("--can-stop %s allows the stop while the disk of server 3 hangs:\n%s", id, out)
			}
		}
		for path, want := range map[string]string{"/metrics": "data_dir_size", "/readyz": "disk_stalled"} {
			if _, body := hung.get(path); !strings.Contains(body, want) {
				t.Errorf("GET %s = %s, want it to contain %q", path, body, want)
			}
		}
		local.create("/a")
	}()

	local.awaitHealthy()
	hung.create("/b")
	hung.wantZnodes("a b")
	for _, s := range all {
		s.run("stop")
	}
}
