package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/config"
	"troupe/actors/sys/coalesce"
	"troupe/persistence/durable"
	"troupe/wire/properties"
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

// Holder is a process that holds a data directory.
type Holder struct {
	Pid int // 0 if the process is in another PID namespace
	UID int
}

// PidFilePath returns the pid file of the server that serves dataDir.
func PidFilePath(dataDir string) string { return filepath.Join(dataDir, pidFileName) }

// PidFile is a locked pid file. The process that serves a data directory holds it. If the directory is deleted, moved or
// unmounted, the process stays its holder.
type PidFile struct {
	dataDir   string
	myID      []byte // the content of the file myid; nil if there is none
	sockets   []io.Closer
	recreated chan struct{}
	released  chan struct{}

	mu   sync.Mutex
	file *os.File // nil after Release
}

// LockDataDir locks the pid file of dataDir, which must exist, and writes this process's pid into it. It returns
// ErrAlreadyRunning if another process holds the directory. The process must not open the file again: closing any of its
// descriptors releases a POSIX lock.
func LockDataDir(dataDir string) (*PidFile, error) {
	f, err := lockPidFile(dataDir)
	if err != nil {
		return nil, err
	}
	p := &PidFile{dataDir: dataDir, file: f, recreated: make(chan struct{}, 1), released: make(chan struct{})}
	if other, _ := FindHolder(dataDir); other != nil { // a process that does not answer may hold another directory
		return nil, errors.Join(&AlreadyRunningError{dataDir, other.Pid}, p.Release())
	}
	p.myID, _ = properties.ReadFilePrefix(p.myIDPath(), maxMyIDBytes) // only a static ensemble needs the file, and has read it
	p.sockets = listenAsHolder(dataDir)
	go p.watch()
	return p, nil
}

func lockPidFile(dataDir string) (*os.File, error) {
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
			return f, nil
		}
		// The previous lock holder removed the pid file after this process had opened it, so close it and try again.
		if err := f.Close(); err != nil {
			return nil, fmt.Errorf("pid file: %w", err)
		}
	}
}

// lockOffset is where the locked range of the pid file begins. On SMB, nobody else could read a locked pid.
const lockOffset = 1 << 30

func lock(f *os.File, dataDir string) error {
	err := unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK, Start: lockOffset})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		pid, _, _ := pidFileHolder(dataDir)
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

const (
	// watchInterval is how often the holder checks that its pid file exists.
	watchInterval = time.Second
	maxMyIDBytes  = 256
)

func (p *PidFile) myIDPath() string { return filepath.Join(p.dataDir, "myid") }

// watch recreates a lost pid file once the directory has data again. It waits for a second check, so that it does not
// make a recursive removal fail.
func (p *PidFile) watch() {
	for wasMissing := false; ; {
		select {
		case <-p.released:
			return
		case <-time.After(coalesce.Round(watchInterval)):
		}
		_, pidErr := os.Stat(PidFilePath(p.dataDir))
		isMissing := errors.Is(pidErr, fs.ErrNotExist) && HasDatabases(config.Config{DataDir: p.dataDir}.StateDir())
		if isMissing && wasMissing && p.recreate() == nil { // a failure is retried
			select {
			case p.recreated <- struct{}{}:
			default:
			}
		}
		wasMissing = isMissing
	}
}

// recreate writes the pid file again and, before it, a myid that was lost with it, without which the server would not restart.
func (p *PidFile) recreate() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file == nil {
		return fs.ErrClosed
	}
	if _, err := os.Lstat(p.myIDPath()); len(p.myID) > 0 && errors.Is(err, fs.ErrNotExist) {
		if err := durable.Replace(p.myIDPath(), 0o644, durable.Content(p.myID)); err != nil {
			return err
		}
	}
	f, err := lockPidFile(p.dataDir)
	if err != nil {
		return err
	}
	old := p.file
	p.file = f
	return old.Close()
}

// Recreated returns a channel that receives a value when a lost pid file has been written again.
func (p *PidFile) Recreated() <-chan struct{} { return p.recreated }

// Release removes the pid file and releases the lock.
func (p *PidFile) Release() (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file == nil {
		return fmt.Errorf("pid file: %w", fs.ErrClosed)
	}
	close(p.released)
	for _, socket := range p.sockets {
		err = errors.Join(err, socket.Close())
	}
	if isFileAtPath(p.file, p.file.Name()) {
		err = errors.Join(err, os.Remove(p.file.Name()))
	}
	err = errors.Join(err, p.file.Close())
	p.file = nil
	if err != nil {
		return fmt.Errorf("pid file: %w", err)
	}
	return nil
}

// LockHolder reports whether another process holds dataDir, and its pid. The pid is 0 for a process in another PID
// namespace. On Linux, it also finds a process whose files are gone.
func LockHolder(dataDir string) (pid int, running bool, err error) {
	pid, running, err = pidFileHolder(dataDir)
	if running || err != nil {
		return pid, running, err
	}
	holder, err := FindHolder(dataDir)
	if holder == nil {
		return 0, false, err
	}
	return holder.Pid, true, nil
}

func pidFileHolder(dataDir string) (pid int, running bool, err error) {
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
	if int(lk.Pid) == os.Getpid() { // SMB names the caller if the holder is on another machine
		lk.Pid = 0
	}
	return max(int(lk.Pid), 0), lk.Type != unix.F_UNLCK, nil
}
