package persistence

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
)

// repairLock excludes other repairs and a server from the data directories.
type repairLock struct {
	root      *os.File   // the directory "troupe"; a network file system locks it only on this machine
	databases []*os.File // LevelDB's lock files, which also exclude other machines
}

// lockForRepair locks the data directories until unlock is called.
func (dd dataDirs) lockForRepair() (*repairLock, error) {
	if err := errors.Join(durable.MakeDir(dd.data), durable.MakeDir(dd.log)); err != nil {
		return nil, err
	}
	root, err := tryLock(dd.data)
	if err != nil {
		return nil, err
	}
	l := &repairLock{root: root}
	err = dd.forSnapshotsAndLogs(func(kind, dir string, found map[generation]bool) error {
		for p := range found {
			f, err := tryLock(filepath.Join(dir, p.name(kind), "LOCK"))
			if err != nil {
				return err
			}
			if f != nil {
				l.databases = append(l.databases, f)
			}
		}
		return nil
	})
	if err != nil {
		l.unlock()
		return nil, err
	}
	return l, nil
}

// tryLock opens and locks a file or directory. It returns nil if the path cannot be opened, which may be the damage.
func tryLock(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0) // NFS 4 grants an exclusive lock only to a writer
	if err != nil {
		f, err = os.Open(path) // a directory, or another user's file
	}
	if err != nil {
		return nil, nil
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = f.Close() // nothing was written
		return nil, diskerr.WrapOpen(filepath.Dir(path), err)
	}
	return f, nil
}

// unlockDatabases must precede the removal of their directories, since NFS and SMB keep an open file.
func (l *repairLock) unlockDatabases() {
	for _, f := range l.databases {
		_ = f.Close() // nothing was written
	}
	l.databases = nil
}

func (l *repairLock) unlock() {
	l.unlockDatabases()
	if l.root != nil {
		_ = l.root.Close() // the directory was only read
	}
}

// AwaitRepair waits until no process on this machine is repairing the data.
func AwaitRepair(dataDir string) error {
	f, err := os.Open(dataDirsOf(dataDir, "", nil).data)
	if err != nil {
		return err
	}
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX)
	}
	return errors.Join(err, f.Close())
}
