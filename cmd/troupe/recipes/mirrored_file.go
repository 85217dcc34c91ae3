package recipes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"troupe/persistence/durable"
)

// mirroredFile is the file of the mirror command, with its reload command.
type mirroredFile struct {
	path          string
	reload        []string // empty if there is no reload command
	reloadTimeout time.Duration
}

// target returns the file to replace. A symbolic link is followed, even to a file that does not exist yet.
func (f *mirroredFile) target() string {
	path := f.path
	for range 40 { // the kernel's limit; the caller's next operation reports a loop
		link, err := os.Readlink(path)
		if err != nil {
			break
		}
		if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil && !filepath.IsAbs(link) {
			link = filepath.Join(dir, link)
		}
		path = link
	}
	return path
}

// reloadMarker returns the path of a file that exists from before a change until its reload has succeeded, so that a crash
// in between does not lose the reload.
func (f *mirroredFile) reloadMarker() string {
	dir, name := filepath.Split(f.target())
	return filepath.Join(dir, "."+name+".reload-pending")
}

// checkLocation reports what would make every write fail.
func (f *mirroredFile) checkLocation() error {
	if info, err := os.Stat(f.path); err == nil && !info.Mode().IsRegular() || f.path == "" {
		return fmt.Errorf("%q is not a regular file", f.path)
	}
	const writeAndSearch = 0o3
	dir := filepath.Dir(f.target())
	if err := syscall.Access(dir, writeAndSearch); err != nil {
		return fmt.Errorf("cannot create files in the directory %s: %w", dir, err)
	}
	return nil
}

// write replaces the file, unless it has the content already.
func (f *mirroredFile) write(content []byte) error {
	if err := f.checkLocation(); err != nil {
		return err
	}
	target := f.target()
	current, err := os.ReadFile(target)
	if err == nil && bytes.Equal(current, content) {
		return nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(f.reload) > 0 {
		if err := durable.Replace(f.reloadMarker(), 0o644, durable.Content(nil)); err != nil {
			return err
		}
	}
	previous, err := os.Stat(target)
	if err != nil {
		return durable.Replace(target, 0o666, durable.Content(content))
	}
	return durable.Replace(target, 0o600, func(file *os.File) error {
		owner := previous.Sys().(*syscall.Stat_t)
		keptGroup := file.Chown(int(owner.Uid), int(owner.Gid)) == nil || file.Chown(-1, int(owner.Gid)) == nil // only root may keep the user
		groupRead, othersRead := previous.Mode()&0o040 != 0, previous.Mode()&0o004 != 0
		if !keptGroup && groupRead != othersRead {
			return fmt.Errorf("cannot keep the group of %s, which decides who may read it: run this command as a member of that group", target)
		}
		return errors.Join(file.Chmod(previous.Mode().Perm()), durable.Content(content)(file))
	})
}

// reloadIfChanged runs the reload command, if the file has changed since that command last succeeded.
func (f *mirroredFile) reloadIfChanged(ctx context.Context, stdout, stderr io.Writer) error {
	marker := f.reloadMarker()
	if _, err := os.Stat(marker); len(f.reload) == 0 || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if f.reloadTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, f.reloadTimeout, fmt.Errorf("killed after %v", f.reloadTimeout))
		defer cancel()
	}
	// The command is not supervised like that of a lock, because it may start a daemon that has to outlive it.
	cmd := exec.CommandContext(ctx, f.reload[0], f.reload[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = stdout, stderr, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Run(); err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return fmt.Errorf("the reload command %s has failed: %w", f.reload[0], err)
	}
	return os.Remove(marker)
}
