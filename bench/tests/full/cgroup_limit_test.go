//go:build integration

package full

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/proc"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Run(m)) }

const mib = 1 << 20

// memoryLimitWrapper returns the path of a wrapper script that runs troupe under a per-server memory limit, in MiB. The script
// identifies server N by its directory, server.N.
func memoryLimitWrapper(t *testing.T, limits ...int) string {
	t.Helper()
	script := "#!/bin/sh\ncase \"$*\" in\n"
	for i, limit := range limits {
		enter := fmt.Sprintf("export GOMEMLIMIT=%dMiB", limit*9/10)
		if group, err := createCgroup(t, limit); err == nil {
			enter = "echo $$ >" + filepath.Join(group, "cgroup.procs")
		} else if i == 0 {
			t.Logf("no control groups, so a watchdog: %v", err)
		}
		script += fmt.Sprintf("*/server.%d/*) %s;;\n", i+1, enter)
	}
	path := filepath.Join(t.TempDir(), "limited")
	if err := os.WriteFile(path, []byte(script+"esac\nexec "+servertest.TroupeBinary(t)+" \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

// createCgroup creates a memory-limited cgroup below this process's cgroup. It needs cgroup v1, where a group with processes
// may have child groups.
func createCgroup(t *testing.T, limit int) (string, error) {
	groups, err := proc.Read(os.Getpid(), procfs.Proc.Cgroups)
	if err != nil {
		return "", err
	}
	for _, group := range groups {
		if !slices.Contains(group.Controllers, "memory") {
			continue
		}
		dir, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup/memory", group.Path), "troupe-test-")
		if err != nil {
			return "", err
		}
		t.Cleanup(func() { // remove the cgroup once its processes have been reaped
			wait.Until(t, dir+" can be removed", func() bool { return os.Remove(dir) == nil })
		})
		return dir, os.WriteFile(filepath.Join(dir, "memory.limit_in_bytes"), strconv.AppendInt(nil, int64(limit)*mib, 10), 0o644)
	}
	return "", errors.New("this process is not in a cgroup v1 memory controller")
}

// killIfOverLimit kills a server whose own memory grows over a limit, as the kernel does in a control group.
func killIfOverLimit(t *testing.T, s *servers.Server, limit int) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	t.Cleanup(func() { close(stop); <-stopped })
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			case <-time.After(5 * time.Millisecond):
			}
			if used := anonymousRSS(s.Pid()); used > limit*mib {
				t.Errorf("server %s uses %d MiB of anonymous memory, want at most %d", filepath.Base(s.Dir), used/mib, limit)
				if err := s.Kill(); err != nil {
					t.Error(err)
				}
				return
			}
		}
	}()
}

// anonymousRSS returns a process's anonymous (not file-backed) resident memory in bytes; 0 if it has exited.
func anonymousRSS(pid int) int {
	status, _ := proc.Status(pid) // zero after an error
	return int(status.RssAnon)
}
