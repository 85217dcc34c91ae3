package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

const pidFileName = "troupe_server.pid"

// ErrAlreadyRunning means that another process serves the data directory.
var ErrAlreadyRunning = errors.New("a server runs on this data directory")

// AlreadyRunningError is ErrAlreadyRunning with the id of the other process.
type AlreadyRunningError struct {
	DataDir string
	Pid     int // 0 if the process is not visible from here, because it is in another container
}

func (e *AlreadyRunningError) Error() string {
	who := fmt.Sprintf("process %d", e.Pid)
	if e.Pid == 0 {
		who = "a process that is not visible from here (in another container?)"
	}
	return fmt.Sprintf("%v: %s, %s: stop that server, or give this server its own dataDir", ErrAlreadyRunning, e.DataDir, who)
}

// Unwrap returns ErrAlreadyRunning, for errors.Is.
func (e *AlreadyRunningError) Unwrap() error { return ErrAlreadyRunning }

// PidFilePath returns the pid file of the server that serves dataDir.
func PidFilePath(dataDir string) string { return filepath.Join(dataDir, pidFileName) }

// PidFile is a locked pid file. The process that serves a data directory holds it.
type PidFile struct{ file *os.File }

// LockDataDir locks the pid file of dataDir, which must exist, and writes this process's pid into it. It returns
// ErrAlreadyRunning if another process holds the lock. The process must not open the file again: closing any of its
// descriptors releases a POSIX lock.
func LockDataDir(dataDir string) (*PidFile, error) {
	path := PidFilePath(dataDir)
	for {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
		if err != nil {
			return nil, fmt.Errorf("pid file: %w", err)
		}
		if err := lock(f, dataDir); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		if isFileAtPath(f, path) {
			if err := write(f); err != nil {
				return nil, errors.Join(fmt.Errorf("cannot write the pid file %s: %w", path, err), f.Close())
			}
			return &PidFile{f}, nil
		}
		// The previous lock holder removed the pid file after this process had opened it, so close it and try again.
		if err := f.Close(); err != nil {
			return nil, fmt.Errorf("pid file: %w", err)
		}
	}
}

func lock(f *os.File, dataDir string) error {
	err := unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		pid, _, _ := LockHolder(dataDir)
		return &AlreadyRunningError{dataDir, pid}
	}
	if err != nil {
		return fmt.Errorf("lock %s: %w", f.Name(), err)
	}
	return nil
}

// isFileAtPath reports whether the open file is still the one at the given path, and has not been removed or replaced.
func isFileAtPath(f *os.File, path string) bool {
	mine, err := f.Stat()
	if err != nil {
		return false
	}
	there, err := os.Stat(path)
	return err == nil && os.SameFile(mine, there)
}

func write(f *os.File) error {
	if err := f.Truncate(0); err != nil {
		return err
	}
	_, err := f.WriteAt([]byte(strconv.Itoa(os.Getpid())), 0)
	return err
}

// Release removes the pid file and releases the lock.
func (p *PidFile) Release() error {
	if err := errors.Join(os.Remove(p.file.Name()), p.file.Close()); err != nil {
		return fmt.Errorf("pid file: %w", err)
	}
	return nil
}

// LockHolder reports whether a process has locked dataDir, and its pid. The pid is 0 for a process in another PID
// namespace.
func LockHolder(dataDir string) (pid int, running bool, err error) {
	f, err := os.Open(PidFilePath(dataDir))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, fmt.Errorf("pid file: %w", err)
	}
	defer f.Close()
	lk := unix.Flock_t{Type: unix.F_WRLCK}
	if err := unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lk); err != nil {
		return 0, false, fmt.Errorf("cannot check the lock on the pid file %s: %w", f.Name(), err)
	}
	return max(int(lk.Pid), 0), lk.Type != unix.F_UNLCK, nil
}
