package inplace

import (
	"fmt"
	"path/filepath"
	"strings"

	"troupe/actors/sys/fstab"
	"troupe/actors/sys/proc"
	"troupe/cmd/troupe/internal/migration/zkpackage"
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
		remedy := "repeat the command with --data-dir and a new directory there"
		if tree, found := zkpackage.Installed().Controlling(volume); found {
			remedy = fmt.Sprintf("give it another mount point, because a purge of the package %s deletes everything in %s: "+
				"see A dedicated volume in 'troupe help migration'", tree.Package, tree.Path)
		}
		p.warnf("ZooKeeper's data are on the volume at %s, but Troupe's dataDir, %s, is not: to keep the data on that volume, %s", volume, p.config.DataDir, remedy)
	}
	return nil
}

// volumeLeft returns the mount point that has the directory from, unless that is the root, or its volume also has the
// directory to, perhaps through a bind mount.
func volumeLeft(mounts []proc.Mount, from, to string) string {
	old, own := mountOf(mounts, from), mountOf(mounts, to)
	if old.Point == "/" || old.Device == own.Device {
		return ""
	}
	return old.Point
}

// mountOf returns the mount that has a path. That of the root has no device.
func mountOf(mounts []proc.Mount, path string) proc.Mount {
	found := proc.Mount{Point: "/"}
	for _, m := range mounts {
		if len(m.Point) > len(found.Point) && strings.HasPrefix(path+"/", m.Point+"/") {
			found = m
		}
	}
	return found
}

// realPath resolves the links in an absolute path, whose last parts need not exist.
func realPath(path string) string { return fstab.RealPath(path) }
