package load

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"troupe/actors/sys/proc"
)

// cpuCgroup is this process's cgroup, below which the servers get cgroups with a CPU quota.
//
// In cgroup v2, a cgroup with processes can hand its CPU controller only to threaded children. Those also let a single
// thread join, as in v1, so that a server has its quota from the start.
type cpuCgroup struct {
	dir  string
	isV2 bool

	mu                sync.Mutex
	children          []string
	enabledController bool
}

const delegationHint = "under systemd, use 'sudo systemd-run --scope -p Delegate=yes troupe bench ...'"

func ownCPUCgroup() (*cpuCgroup, error) {
	const root = "/sys/fs/cgroup"
	groups, err := proc.Read(os.Getpid(), procfs.Proc.Cgroups)
	if err != nil {
		return nil, err
	}
	for _, group := range groups {
		if slices.Contains(group.Controllers, "cpu") {
			return &cpuCgroup{dir: filepath.Join(root, "cpu", group.Path)}, nil
		}
		if dir := filepath.Join(root, group.Path); group.HierarchyID == 0 && listsCPU(dir, "cgroup.controllers") {
			return &cpuCgroup{dir: dir, isV2: true}, nil
		}
	}
	return nil, errors.New("a CPU quota needs a cgroup with the cpu controller: " + delegationHint)
}

func listsCPU(dir, file string) bool {
	text, err := os.ReadFile(filepath.Join(dir, file))
	return err == nil && slices.Contains(strings.Fields(string(text)), "cpu")
}

// addChild creates a cgroup with a quota, and returns the function that moves the calling thread into it.
func (c *cpuCgroup) addChild(cpus float64, period time.Duration) (enter func() error, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	child, err := os.MkdirTemp(c.dir, "troupe-bench-")
	if err != nil {
		return nil, fmt.Errorf("a CPU quota needs root: %w", err)
	}
	c.children = append(c.children, child)
	periodMicros := period.Microseconds()
	quotaMicros := int64(math.Round(cpus * float64(periodMicros)))
	if !c.isV2 {
		err := errors.Join(writeControl(child, "cpu.cfs_period_us", periodMicros), writeControl(child, "cpu.cfs_quota_us", quotaMicros))
		return func() error { return writeControl(child, "tasks", unix.Gettid()) }, err
	}
	err = writeControl(child, "cgroup.type", "threaded")
	if err == nil && !listsCPU(c.dir, "cgroup.subtree_control") {
		err = writeControl(c.dir, "cgroup.subtree_control", "+cpu")
		c.enabledController = err == nil
	}
	if err != nil {
		return nil, fmt.Errorf("a CPU quota needs a cgroup of its own: %w; %s", err, delegationHint)
	}
	return func() error { return writeControl(child, "cgroup.threads", unix.Gettid()) }, writeControl(child, "cpu.max", quotaMicros, periodMicros)
}

// restore removes the children, whose processes must have exited.
func (c *cpuCgroup) restore() (err error) {
	for _, child := range c.children {
		err = errors.Join(err, removeCgroup(child))
	}
	if err != nil || !c.enabledController {
		return err
	}
	entries, err := os.ReadDir(c.dir)
	if err != nil || slices.ContainsFunc(entries, fs.DirEntry.IsDir) { // another benchmark would lose its quota
		return err
	}
	return writeControl(c.dir, "cgroup.subtree_control", "-cpu")
}

// removeCgroup retries, because the thread that has started a server leaves the cgroup only when it exits.
func removeCgroup(dir string) (err error) {
	for range 1000 {
		if err = os.Remove(dir); err == nil {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	return err
}

func writeControl(dir, file string, values ...any) error {
	return os.WriteFile(filepath.Join(dir, file), fmt.Appendln(nil, values...), 0o644)
}
