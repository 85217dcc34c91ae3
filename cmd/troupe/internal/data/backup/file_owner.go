package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"troupe/persistence/durable"
)

// What root creates in a backup belongs to the owner of the directory that it is created in. One 'sudo troupe backup'
// would otherwise leave files that the scheduled backup cannot read. That owner controls the directory, so only a file
// that this process has just created is given away, and by its descriptor.

// createFile creates a file, and fails if the name exists.
func createFile(path string) (*os.File, error) {
	parent, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return nil, withPath(err, path)
	}
	defer parent.Close()
	f, err := parent.OpenFile(filepath.Base(path), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, withPath(err, path)
	}
	if err := chownLike(parent, f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// makeDirs durably creates a directory and its missing parents.
func makeDirs(path string, mode fs.FileMode) error {
	path = filepath.Clean(path)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || path == filepath.Dir(path) {
		return err
	}
	if os.Geteuid() != 0 {
		return durable.MkdirAll(path, mode)
	}
	if err := makeDirs(filepath.Dir(path), mode); err != nil {
		return err
	}
	parent, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer parent.Close()
	if err := parent.Mkdir(filepath.Base(path), mode); errors.Is(err, fs.ErrExist) {
		return nil // another backup was faster
	} else if err != nil {
		return withPath(err, path)
	}
	dir, err := parent.OpenFile(filepath.Base(path), os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return withPath(err, path)
	}
	return errors.Join(chownLike(parent, dir), dir.Close(), durable.SyncDir(filepath.Dir(path)))
}

// chownLike gives a file to the owner of a directory, if this process is root's.
func chownLike(dir *os.Root, f *os.File) error {
	if os.Geteuid() != 0 {
		return nil
	}
	info, err := dir.Stat(".")
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	if owner.Uid == 0 {
		return nil
	}
	err = f.Chown(int(owner.Uid), int(owner.Gid))
	// NFS with root_squash, a container without CAP_CHOWN and some mounts allow no change of owner. The backup is still good.
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) {
		return nil
	}
	return err
}

// withPath puts the whole path into an error of os.Root, which names only its last element.
func withPath(err error, path string) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		failed.Path = path
	}
	return err
}
