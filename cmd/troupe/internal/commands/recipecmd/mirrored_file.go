package recipecmd

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"troupe/persistence/durable"
)

// mirroredFile is the file of the mirror command.
type mirroredFile struct {
	path      string
	commands  *mirrorCommands
	notef     func(format string, args ...any)
	mode      fs.FileMode // 0 to keep that of an existing file
	isPrivate bool        // without a mode, a new file is readable only by its owner

	// latest is the file that was last seen at the path, or nil. It stays open, so that its attributes can be read after
	// it was deleted.
	latest     *os.File
	drift      drift
	notedWrite string // the last note on how the file is written
}

// The modes of access(2).
const (
	maySearch = 0o1
	mayWrite  = 0o2
)

// descriptorDirectory matches the directories whose entries stand for a process's open files.
var descriptorDirectory = regexp.MustCompile(`^(/dev|/proc/\d+(/task/\d+)?)/fd$`)

// isDescriptor reports whether a path names an open file, as /dev/fd/1 does.
func isDescriptor(path string) bool {
	dir, err := filepath.Abs(filepath.Dir(path))
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	return err == nil && descriptorDirectory.MatchString(dir)
}

// target returns the file to replace. A symbolic link is followed, even to a file that does not exist yet, but not beyond
// a descriptor: /dev/stdout may lead to somebody's log file.
func (f *mirroredFile) target() string {
	path := f.path
	for range 40 { // the kernel's limit; the caller's next operation reports a loop
		link, err := os.Readlink(path)
		if err != nil || isDescriptor(path) {
			break
		}
		if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil && !filepath.IsAbs(link) {
			link = filepath.Join(dir, link)
		}
		path = link
	}
	return path
}

// checkLocation reports what would make every write fail.
func (f *mirroredFile) checkLocation() error {
	info, err := os.Stat(f.path)
	irregular := err == nil && !info.Mode().IsRegular()
	target := f.target()
	if irregular || f.path == "" || isDescriptor(target) {
		return fmt.Errorf("%q is not a regular file; to print a value, use 'troupe cli cat PATH'", f.path)
	}
	dir := filepath.Dir(target)
	if err := syscall.Access(dir, mayWrite|maySearch); err != nil {
		return f.explainBindMount(fmt.Errorf("cannot create files in the directory %s: %w", dir, err))
	}
	return nil
}

// openAtStart is like open, and also refuses a file that can be neither replaced nor overwritten.
func (f *mirroredFile) openAtStart() error {
	if err := syscall.Access(f.path, mayWrite); err != nil && isBindMounted(f.path) {
		return f.explainBindMount(fmt.Errorf("cannot write %s: %w", f.path, err))
	}
	_, err := f.open()
	return err
}

func (f *mirroredFile) explainBindMount(err error) error {
	if !isBindMounted(f.path) {
		return err
	}
	return fmt.Errorf("%w; %s is bind-mounted: mount a writable directory that contains the file instead", err, f.path)
}

func (f *mirroredFile) reloadMarker() string {
	dir, name := filepath.Split(f.target())
	return filepath.Join(dir, "."+name+".reload-pending")
}

// hold follows the file's attributes. The next write reports a failure.
func (f *mirroredFile) hold() { _, _ = f.open() }

// tidy has nothing to do, because each write removes its temporary file.
func (f *mirroredFile) tidy(context.Context) error { return nil }

// hasContent reports whether the file exists, and is not empty.
func (f *mirroredFile) hasContent() bool {
	info, err := os.Stat(f.path)
	return err == nil && info.Size() > 0
}

// open reports whether the file exists, and makes it the latest file if it does.
func (f *mirroredFile) open() (exists bool, err error) {
	if err := f.checkLocation(); err != nil {
		return false, err
	}
	file, err := os.OpenFile(f.target(), os.O_RDONLY|syscall.O_NONBLOCK, 0) // it may have become a FIFO since the check
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	f.close()
	f.latest = file
	return true, nil
}

func (f *mirroredFile) close() {
	if f.latest != nil {
		_ = f.latest.Close() // it was only read
	}
}

// write gives the file a content, unless it has that content already, or the check command rejects it.
func (f *mirroredFile) write(ctx context.Context, update fileUpdate) error {
	content := update.content
	before := permissionsOf(f.latest)
	exists, err := f.open()
	var current []byte
	if exists {
		current, err = io.ReadAll(f.latest)
	}
	if err != nil {
		return err
	}
	if f.mode != 0 && f.latest != nil {
		if err := f.enforceMode(); err != nil {
			return err
		}
	}
	if after := permissionsOf(f.latest); before != "" && after != before && f.mode == 0 {
		f.notef("another program has replaced %s, which now keeps %s instead of %s", f.path, after, before)
	}
	f.drift.observe(exists, current, time.Now())
	switch {
	case exists && bytes.Equal(current, content):
		f.commands.rejected = rejection{}
		f.drift.setCurrent(content, time.Now())
		return nil
	case f.commands.rejected.concerns(content) && f.commands.rejected.isPausing():
		return f.commands.rejected.err
	case f.drift.delays(content, time.Now()):
		return fmt.Errorf("%w, perhaps the reload command or a second mirror, so %s is left as it is for %v", errContested, f.path, f.drift.pause)
	}
	wasDeleted := !exists && f.latest != nil
	if err := f.replace(ctx, content, wasDeleted); err != nil {
		return err
	}
	switch {
	case f.latest == nil && f.isPrivate && f.mode == 0:
		f.notef("%s is created with mode 0600, because this command has credentials; pass --mode to let other users read it", f.path)
	case wasDeleted:
		f.notef("%s was deleted, and is restored", f.path)
	case f.drift.detected:
		f.notef("%s was changed by another program, and that change is undone; change the znode instead", f.path)
	}
	f.drift.setCurrent(content, time.Now())
	f.commands.failedReload = commandFailure{}
	_, err = f.open()
	return err
}

