package atomicdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/data/dirtree"
	"troupe/persistence/durable"
)

// The names in the directory, and in its store.
const (
	storeName   = dirtree.PrivatePrefix
	currentLink = dirtree.CurrentLink

	lockName     = "lock"
	createdName  = "created" // records that the directory itself was created by this package
	newLinkName  = "link"    // a link that is about to be renamed into the directory
	recordSuffix = ".files"
)

var (
	// ErrForeign reports a file that this package has not written.
	ErrForeign = errors.New("was not written by a mirror")
	// ErrLocked reports that another process keeps the directory.
	ErrLocked = errors.New("is kept by another mirror, which is still running")
)

// Options say which permissions files get.
type Options struct {
	// Mode, if not 0, is the mode of all files. Whoever may read the files may also search the directories.
	Mode fs.FileMode
	// IsPrivate makes new files and directories accessible only to their owner, unless there is a Mode.
	IsPrivate bool
	// CopyAttributes gives a file or a directory the attributes of the one that it replaces.
	CopyAttributes func(replacement, original *os.File) error
}

// Dir is a directory whose files all change at once. It is created by the first Replace.
type Dir struct {
	path string
	opts Options

	// These are nil while there is no store.
	top, store *os.Root
	lock       *os.File

	current *generation // nil before the first commit
	retired []*generation
	noSpare bool // making a spare has failed since the last commit

	inspector
}

// Open locks a directory if it has a store, and clears up after a process that was killed. It refuses foreign files.
func Open(dir string, opts Options) (*Dir, error) {
	d := &Dir{path: filepath.Clean(dir), opts: opts, seen: map[string]stamp{}}
	const writeAndSearch = 0o3
	writable := d.path
	if _, err := os.Stat(d.path); errors.Is(err, fs.ErrNotExist) {
		writable = filepath.Dir(d.path)
	}
	if err := syscall.Access(writable+"/", writeAndSearch); err != nil {
		return nil, fmt.Errorf("cannot create files in the directory %s: %w", writable, err)
	}
	if err := d.attach(); err != nil {
		d.detach()
		return nil, err
	}
	return d, nil
}

// StorePath returns the path of a file that the caller keeps beside the generations.
func (d *Dir) StorePath(name string) string { return filepath.Join(d.path, storeName, name) }

// IsEmpty reports whether the directory has had no tree yet.
func (d *Dir) IsEmpty() bool { return d.current == nil }

// Close removes all generations but the current one, and unlocks the directory.
func (d *Dir) Close() error {
	defer d.detach()
	if !d.isAttached() {
		return nil
	}
	return d.removeRetired(func(*generation) bool { return true })
}

func (d *Dir) detach() {
	if d.lock != nil {
		_ = d.lock.Close() // nothing was written to it
	}
	for _, root := range []*os.Root{d.top, d.store} {
		if root != nil {
			_ = root.Close() // nor to these
		}
	}
	*d = Dir{path: d.path, opts: d.opts, seen: d.seen, topStamp: d.topStamp}
}

// isAttached reports whether the store that was locked is still at the path.
func (d *Dir) isAttached() bool {
	if d.lock == nil {
		return false
	}
	held, heldErr := d.lock.Stat()
	found, err := os.Stat(d.StorePath(lockName))
	return heldErr == nil && err == nil && os.SameFile(held, found)
}

// attach opens the store, if there is one, and checks the directory for foreign files.
func (d *Dir) attach() (err error) {
	d.detach()
	d.top, err = os.OpenRoot(d.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info, err := d.top.Lstat(storeName); err == nil && info.IsDir() {
		if err = d.lockStore(); err == nil {
			err = d.loadGenerations()
		}
		if err != nil {
			d.detach()
			return err
		}
	}
	d.topStamp.isSettled = false
	if err := d.inspectTop(); err != nil {
		return err
	}
	return d.inspectDirs(d.current)
}

func (d *Dir) lockStore() (err error) {
	d.store, err = d.top.OpenRoot(storeName)
	if err != nil {
		return failure("open", d.StorePath(""), err)
	}
	lock, err := d.store.OpenFile(lockName, os.O_RDWR|os.O_CREATE, 0o600) // NFS locks only files that are open for writing
	if err != nil {
		return failure("open", d.StorePath(lockName), err)
	}
	err = flock(lock)
	switch {
	case durable.IsLockConflict(err):
		return errors.Join(fmt.Errorf("%s %w", d.path, ErrLocked), lock.Close())
	case err != nil:
		return errors.Join(failure("lock", d.StorePath(lockName), err), lock.Close())
	}
	d.lock = lock
	return nil
}

// flock waits a moment for a lock. If a process was killed while it was starting a command, its child has the lock until the exec.
func flock(f *os.File) error {
	for deadline := time.Now().Add(time.Second); ; time.Sleep(10 * time.Millisecond) {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if !durable.IsLockConflict(err) || time.Now().After(deadline) {
			return err
		}
	}
}

// loadGenerations reads the records. All generations but the current one are due for removal.
func (d *Dir) loadGenerations() error {
	entries, err := os.ReadDir(d.StorePath(""))
	if err != nil {
		return err
	}
	for _, e := range entries {
		name, isRecord := strings.CutSuffix(e.Name(), recordSuffix)
		if !isRecord {
			continue
		}
		g := newGeneration(name)
		record, err := d.store.ReadFile(e.Name())
		if err == nil {
			g.tree, err = decodeRecord(record)
		}
		if err != nil {
			return fmt.Errorf("%w; delete %s to start again", failure("read", d.StorePath(e.Name()), err), d.path)
		}
		if d.linkTarget(currentLink) == path.Join(storeName, name) {
			g.lacksData = true
			d.current = g
		} else {
			d.retired = append(d.retired, g)
		}
	}
	return nil
}

// create makes the directory and its store, as far as they are missing.
func (d *Dir) create() error {
	if d.lock != nil {
		return nil
	}
	err := os.Mkdir(d.path, d.creationMode(true, d.topStamp.isKnown()))
	isCreated := err == nil
	if !isCreated && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if isCreated {
		if err := errors.Join(d.initTop(), durable.SyncDir(filepath.Dir(d.path))); err != nil {
			return err
		}
	}
	if err := os.Mkdir(d.StorePath(""), d.creationMode(true, false)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := d.attach(); err != nil {
		return err
	}
	if d.lock == nil {
		return d.foreign(storeName)
	}
	if isCreated {
		if err := d.store.WriteFile(createdName, nil, 0o600); err != nil {
			return failure("write", d.StorePath(createdName), err)
		}
	}
	return d.enforceOuterModes()
}

// initTop gives a directory that was deleted its permissions back.
func (d *Dir) initTop() error {
	top, err := os.Open(d.path)
	if err != nil {
		return err
	}
	return errors.Join(d.topStamp.restore(top), top.Close())
}

// linkTarget returns "" for what is not a link.
func (d *Dir) linkTarget(name string) string {
	target, _ := d.top.Readlink(name)
	return target
}

func (d *Dir) isOwnLink(name string) bool { return d.linkTarget(name) == path.Join(currentLink, name) }

func (d *Dir) foreign(name string) error {
	return fmt.Errorf("%s %w", filepath.Join(d.path, name), ErrForeign)
}
