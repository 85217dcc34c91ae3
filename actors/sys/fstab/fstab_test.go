package fstab

import (
	"errors"
	"os"
	"strings"
	"testing"

	"troupe/actors/sys/proc"
)

func TestMissingVolume(t *testing.T) {
	top := RealPath(t.TempDir())
	point, link := top+"/my srv", top+"/link"
	if err := os.Mkdir(point, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(point, link); err != nil {
		t.Fatal(err)
	}
	listed := "/dev/b " + top + `/my\040srv/ ext4 nofail 0 2`
	root := proc.Mount{ID: 1, Device: "8:1", Type: "ext4", Root: "/", Point: "/"}
	volume := proc.Mount{ID: 2, Parent: 1, Device: "8:2", Type: "ext4", Root: "/", Point: point}
	const ofRoot = "rw,subvolid=256,subvol=/"
	btrfs, escaped := "/dev/a "+link+" btrfs ", strings.ReplaceAll(point, " ", `\040`)
	bound := func(options string) []proc.Mount {
		return []proc.Mount{{ID: 2, Parent: 1, Device: "8:1", Type: "btrfs", Root: point, Point: point, Options: options}}
	}
	ofType := func(name string) []proc.Mount {
		return []proc.Mount{{ID: 2, Parent: 1, Device: "0:9", Type: name, Root: "/", Point: point}}
	}
	for _, c := range []struct {
		name, fstab, dir string
		mounts           []proc.Mount
		isMissing        bool
	}{
		{name: "not mounted", fstab: listed, dir: point + "/new/dir", isMissing: true},
		{name: "the mount point itself", fstab: listed, dir: point, isMissing: true},
		{name: "behind a link", fstab: listed, dir: link + "/zk", isMissing: true},
		{name: "listed by a link", fstab: "/dev/b " + link + " ext4 noauto", dir: point, isMissing: true},
		{name: "only bound by systemd", fstab: listed, dir: point, isMissing: true,
			mounts: []proc.Mount{{ID: 3, Parent: 1, Device: "8:1", Type: "ext4", Root: point, Point: point}}},
		{name: "mounted", fstab: listed, dir: point + "/zk", mounts: []proc.Mount{volume}},
		{name: "mounted, and bound by systemd", fstab: listed, dir: point,
			mounts: []proc.Mount{volume, {ID: 3, Parent: 2, Device: "8:2", Type: "ext4", Root: "/", Point: point}}},
		{name: "bound from the same disk", fstab: listed, dir: point,
			mounts: []proc.Mount{{ID: 2, Parent: 1, Device: "8:1", Type: "ext4", Root: "/disk", Point: point}}},
		{name: "on a volume of its own below the missing one", fstab: listed, dir: point + "/zk/data",
			mounts: []proc.Mount{{ID: 2, Parent: 1, Device: "8:3", Type: "ext4", Root: "/", Point: point + "/zk"}}},
		{name: "a name with the same beginning", fstab: listed, dir: point + "2"},
		{name: "a subvolume at its natural path", fstab: btrfs + "subvol=" + escaped, dir: point, mounts: bound("subvolid=257,subvol=" + escaped)},
		{name: "that subvolume by its id", fstab: btrfs + "subvolid=257", dir: point, mounts: bound("subvolid=257,subvol=" + escaped)},
		{name: "another subvolume, and only bound by systemd", fstab: btrfs + "subvol=@zk", dir: point, mounts: bound(ofRoot), isMissing: true},
		{name: "the root's id on another disk", fstab: btrfs + "subvolid=256,subvol=/data", dir: point, mounts: bound(ofRoot), isMissing: true},
		{name: "a subvolume named like its point", fstab: btrfs + "subvol=" + escaped, dir: point, mounts: bound(ofRoot), isMissing: true},
		{name: "a subvolume, on a root of ext4", fstab: btrfs + "subvolid=256,subvol=/data", dir: point, isMissing: true,
			mounts: []proc.Mount{{ID: 2, Parent: 1, Device: "8:1", Type: "ext4", Root: point, Point: point}}},
		{name: "that subvolume is mounted", fstab: btrfs + "subvolid=256,subvol=/data", dir: point,
			mounts: []proc.Mount{{ID: 2, Parent: 1, Device: "0:40", Type: "btrfs", Root: "/data", Point: point, Options: "subvolid=256,subvol=/data"}}},
		{name: "something else is mounted", fstab: listed, dir: point, mounts: ofType("tmpfs"), isMissing: true},
		{name: "one of two lines", fstab: "tmpfs " + link + " tmpfs noauto\n" + listed, dir: point, mounts: ofType("tmpfs")},
		{name: "an automount", fstab: listed, dir: point, mounts: ofType("autofs")},
		{name: "a later version of the type", fstab: "host:/zk " + link + " nfs", dir: point, mounts: ofType("nfs4")},
		{name: "a bind mount with any type", fstab: "/disk " + link + " ext4 bind", dir: point, mounts: ofType("xfs")},
		{name: "the second of several types", fstab: "/dev/b " + link + " xfs,ext4", dir: point, mounts: ofType("ext4")},
		{name: "a type with a helper, among several", fstab: "/dev/b " + link + " ext4,ntfs", dir: point, mounts: ofType("fuseblk")},
		{name: "none of several types", fstab: "/dev/b " + link + " xfs,ext4", dir: point, mounts: ofType("tmpfs"), isMissing: true},
		{name: "an outer volume only", fstab: listed + "\n/dev/c " + top + " ext4", dir: point, isMissing: true,
			mounts: []proc.Mount{{ID: 2, Parent: 1, Device: "8:3", Type: "ext4", Root: "/", Point: top}}},
		{name: "a comment", fstab: "#" + listed, dir: point},
		{name: "a line that only sets options", fstab: top + " " + top + " none bind,noexec", dir: point},
	} {
		got := missingVolume(parse(c.fstab), append(c.mounts, root), c.dir)
		if (got == point) != c.isMissing || got != "" && got != point {
			t.Errorf("%s: got %q, want a missing volume = %t", c.name, got, c.isMissing)
		}
	}
}

func TestCheckMounted_WithoutItsSourcesRefusesOnlyAnEmptyDirectory(t *testing.T) {
	top := RealPath(t.TempDir())
	point, listed, other := top+"/srv", top+"/fstab", top+"/other"
	err := errors.Join(os.MkdirAll(point+"/used/files", 0o700), os.Mkdir(point+"/empty", 0o700), os.MkdirAll(point+"/tmp/test", 0o700),
		os.WriteFile(listed, []byte("/dev/b "+point+" ext4 nofail"), 0o600), os.WriteFile(other, []byte("/dev/b /other ext4"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", point+"/tmp")
	const self, noProc = "/proc/self", "/nonexistent"
	unreadable := top // also for root
	for name, c := range map[string]struct {
		fstab, processDir, dir string
		isRefused              bool
	}{
		"no fstab":                       {fstab: top + "/none", processDir: noProc, dir: "/empty"},
		"unreadable, and empty":          {fstab: unreadable, processDir: self, dir: "/empty", isRefused: true},
		"unreadable, and below that":     {fstab: unreadable, processDir: self, dir: "/empty/zk/troupe", isRefused: true},
		"unreadable, and files":          {fstab: unreadable, processDir: self, dir: "/used"},
		"unreadable, and beside files":   {fstab: unreadable, processDir: self, dir: "/used/new"},
		"unreadable, and temporary":      {fstab: unreadable, processDir: self, dir: "/tmp/test/troupe"},
		"no /proc, and empty":            {fstab: listed, processDir: noProc, dir: "/empty", isRefused: true},
		"no /proc, and files":            {fstab: listed, processDir: noProc, dir: "/used"},
		"no /proc, and no listed volume": {fstab: other, processDir: noProc, dir: "/empty"},
	} {
		err := checkMounted(c.fstab, c.processDir, []string{point + c.dir})
		if (err != nil) != c.isRefused || err != nil && !strings.HasSuffix(err.Error(), " "+point+"/empty/lost+found") {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, c.isRefused)
		}
	}
	if _, err := proc.Mounts(self); err == nil && checkMounted(listed, self, []string{point + "/used"}) == nil {
		t.Error("files hide a volume that is known to be missing")
	}
}