// replace writes a content to a temporary file, checks it, and commits it.
func (f *mirroredFile) replace(ctx context.Context, content []byte, wasDeleted bool) (err error) {
	mode := fs.FileMode(0o666)
	if f.latest != nil || f.isPrivate || f.mode != 0 {
		mode = 0o600 // a replacement then gets the previous file's attributes
	}
	target := f.target()
	candidate, err := os.OpenFile(f.candidatePath(target), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", f.path, err)
	}
	defer func() {
		if removeErr := os.Remove(candidate.Name()); !errors.Is(removeErr, fs.ErrNotExist) {
			err = errors.Join(err, removeErr)
		}
	}()
	var lost losses
	_, err = candidate.Write(content)
	switch {
	case err != nil:
	case f.latest != nil:
		lost, err = copyAttributes(candidate, f.latest)
	case f.mode != 0:
		err = candidate.Chmod(f.mode)
	}
	// A file that is open for writing cannot be executed, so it is closed before the check.
	if err := errors.Join(err, candidate.Sync(), candidate.Close()); err != nil {
		return fmt.Errorf("cannot write %s: %w", f.path, err)
	}
	if err := f.commands.runCheck(ctx, candidate.Name(), content); err != nil {
		return err
	}
	inPlace := false
	if wasDeleted {
		if len(lost.what) > 0 {
			f.notef("%s comes back without %v, which this user cannot set", f.path, lost)
		}
	} else if inPlace, err = f.needsOverwrite(target, lost); err != nil {
		return err
	}
	return f.commit(candidate.Name(), target, content, inPlace)
}

// candidatePath returns the path of the temporary file. For a check command, which may choose a parser by the suffix, it
// ends with the file's name. Otherwise it does not, so that no pattern such as *.conf matches it.
func (f *mirroredFile) candidatePath(target string) string {
	const maxSuffix = 200 // bytes, within the usual limit of 255 for a name
	name := candidatePrefix()
	if f.commands.check != "" {
		suffix := filepath.Base(f.path)
		if filepath.Ext(suffix) == "" {
			suffix = filepath.Base(target)
		}
		name += "-" + strings.ToValidUTF8(suffix[max(len(suffix)-maxSuffix, 0):], "")
	}
	return filepath.Join(filepath.Dir(target), name)
}

// candidatePrefix is the same for all writes of a process, so that a repeated error has the same text, and is printed once.
var candidatePrefix = sync.OnceValue(func() string { return ".troupe-" + rand.Text()[:12] })

// needsOverwrite reports whether the file is to be overwritten in place, because a replacement, which is atomic, would change
// more than its content.
func (f *mirroredFile) needsOverwrite(target string, lost losses) (bool, error) {
	if isBindMounted(target) {
		lost.add("its bind mount", true)
	}
	switch {
	case len(lost.what) == 0:
	case syscall.Access(target, mayWrite) == nil:
		f.noteOnce(fmt.Sprintf("%s is overwritten in place, which is not atomic, because replacing it would lose %v", f.path, lost))
		return true, nil
	case lost.affectsUsers:
		return false, fmt.Errorf("%s is not writable, and replacing it would lose %v: run this command as a user who may write it", f.path, lost)
	default:
		f.noteOnce(fmt.Sprintf("%s is not writable, so it is replaced, and loses %v", f.path, lost))
	}
	return false, nil
}

// commit gives the target the checked content of a candidate.
func (f *mirroredFile) commit(candidate, target string, content []byte, inPlace bool) error {
	if err := f.commands.announceChange(f.reloadMarker()); err != nil {
		return err
	}
	var err error
	if inPlace {
		err = overwrite(target, content)
	} else if err = os.Rename(candidate, target); err == nil {
		err = durable.SyncDir(filepath.Dir(target))
	}
	if err != nil {
		f.drift.known = false // this write may have changed the file
	}
	return err
}

func (f *mirroredFile) noteOnce(note string) {
	if note != f.notedWrite {
		f.notedWrite = note
		f.notef("%s", note)
	}
}

// overwrite writes a file in place. A reader never finds it empty on the way, and it grows first, so that a full disk leaves
// the old content.
func overwrite(path string, content []byte) (err error) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	overlap := min(info.Size(), int64(len(content)))
	if _, err := file.WriteAt(content[overlap:], overlap); err != nil {
		return errors.Join(err, file.Truncate(info.Size()))
	}
	if _, err := file.WriteAt(content[:overlap], 0); err != nil {
		return err
	}
	return errors.Join(file.Truncate(int64(len(content))), file.Sync())
}
