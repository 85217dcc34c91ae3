// Package fstab finds the volumes that /etc/fstab lists, but that are not mounted. What is written below such a mount point
// goes to the wrong disk, and what is read there is empty or stale.
package fstab

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/sys/proc"
)

// Path is the file that lists the volumes.
const Path = "/etc/fstab"

// ErrMayBeUnmounted is the refusal of an empty directory on a machine whose volumes cannot be listed.
var ErrMayBeUnmounted = errors.New("an empty directory may be a volume that is not mounted")

// entry is a line of the file.
type entry struct {
	Source, Point, Type string
	Options             []string
}

var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\134`, `\`).Replace

// parse leaves out the root, and swap space.
func parse(text string) (entries []entry) {
	for line := range strings.Lines(text) {
		fields := append(strings.Fields(line), "", "", "", "")
		point := filepath.Clean(unescape(fields[1]))
		if !strings.HasPrefix(fields[0], "#") && filepath.IsAbs(point) && point != "/" && fields[2] != "swap" {
			entries = append(entries, entry{Source: unescape(fields[0]), Point: point, Type: fields[2], Options: strings.Split(fields[3], ",")})
		}
	}
	return entries
}

// CheckMounted returns an error if one of the directories, which need not exist, belongs on a volume that is not mounted. If the
// volumes cannot be listed, it refuses only what looks like such a volume, so that a server with data keeps starting.
func CheckMounted(dirs ...string) error { return checkMounted(Path, "/proc/self", dirs) }

func checkMounted(path, processDir string, dirs []string) error {
	text, unreadable := os.ReadFile(path)
	if errors.Is(unreadable, fs.ErrNotExist) { // as in most containers
		return nil
	}
	entries := parse(string(text))
	mounts, noMounts := proc.Mounts(processDir) // without them, every listed volume seems to be missing
	var empty []string
	for _, dir := range dirs {
		switch point := missingVolume(entries, mounts, dir); {
		case unreadable != nil && IsBelow(RealPath(dir), RealPath(os.TempDir())): // such as a test's directory, which is always empty
		case unreadable != nil, point != "" && noMounts != nil:
			if at := emptyAncestor(dir); at != "" {
				empty = append(empty, filepath.Join(at, "lost+found"))
			}
		case point != "":
			return fmt.Errorf("the volume at %s is not mounted, although %s lists it, so %s would be on the wrong disk: mount the volume. "+
				"If it is mounted, correct the type or subvolume in its line. If it is permanently gone, remove that line", point, Path, dir)
		}
	}
	if len(empty) > 0 {
		return fmt.Errorf("%w, and there is no way to tell (%v): mount the volume, "+
			"or let this user read that file. If no volume is missing, create the directory %s",
			ErrMayBeUnmounted, cmp.Or(unreadable, noMounts), strings.Join(slices.Compact(slices.Sorted(slices.Values(empty))), " and "))
	}
	return nil
}

// emptyAncestor returns the part of a path that exists if that directory is empty, as a mount point without its volume is.
// Otherwise it returns "".
func emptyAncestor(path string) string {
	for at := RealPath(path); ; at = filepath.Dir(at) {
		files, err := os.ReadDir(at)
		switch {
		case err == nil && len(files) == 0:
			return at
		case !errors.Is(err, fs.ErrNotExist), at == filepath.Dir(at):
			return ""
		}
	}
}

// missingVolume returns the listed mount point whose mount would hide what is now at dir, or "".
func missingVolume(entries []entry, mounts []proc.Mount, dir string) string {
	real, holder := RealPath(dir), "/"
	for _, m := range mounts {
		if IsBelow(real, m.Point) && len(m.Point) > len(holder) && !isBoundOntoItself(m, mounts) {
			holder = m.Point
		}
	}
	var innermost string
	var isMounted bool
	for _, e := range entries {
		isOther := !IsBelow(real, e.Point) && slices.ContainsFunc(mounts, func(m proc.Mount) bool { return m.Point == e.Point })
		onlySetsOptions := filepath.Clean(e.Source) == e.Point
		if isOther || onlySetsOptions { // resolving another's links could hang, as on NFS
			continue
		}
		point := RealPath(e.Point)
		if !IsBelow(real, point) || len(point) < max(len(holder), len(innermost)) {
			continue
		}
		isMounted = isMounted && point == innermost // a point may have several lines, of which one is enough
		isMounted = isMounted || slices.ContainsFunc(mounts, func(m proc.Mount) bool { return m.Point == point && e.isShownBy(m, mounts) })
		innermost = point
	}
	if isMounted {
		return ""
	}
	return innermost
}

// families begin the names of file systems whose mounts have the listed type. Others have aliases, or a helper such as FUSE.
var families = []string{"ext", "xfs", "btrfs", "nfs"}

func mayBeMountedAs(listed, mounted string) bool {
	return !slices.ContainsFunc(families, func(family string) bool {
		return strings.HasPrefix(listed, family) && !strings.HasPrefix(mounted, family)
	})
}

// isShownBy reports whether a mount at the entry's point is the entry's volume. Devices are not compared: their names
// change, and a snapshot of a disk has its UUID.
func (e entry) isShownBy(m proc.Mount, mounts []proc.Mount) bool {
	hasListedType := slices.ContainsFunc(strings.Split(e.Type, ","), func(listed string) bool { return mayBeMountedAs(listed, m.Type) })
	switch {
	case m.Type == "autofs": // an access mounts the volume, or fails
		return true
	case !hasListedType && !slices.Contains(e.Options, "bind") && !slices.Contains(e.Options, "rbind"):
		return false
	}
	return !isBoundOntoItself(m, mounts) || e.namesSubvolumeOf(m)
}

// namesSubvolumeOf recognizes a subvolume of btrfs that is mounted at its natural path, such as /@/var at /var below the
// root /@. That mount looks as if it were bound onto itself. A mere directory of /@ has the options of /@.
func (e entry) namesSubvolumeOf(m proc.Mount) bool {
	mounted := strings.Split(m.Options, ",")
	path, id := option(e.Options, "subvol"), option(e.Options, "subvolid")
	switch {
	case path == "" && id == "", option(mounted, "subvol") != m.Root:
		return false
	case id != "":
		return id == option(mounted, "subvolid")
	}
	return filepath.Join("/", path) == m.Root
}

// option returns the value of a mount option, or "".
func option(options []string, name string) string {
	for _, one := range options {
		if value, is := strings.CutPrefix(one, name+"="); is {
			return unescape(value)
		}
	}
	return ""
}

// isBoundOntoItself reports whether a mount shows the same files as the mount below it. systemd gives a service such mounts
// for its own directories, with or without a volume.
func isBoundOntoItself(m proc.Mount, mounts []proc.Mount) bool {
	return slices.ContainsFunc(mounts, func(parent proc.Mount) bool {
		return parent.ID == m.Parent && parent.Device == m.Device && m.Root == filepath.Join(parent.Root, strings.TrimPrefix(m.Point, parent.Point))
	})
}

// IsBelow reports whether a path is dir, or is in it.
func IsBelow(path, dir string) bool { return strings.HasPrefix(path+"/", dir+"/") }

// RealPath returns the absolute form of a path, without the symbolic links in the part of it that exists.
func RealPath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(RealPath(parent), filepath.Base(path))
	}
	return path
}
