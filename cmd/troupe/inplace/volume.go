package inplace

import (
	"path/filepath"
	"strings"

	"troupe/actors/sys/proc"
)

// warnOfOtherVolume warns if Troupe's data would leave a volume of ZooKeeper's, which may be the only one that is fast, is
// backed up, or outlives the machine.
func (p *plan) warnOfOtherVolume() error {
	mounts, err := proc.Mounts("/proc/self")
	if err != nil {
		return err
	}
	old := filepath.Join(p.old.settings.value("dataDir"), "version-2") // it may be a link or a mount point itself
	if volume := volumeLeft(mounts, realPath(old), realPath(p.config.DataDir)); volume != "" {
		p.warnf("ZooKeeper's data are on the volume at %s, but Troupe's dataDir, %s, is not: to keep the data on that volume, "+
			"set dataDir in %s to a new directory there, and prepare again", volume, p.config.DataDir, p.config.File)
	}
	return nil
}

// volumeLeft returns the mount point that has the directory from, unless that is the root, or also has the directory to.
func volumeLeft(mounts []proc.Mount, from, to string) string {
	volume := mountPointOf(mounts, from)
	if volume == "/" || volume == mountPointOf(mounts, to) {
		return ""
	}
	return volume
}

func mountPointOf(mounts []proc.Mount, path string) string {
	point := "/"
	for _, m := range mounts {
		if len(m.Point) > len(point) && strings.HasPrefix(path+"/", m.Point+"/") {
			point = m.Point
		}
	}
	return point
}

// realPath resolves the links in an absolute path, whose last parts need not exist.
func realPath(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(realPath(parent), filepath.Base(path))
	}
	return path
}
