package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"sync"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"troupe/actors/sys/thread"
)

const maxIOBytes = 1 << 20 // maximum bytes in one FUSE read or write

// Disk is a mounted FUSE file system that records all operations, to simulate a power loss.
type Disk struct {
	dir          string
	system       *fileSystem
	initialSteps int // number of initial steps that create the preexisting files
	namespace    *os.File
}

// Mount mounts a recording FUSE file system over dir, an absolute path. The file system starts with a copy of the
// directory's files, and never modifies the originals. The error wraps ErrUnavailable if this machine allows no such
// mount.
func Mount(dir string) (*Disk, error) {
	d := &Disk{dir: dir, system: newFileSystem()}
	if err := d.load(); err != nil {
		return nil, err
	}
	if err := thread.RunOnLockedThread(d.mount); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return d, nil
}

// load copies the directory's files.
func (d *Disk) load() error {
	inodes := map[string]inode{".": root}
	return fs.WalkDir(os.DirFS(d.dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		inodes[name] = d.system.create(dirEntry{inodes[path.Dir(name)], e.Name()}, info.Mode())
		if !e.IsDir() {
			var data []byte
			data, err = os.ReadFile(filepath.Join(d.dir, name))
			d.system.applyAndRecord(&Step{op: opWrite, file: inodes[name], data: data})
		}
		d.initialSteps = len(d.system.steps)
		return err
	})
}

// mount moves this thread to a new mount namespace, and mounts the disk there.
func (d *Disk) mount() (err error) {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("make a mount namespace: %w", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("keep mounts within the namespace: %w", err)
	}
	d.namespace, err = os.Open("/proc/thread-self/ns/mnt")
	if err != nil {
		return err
	}
	if err := d.serve(); err != nil {
		return errors.Join(err, d.namespace.Close())
	}
	return nil
}

// serve mounts the file system, and answers the kernel until it is unmounted. It does not let go-fuse open the device,
// since children would inherit that: if this process were killed, they would wait for its answers forever.
func (d *Disk) serve() error {
	device, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open /dev/fuse: %w", err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=%o,user_id=%d,group_id=%d,max_read=%d", device, unix.S_IFDIR, os.Geteuid(), os.Getegid(), maxIOBytes)
	if err := unix.Mount("disk", d.dir, "fuse", unix.MS_NOSUID|unix.MS_NODEV, options); err != nil {
		return errors.Join(fmt.Errorf("mount /dev/fuse: %w", err), unix.Close(device))
	}
	server, err := fuse.NewServer(d.system, fmt.Sprint("/dev/fd/", device), &fuse.MountOptions{MaxWrite: maxIOBytes, DisableXAttrs: true,
		DisableReadDirPlus: true, DisableSplice: true})
	if err == nil {
		go server.Serve() // Serve closes the device when it returns
	}
	return err
}

// Enter moves the calling thread into the disk's mount namespace, for servers.ServerSpec.EnterNamespace and
// subprocess.SpawnWithThreadSetup. The new process's binary and working directory must not be on the disk: this process is
// suspended while it forks, and could not serve FUSE.
func (d *Disk) Enter() error {
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return os.NewSyscallError("unshare", err)
	}
	return os.NewSyscallError("setns", unix.Setns(int(d.namespace.Fd()), unix.CLONE_NEWNS))
}

// StallSyncs blocks the syncs of all files whose path on the disk has a prefix, until release is called. A process that
// waits for such a sync cannot be killed.
func (d *Disk) StallSyncs(prefix string) (release func()) {
	defer d.system.lock()()
	released := make(chan struct{})
	d.system.stalledPrefix, d.system.released = prefix, released
	return sync.OnceFunc(func() { close(released) })
}

// Hang blocks everything that the kernel cannot answer from its cache, as a network mount does whose server is gone. The
// caller must not use the Disk until it has called release.
func (d *Disk) Hang() (release func()) { return sync.OnceFunc(d.system.lock()) }

// Steps returns the file system operations recorded since the disk was mounted.
func (d *Disk) Steps() []*Step {
	defer d.system.lock()()
	return d.system.steps[d.initialSteps:]
}

// Unmount unmounts the disk, and returns the recorded operations. Processes that still use the disk get errors.
func (d *Disk) Unmount() (*Recording, error) {
	err := thread.RunOnLockedThread(func() error {
		if err := d.Enter(); err != nil {
			return err
		}
		return os.NewSyscallError("umount", unix.Unmount(d.dir, unix.MNT_FORCE|unix.MNT_DETACH))
	})
	defer d.system.lock()()
	return &Recording{Steps: d.system.steps[d.initialSteps:], initialSteps: d.system.steps[:d.initialSteps]}, errors.Join(err, d.namespace.Close())
}
