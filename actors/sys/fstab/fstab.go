// Package fstab finds the volumes that /etc/fstab lists, but that are not mounted. What is written below such a mount point
// goes to the wrong disk, and what is read there is empty or stale.
package fstab

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/sys/proc"
)

// Path is the file that lists the volumes.
const Path = "/etc/fstab"

// Entry is a line of the file.
type Entry struct {
	Source, Point string
	Options       []string
}

// Read returns this machine's entries.
func Read() []Entry {
	text, _ := os.ReadFile(Path) // a machine need not have one
	return Parse(string(text))
}

// Parse leaves out the root, and swap space.
func Parse(text string) (entries []Entry) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\134`, `\`).Replace
	for line := range strings.Lines(text) {
		fields := append(strings.Fields(line), "", "", "", "")
		point := filepath.Clean(unescape(fields[1]))
		if !strings.HasPrefix(fields[0], "#") && filepath.IsAbs(point) && point != "/" && fields[2] != "swap" {
			entries = append(entries, Entry{Source: unescape(fields[0]), Point: point, Options: strings.Split(unescape(fields[3]), ",")})
		}
	}
	return entries
}

// CheckMounted returns an error if one of the directories, which need not exist, belongs on a volume that is not mounted.
func CheckMounted(dirs ...string) error {
	mounts, err := proc.Mounts("/proc/self")
	if err != nil {
		return nil // without /proc, every volume would seem to be missing
	}
	entries := Read()
	for _, dir := range dirs {
		if point := missingVolume(entries, mounts, dir); point != "" {
			return fmt.Errorf("the volume at %s is not mounted, although %s lists it, so %s would be on the wrong disk: mount the volume. "+
				"If it is permanently gone, remove its line from that file", point, Path, dir)
		}
	}
	return nil
}

// missingVolume returns the listed mount point whose mount would hide what is now at dir, or "".
func missingVolume(entries []Entry, mounts []proc.Mount, dir string) string {
	real, holder := RealPath(dir), "/"
	for _, m := range mounts {
		if IsBelow(real, m.Point) && len(m.Point) > len(holder) && !isBoundOntoItself(m, mounts) {
			holder = m.Point
		}
	}
	for _, e := range entries {
		isOther := !IsBelow(real, e.Point) && slices.ContainsFunc(mounts, func(m proc.Mount) bool { return m.Point == e.Point })
		if isOther { // resolving its links could hang, as on NFS
			continue
		}
		point := RealPath(e.Point)
		onlySetsOptions := filepath.Clean(e.Source) == e.Point
		if IsBelow(real, point) && len(point) > len(holder) && !onlySetsOptions && !isMountedSubvolume(e, point, mounts) {
			return point
		}
	}
	return ""
}

// isMountedSubvolume recognizes a subvolume of btrfs that is mounted at its natural path, such as /@/var at /var below the
// root /@. That mount looks as if it were bound onto itself.
func isMountedSubvolume(e Entry, point string, mounts []proc.Mount) bool {
	return slices.ContainsFunc(e.Options, func(option string) bool {
		name, value, _ := strings.Cut(option, "=")
		return slices.ContainsFunc(mounts, func(m proc.Mount) bool {
			return m.Point == point && (name == "subvolid" || name == "subvol" && m.Root == filepath.Join("/", value))
		})
	})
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
