package inplace

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/coreos/go-systemd/v22/unit"

	"troupe/actors/config"
	"troupe/actors/sys/fstab"
	"troupe/actors/sys/proc"
	"troupe/persistence/durable"
)

// RequiresMountsFor= would not do: after a mount that has failed or timed out, systemd never tries the service again. With
// Wants=, the server refuses to start, and each of its restarts asks for the mount again.
const (
	volumeDropIn     = "/etc/systemd/system/troupe.service.d/volumes-by-takeover.conf"
	volumeDropInHead = "# Written by 'troupe takeover'. The service waits for the volumes of its data.\n[Unit]\n"
)

// mountPointsOf returns the mount points that have some directories, except for the root.
func mountPointsOf(dirs ...string) (points []string) {
	mounts, _ := proc.Mounts("/proc/self") // none without /proc
	for _, dir := range dirs {
		if point := mountOf(mounts, realPath(dir)).Point; point != "/" && !slices.Contains(points, point) {
			points = append(points, point)
		}
	}
	return points
}

// checkVolumes records the volumes of Troupe's directories. It wants them mounted, because a mount would hide the data later.
func (p *plan) checkVolumes() (problems []string) {
	dirs := ownDirs(p.config)
	p.record.Volumes = mountPointsOf(dirs...)
	if err := fstab.CheckMounted(dirs...); err != nil {
		problems = append(problems, err.Error())
	}
	if err := p.warnOfOtherVolume(); err != nil {
		p.warnf("cannot tell whether %s is on the volume of ZooKeeper's data: %v", p.config.DataDir, err)
	}
	return problems
}

func isMounted(point string) bool { return slices.Contains(mountPointsOf(point), realPath(point)) }

// checkVolumes returns an error if a server would start empty, because its volume is missing. A server whose data have been
// moved to another disk since is not concerned.
func (r *record) checkVolumes(configPath string) error {
	for _, point := range r.Volumes {
		// systemd shows the service its own directory as a mount point, with or without a volume.
		if isMounted(point) && (point != PackageDataDir || exists(myIDFile(point))) {
			continue
		}
		c, err := config.LoadPartial(configPath)
		if err != nil {
			return nil // the start reports it
		}
		for _, dir := range []string{c.StateDir(), c.LogDir()} {
			parent := filepath.Dir(dir)
			isRecorded := parent == r.DataDir || parent == r.DataLogDir
			isOnVolume := fstab.IsBelow(realPath(parent), point) || isRecorded && !isDir(parent) // a link to the volume dangles
			if isOnVolume && !exists(dir) && !exists(filepath.Join(parent, versionDir)) {
				return fmt.Errorf("the volume at %s is not mounted, so the server would start without its data: mount it. "+
					"If that volume is permanently gone, create %s for the server's user", shown(point), shown(dir))
			}
		}
	}
	return nil
}

// awaitVolumesAtBoot orders the package's service after the recorded volumes, or removes that order if there are none.
// ZooKeeper's volumes only come first, so that CheckStart sees its data: they may be absent.
func (r *record) awaitVolumesAtBoot(ctx context.Context, configPath string) error {
	if !isService(configPath) {
		return nil
	}
	var lines string
	for _, point := range r.Volumes {
		lines += fmt.Sprintf("Wants=%s\nAfter=%[1]s\n", mountUnit(point))
	}
	if r.Offline != nil {
		for _, point := range mountPointsOf(r.Offline.Dirs...) {
			if !slices.Contains(r.Volumes, point) {
				lines += fmt.Sprintf("After=%s\n", mountUnit(point))
			}
		}
	}
	var err error
	if lines != "" {
		if err = durable.MkdirAll(filepath.Dir(volumeDropIn), 0o755); err == nil {
			err = access{uid: -1, gid: -1, mode: 0o644}.write(volumeDropIn, volumeDropInHead+lines)
		}
	} else if err = os.Remove(volumeDropIn); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else {
		_ = os.Remove(filepath.Dir(volumeDropIn)) // it stays if it has other drop-ins
	}
	if err != nil {
		return err
	}
	return systemctl(ctx, "daemon-reload")
}

func mountUnit(point string) string { return unit.UnitNamePathEscape(point) + ".mount" }
