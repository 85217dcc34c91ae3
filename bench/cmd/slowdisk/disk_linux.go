package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

const diskBytes = 2 << 30 // only what is written takes memory

// disk stands for a cloud's network disk, with the kernel's real file system and block layer on top: ext4, on a loop
// device, on an image that this process serves through FUSE.
type disk struct {
	dir  string // where ext4 is mounted
	undo []func() error
}

func (d *disk) mount(latency time.Duration) error {
	imageDir, err := d.makeDir()
	if err != nil {
		return err
	}
	if d.dir, err = d.makeDir(); err != nil {
		return err
	}
	file := &image{data: make([]byte, diskBytes)}
	if err := file.serve(imageDir); err != nil {
		return fmt.Errorf("mount FUSE, which needs root: %w", err)
	}
	d.undo = append(d.undo, func() error { return unmount(imageDir) })
	// If this process is killed while a child has its FUSE device open, the disk hangs forever instead of failing.
	if err := unix.CloseRange(3, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC); err != nil {
		return os.NewSyscallError("close_range", err)
	}
	device, err := output("losetup", "--find", "--show", "--direct-io=on", filepath.Join(imageDir, imageName))
	if err != nil {
		return err
	}
	d.undo = append(d.undo, func() error {
		_, err := output("losetup", "--detach", device)
		return err
	})
	if _, err := output("mkfs.ext4", "-q", "-N", "8192", "-E", "lazy_itable_init=0,lazy_journal_init=0,nodiscard", device); err != nil {
		return err
	}
	if err := unix.Mount(device, d.dir, "ext4", 0, ""); err != nil {
		return fmt.Errorf("mount %s: %w", device, err)
	}
	d.undo = append(d.undo, func() error {
		file.latency.Store(0)
		return unmount(d.dir)
	})
	file.latency.Store(int64(latency))
	return nil
}

// remove undoes as much as mount has done.
func (d *disk) remove() (err error) {
	for _, undo := range slices.Backward(d.undo) {
		err = errors.Join(err, undo())
	}
	return err
}

func (d *disk) makeDir() (string, error) {
	dir, err := os.MkdirTemp("", "slowdisk-")
	if err == nil {
		d.undo = append(d.undo, func() error { return os.Remove(dir) })
	}
	return dir, err
}

func unmount(dir string) error {
	return os.NewSyscallError("unmount "+dir, unix.Unmount(dir, unix.MNT_DETACH))
}

func output(program string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command(program, args...)
	cmd.Stderr = &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not interrupt the cleanup
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", program, err, strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSpace(string(out)), nil
}

const imageName = "image"

// image is a file in memory. Each write takes a fixed time whatever its size, and writes overlap.
type image struct {
	fs.Inode
	data    []byte
	latency atomic.Int64
}

func (f *image) serve(dir string) error {
	root := new(fs.Inode)
	_, err := fs.Mount(dir, root, &fs.Options{
		AttrTimeout: new(time.Hour),
		OnAdd: func(ctx context.Context) {
			root.AddChild(imageName, root.NewPersistentInode(ctx, f, fs.StableAttr{}), false)
		},
		DirectMountStrict: true, DisableSplice: true, MaxBackground: 64, MaxWrite: 1 << 20,
		ExtraCapabilities: fuse.CAP_ASYNC_DIO,
	})
	return err
}

func (f *image) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode = 0o600
	out.Size = uint64(len(f.data))
	return 0
}

func (f *image) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, 0, 0
}

// Fsync tells the kernel never to ask again: like a network disk, the image has no cache to flush.
func (f *image) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno { return syscall.ENOSYS }

func (f *image) Read(_ context.Context, _ fs.FileHandle, to []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	return fuse.ReadResultData(to[:copy(to, f.data[at:])]), 0
}

func (f *image) Write(_ context.Context, _ fs.FileHandle, from []byte, at int64) (uint32, syscall.Errno) {
	// The timers of an idle Go process have a resolution of a millisecond.
	for rest := unix.NsecToTimespec(f.latency.Load()); unix.Nanosleep(&rest, &rest) == unix.EINTR; {
	}
	return uint32(copy(f.data[at:], from)), 0
}
