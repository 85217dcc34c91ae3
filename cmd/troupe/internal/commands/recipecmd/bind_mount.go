package recipecmd

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/sys/proc"
)

// isBindMounted reports whether a file is a mount point, which cannot be replaced, or is mounted elsewhere, as in a
// container, which would keep seeing the replaced file. It knows only the mounts of the processes that /proc shows.
func isBindMounted(file string) bool {
	file, err := filepath.Abs(file)
	if err == nil {
		file, err = filepath.EvalSymlinks(file)
	}
	if err != nil {
		return false
	}
	own, _ := proc.Mounts("/proc/self") // none unless the system is Linux
	var home proc.Mount                 // the mount that contains the file
	for _, m := range own {
		contains := strings.HasPrefix(file+"/", strings.TrimSuffix(m.Point, "/")+"/")
		if contains && len(m.Point) >= len(home.Point) {
			home = m
		}
	}
	switch home.Point {
	case "":
		return false
	case file:
		return true
	}
	source := filepath.Join(home.Root, strings.TrimPrefix(file, home.Point))
	mountsFile := func(m proc.Mount) bool { return m.Device == home.Device && m.Root == source }
	processes, _ := filepath.Glob("/proc/[0-9]*") // fails only for a malformed pattern
	seen := map[string]bool{}
	for _, process := range processes {
		// The namespace of another user's process cannot be read, but its mounts can.
		if namespace, err := os.Readlink(filepath.Join(process, "ns/mnt")); err == nil {
			if seen[namespace] {
				continue
			}
			seen[namespace] = true
		}
		mounts, _ := proc.Mounts(process) // none if the process has exited
		if slices.ContainsFunc(mounts, mountsFile) {
			return true
		}
	}
	return false
}
