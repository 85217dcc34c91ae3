package imageconfig

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/fstab"
	"troupe/actors/sys/proc"
)

// anonymousVolume matches the source directory of a volume that Docker, Podman or containerd has created because the
// image declares it. Such a volume has a random name, and is discarded with its container.
var anonymousVolume = regexp.MustCompile(`/volumes/[0-9a-f]{64}$|/[0-9a-f]{64}/_data$`)

// mountTable maps each mount point to whether the user has mounted it.
type mountTable map[string]bool

func newMountTable(mounts []proc.Mount) mountTable {
	table := mountTable{}
	for _, m := range mounts {
		table[m.Point] = !anonymousVolume.MatchString(m.Root)
	}
	return table
}

// find returns the mount point of the volume in which an absolute path lies, or "".
func (m mountTable) find(path string) string {
	for ; strings.LastIndexByte(path, '/') >= 0 && path != "/"; path = path[:strings.LastIndexByte(path, '/')] {
		if _, isMountPoint := m[path]; isMountPoint {
			return path
		}
	}
	return ""
}

func (m mountTable) isMounted(path string) bool { return m.find(path) != "" }

// isPersistent reports whether a path lies in a named volume or a bind mount, and so outlives the container.
func (m mountTable) isPersistent(path string) bool { return m[m.find(fstab.RealPath(path))] }

// points returns the mount points, except the root, /proc and /sys.
func (m mountTable) points() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(path string) bool {
		top, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
		return top == "" || top == "proc" || top == "sys"
	})
}

// isMountPoint reports whether a file itself is mounted. The path may lead through links.
func (e Environment) isMountPoint(path string) bool {
	return slices.ContainsFunc(e.MountPoints, func(point string) bool {
		return filepath.Base(point) == filepath.Base(path) && e.IsSameFile(point, path)
	})
}

func memoryMounts(mounts []proc.Mount) (points []string) {
	for _, m := range mounts {
		if m.Type == "tmpfs" && m.Root == "/" {
			points = append(points, m.Point)
		}
	}
	return points
}

// emptyDirs returns the mount points of a pod's emptyDir volumes on disk. Those in memory are among the memoryMounts.
func emptyDirs(mounts []proc.Mount) (points []string) {
	for _, m := range mounts {
		if strings.Contains(m.Root, "/kubernetes.io~empty-dir/") {
			points = append(points, m.Point)
		}
	}
	return points
}

// isKept reports whether the user means to keep a path. Compose files for tests often have a tmpfs at /datalog, and pods an emptyDir.
func (e Environment) isKept(path string) bool {
	return e.IsPersistent(path) && !slices.Contains(e.MemoryMounts, e.mountPointOf(path)) && !e.isInEmptyDir(path)
}

func (e Environment) isInEmptyDir(path string) bool {
	return slices.Contains(e.EmptyDirs, e.mountPointOf(path))
}

// mountPointOf returns the innermost mount point above a path, or "". A volume may be mounted within a tmpfs.
func (e Environment) mountPointOf(path string) (innermost string) {
	for _, point := range e.MountPoints {
		if fstab.IsBelow(path, point) && len(point) > len(innermost) {
			innermost = point
		}
	}
	return innermost
}

// isMountedReadOnly reports whether a path is mounted read-only. It takes an error for a no.
func isMountedReadOnly(path string) bool {
	const readOnly = 1 // ST_RDONLY on Linux, MNT_RDONLY on macOS
	var stat unix.Statfs_t
	return unix.Statfs(path, &stat) == nil && stat.Flags&readOnly != 0
}
