package dirtree

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"troupe/wire"
)

// Znode is what a file or a directory says about a znode.
type Znode struct {
	Path string // relative to the subtree's root, which is "."
	Data []byte // from Read, nil only for a directory without a DataFile
	// IsFile is set by Read for a file, and not for a directory.
	IsFile bool
	// IsEmptyDir is set by Read for a directory below the top that has nothing, or only the empty DataFile for which Git tracks it.
	IsEmptyDir bool
}

// FileError says which file cannot be mapped, and why.
type FileError struct {
	Path string // relative to the top directory
	Err  error
}

func (e *FileError) Error() string { return fmt.Sprintf("%q: %v", e.Path, e.Err) }
func (e *FileError) Unwrap() error { return e.Err }

func fileError(name string, err error) error {
	if withPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = withPath.Err
	}
	return &FileError{Path: name, Err: err}
}

type reader struct {
	top          *os.Root // its name is absolute, and has no links
	maxFileBytes int64
	visit        func(Znode) error
	ancestors    []string // the directories that are being read, relative to top and without links
}

// Read visits the znodes of a directory depth first, with children sorted by name. It refuses a file of more than maxFileBytes.
func Read(dir string, maxFileBytes int64, visit func(Znode) error) error {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	top, err := openAbsolute(dir)
	if err != nil {
		return err
	}
	defer top.Close()
	r := &reader{top: top, maxFileBytes: maxFileBytes, visit: visit}
	return r.readDir(".", ".")
}

// openAbsolute opens a directory by a name without links, given a path that has none apart from the working directory's.
func openAbsolute(dir string) (*os.Root, error) {
	if !filepath.IsAbs(dir) {
		working, err := os.Getwd()
		if err == nil {
			working, err = filepath.EvalSymlinks(working)
		}
		if err != nil {
			return nil, err
		}
		dir = filepath.Join(working, dir)
	}
	return os.OpenRoot(dir)
}

// readDir reads the directory that a user sees as shown, and that is at resolved once links are followed.
func (r *reader) readDir(shown, resolved string) error {
	if slices.Contains(r.ancestors, resolved) {
		return fileError(shown, errors.New("links lead back to a directory above it, in a loop"))
	}
	r.ancestors = append(r.ancestors, resolved)
	defer func() { r.ancestors = r.ancestors[:len(r.ancestors)-1] }()
	dir, err := r.top.OpenRoot(resolved)
	if err != nil {
		return fileError(shown, err)
	}
	defer dir.Close()
	current := linkTarget(dir, CurrentLink)
	entries, err := list(dir, current != "")
	if err != nil {
		return fileError(shown, err)
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == unfinishedFile }) {
		return fileError(path.Join(shown, unfinishedFile), errUnfinished)
	}
	self := Znode{Path: shown}
	if i := slices.IndexFunc(entries, func(e fs.DirEntry) bool { return e.Name() == DataFile }); i >= 0 {
		if self.Data, err = r.readDataFile(dir, resolved, entries[i]); err != nil {
			return fileError(path.Join(shown, DataFile), err)
		}
		entries = slices.Delete(entries, i, i+1)
	}
	self.IsEmptyDir = shown != "." && len(entries) == 0 && len(self.Data) == 0
	if err := r.visit(self); err != nil {
		return err
	}
	for _, e := range entries {
		if err := r.readChild(dir, path.Join(shown, e.Name()), resolved, e); err != nil {
			return err
		}
	}
	if linkTarget(dir, CurrentLink) != current {
		return fileError(shown, errors.New("its files were replaced while they were being read: try again"))
	}
	return nil
}

// linkTarget returns "" for what is not a link.
func linkTarget(dir *os.Root, name string) string {
	target, _ := dir.Readlink(name)
	return target
}

// list returns the sorted entries of a directory, without those that are not the user's files.
func list(dir *os.Root, hasCurrentLink bool) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(dir.FS(), ".")
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		name := e.Name()
		if hasCurrentLink && strings.HasPrefix(name, "..") {
			return linkTarget(dir, name) != path.Join(CurrentLink, name)
		}
		return name == ".git"
	}), err
}

func (r *reader) readChild(dir *os.Root, shown, resolvedDir string, e fs.DirEntry) error {
	if !wire.ValidKeeperPath("/" + e.Name()) {
		return fileError(shown, errors.New("a znode's name must be UTF-8, without control characters"))
	}
	if err := CheckName(e.Name()); err != nil {
		return fileError(shown, err)
	}
	f, err := r.follow(dir, resolvedDir, e)
	if err != nil {
		return fileError(shown, err)
	}
	if f.kind.IsDir() {
		return r.readDir(shown, f.resolved)
	}
	data, err := r.readFile(f)
	if err != nil {
		return fileError(shown, err)
	}
	return r.visit(Znode{Path: shown, Data: data, IsFile: true})
}

func (r *reader) readDataFile(dir *os.Root, resolvedDir string, e fs.DirEntry) ([]byte, error) {
	f, err := r.follow(dir, resolvedDir, e)
	if err != nil {
		return nil, err
	}
	return r.readFile(f)
}

// file is a directory entry, or what it links to.
type file struct {
	dir      *os.Root
	name     string // in dir
	resolved string // relative to the top directory
	kind     fs.FileMode
}

func (r *reader) follow(dir *os.Root, resolvedDir string, e fs.DirEntry) (file, error) {
	resolved := path.Join(resolvedDir, e.Name())
	if e.Type() != fs.ModeSymlink {
		return file{dir: dir, name: e.Name(), resolved: resolved, kind: e.Type()}, nil
	}
	target, err := filepath.EvalSymlinks(filepath.Join(r.top.Name(), resolved))
	if err != nil {
		return file{}, fmt.Errorf("it is a broken link, to %q", linkTarget(dir, e.Name()))
	}
	resolved, err = filepath.Rel(r.top.Name(), target)
	switch {
	case err != nil || !filepath.IsLocal(resolved):
		return file{}, fmt.Errorf("it is a link to %q, which is outside the directory", target)
	case slices.ContainsFunc(strings.Split(resolved, string(filepath.Separator)), IsGit):
		return file{}, errors.New("it is a link into .git, which is never read")
	}
	info, err := r.top.Lstat(resolved)
	if err != nil {
		return file{}, err
	}
	return file{dir: r.top, name: resolved, resolved: resolved, kind: info.Mode().Type()}, nil
}

var errNotRegular = errors.New("it is not a regular file")

func (r *reader) readFile(from file) ([]byte, error) {
	if !from.kind.IsRegular() {
		return nil, errNotRegular
	}
	f, err := from.dir.OpenFile(from.name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // it may have become a pipe
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errNotRegular
	case info.Size() > r.maxFileBytes:
		return nil, fmt.Errorf("its %d bytes are too many for a znode", info.Size())
	}
	data := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	n, err := data.ReadFrom(io.LimitReader(f, r.maxFileBytes+1))
	if n > r.maxFileBytes {
		return nil, errors.New("it has too many bytes for a znode")
	}
	return data.Bytes(), err
}
