package memory

import (
	"os"
	"path"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"troupe/actors/sys/proc"
)

// limits returns all memory limits that apply to this process.
func limits() (all []Limit) {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) == nil {
		all = append(all, Limit{int64(info.Totalram) * int64(max(info.Unit, 1)), "the machine's memory"})
	}
	mounts, _ := proc.Mounts("/proc/self") // if the files in /proc are unreadable, assume no cgroup limits
	groups, _ := os.ReadFile("/proc/self/cgroup")
	for _, file := range cgroupFiles(mounts, string(groups)) {
		if text, err := os.ReadFile(file); err == nil {
			if n, ok := cgroupLimit(path.Base(file), string(text)); ok {
				all = append(all, Limit{n, file})
			}
		}
	}
	return append(all, limitsAtStart()...)
}

// cgroupLimit parses the memory limit from the text of a cgroup file, and reports whether a limit is set. In cgroup v1,
// memory.stat has the lowest limit of all ancestors, including those that a container cannot see.
func cgroupLimit(name, text string) (bytes int64, ok bool) {
	if name == "memory.stat" {
		_, text, _ = strings.Cut(text, "hierarchical_memory_limit ")
		text, _, _ = strings.Cut(text, "\n")
	}
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64) // "max" means no limit
	return n, err == nil && n > 0
}

// cgroupFiles returns the cgroup files that may limit the process's memory: those of its own cgroup and of all visible
// ancestors. groups is the content of /proc/self/cgroup.
func cgroupFiles(mounts []proc.Mount, groups string) (files []string) {
	for _, m := range mounts {
		var names []string
		controller := ""
		switch {
		case m.Type == "cgroup2":
			names = []string{"memory.max", "memory.high"} // above memory.high, the kernel slows the process down until it hardly runs
		case m.Type == "cgroup" && listContains(m.Options, "memory"):
			names, controller = []string{"memory.limit_in_bytes"}, "memory"
		default:
			continue
		}
		for group := relativeCgroup(m.Root, cgroupOf(groups, controller)); ; group = path.Dir(group) {
			for _, name := range names {
				files = append(files, path.Join(m.Point, group, name))
			}
			if group == "/" {
				if controller != "" {
					files = append(files, path.Join(m.Point, "memory.stat"))
				}
				break
			}
		}
	}
	return files
}

// cgroupOf returns the process's cgroup path from the content of /proc/self/cgroup. controller names a cgroup v1
// controller, or is "" for cgroup v2.
func cgroupOf(groups, controller string) string {
	for line := range strings.Lines(groups) {
		if f := strings.SplitN(strings.TrimSpace(line), ":", 3); len(f) == 3 && listContains(f[1], controller) {
			return f[2]
		}
	}
	return "/"
}

// listContains reports whether a comma-separated list contains a name.
func listContains(list, name string) bool { return strings.Contains(","+list+",", ","+name+",") }

// relativeCgroup returns the path of a cgroup relative to root, the cgroup at which a mount is rooted. A container often has its
// own cgroup as the mount's root, while /proc shows the host's path for that cgroup.
func relativeCgroup(root, group string) string {
	rest, within := strings.CutPrefix(group, strings.TrimSuffix(root, "/"))
	if !within || strings.HasPrefix(group, "/..") {
		return "/"
	}
	return path.Join("/", rest)
}

// threadReserve is address space for threads that the process starts later: each takes 8 MiB for its stack, and up to 64
// MiB more if it calls the C library.
const threadReserve = 128 << 20

var limitsAtStart = sync.OnceValue(processLimits)

// processLimits returns the limits of "ulimit -v" and "ulimit -d". Both count reserved but unused memory, such as
// thread stacks, so what is reserved at startup is subtracted.
func processLimits() (all []Limit) {
	self, err := procfs.Self()
	if err != nil {
		return nil
	}
	statm, err := self.Statm()
	if err != nil {
		return nil
	}
	for _, l := range []struct {
		resource int
		reserved uint64
		from     string
	}{{syscall.RLIMIT_AS, statm.SizeBytes(), "ulimit -v"}, {syscall.RLIMIT_DATA, statm.DataBytes(), "ulimit -d"}} {
		var r syscall.Rlimit
		if syscall.Getrlimit(l.resource, &r) != nil || r.Cur > 1<<62 {
			continue
		}
		has := int64(l.reserved) - mappedBytes()
		all = append(all, Limit{max(int64(r.Cur)-has-threadReserve, minLimit), l.from})
	}
	return all
}

// minLimit is the floor for a limit derived from ulimit. No server can work with less.
const minLimit = 48 << 20
