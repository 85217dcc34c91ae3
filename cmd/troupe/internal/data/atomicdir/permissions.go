package atomicdir

import (
	"errors"
	"io/fs"
	"os"
	"path"
)

// wantedMode returns the mode that Options.Mode asks for, or 0.
func (d *Dir) wantedMode(isDir bool) fs.FileMode {
	mode := d.opts.Mode
	if !isDir || mode == 0 {
		return mode
	}
	readers := mode & 0o044
	return 0o700 | readers | readers>>2
}

// creationMode returns the mode with which a file or a directory is created. One that gets its permissions afterwards is
// private until then.
func (d *Dir) creationMode(isDir, isReplacement bool) fs.FileMode {
	mode := fs.FileMode(0o666)
	if isDir {
		mode = 0o777
	}
	if isReplacement || d.opts.IsPrivate || d.opts.Mode != 0 {
		mode &= 0o700
	}
	return mode
}

// enforceMode applies Options.Mode. It also keeps a directory writable, or it could never be emptied.
func (d *Dir) enforceMode(mode fs.FileMode, chmod func(fs.FileMode) error) error {
	wanted := d.wantedMode(mode.IsDir())
	switch {
	case wanted != 0:
	case mode.IsDir():
		wanted = mode.Perm() | 0o700
	default:
		return nil
	}
	if wanted == mode.Perm() {
		return nil
	}
	if mode.IsDir() {
		wanted |= mode & (fs.ModeSetgid | fs.ModeSticky)
	}
	return chmod(wanted)
}

// enforceOuterModes applies Options.Mode to the store, and to the directory itself unless a user has created it.
func (d *Dir) enforceOuterModes() error {
	if d.opts.Mode == 0 {
		return nil
	}
	names := []string{storeName}
	if _, err := d.store.Lstat(createdName); err == nil {
		names = append(names, ".")
	}
	for _, name := range names {
		info, err := d.top.Lstat(name)
		if err == nil {
			err = d.enforceMode(info.Mode(), func(mode fs.FileMode) error { return d.top.Chmod(name, mode) })
		}
		if err != nil {
			return failure("set the mode of", path.Join(d.path, name), err)
		}
	}
	return nil
}

// predecessor is what a new file or directory takes its attributes from.
type predecessor struct {
	file *os.File // in the current generation; nil if there is none
	seen stamp    // of one that was deleted
}

func (p predecessor) exists() bool { return p.file != nil || p.seen.isKnown() }

// findPredecessor returns what has the given path now. The caller closes its file.
func (d *Dir) findPredecessor(name string, isDir bool) (p predecessor, err error) {
	if seen := d.seen[name]; seen.mode.IsDir() == isDir {
		p.seen = seen
	}
	if d.current == nil || !d.current.tree.has(name) {
		return p, nil
	}
	info, err := d.store.Lstat(d.current.pathOf(name))
	switch {
	case isMissing(err):
		return p, nil
	case err != nil:
		return p, err
	case isDir && info.IsDir(), !isDir && info.Mode().IsRegular():
		p.file, err = d.store.OpenFile(d.current.pathOf(name), readFlags, 0)
	}
	if errors.Is(err, fs.ErrPermission) {
		return predecessor{seen: stampOf(info)}, nil
	}
	return p, err
}

// setAttributes gives a new file or directory, which has its content, the attributes that it is to have.
func (d *Dir) setAttributes(f *os.File, p predecessor) (err error) {
	switch {
	case p.file != nil:
		err = d.opts.CopyAttributes(f, p.file)
	case p.seen.isKnown():
		err = p.seen.restore(f)
	case d.opts.Mode == 0:
		return nil
	}
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return d.enforceMode(info.Mode(), f.Chmod)
}

// restore gives a file the owner and the mode of a stamp, if that is known. Another group gets no access.
func (s stamp) restore(f *os.File) error {
	if !s.isKnown() {
		return nil
	}
	mode := s.mode.Perm() | 0o400
	if f.Chown(-1, int(s.gid)) != nil {
		mode &^= 0o070
	}
	_ = f.Chown(int(s.uid), -1) // only root may, and the file then belongs to the user who has its content anyway
	return f.Chmod(mode)
}
