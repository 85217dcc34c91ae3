package dirtree

import (
	"bytes"
	"errors"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path"
	"slices"
)

const (
	// unfinishedFile is in the top directory while Write changes it. A pruning import of a part would delete the rest.
	unfinishedFile = PrivatePrefix + "-export-unfinished"
	// newFile is renamed over a file that is replaced.
	newFile = PrivatePrefix + "-export-new"
)

var errUnfinished = errors.New("an export into this directory has not finished: run it again")

// Write makes a directory have the files of znodes, and creates it if it is missing. The znodes are depth first from the root,
// with names that CheckName accepts, and are iterated twice. Only their owner can read the files that it creates or replaces.
//
// It deletes nothing, and calls leftOver for each file or directory that no znode maps to. It writes nothing if a link, or
// anything else that it would have to delete, is in the way.
func Write(dir string, znodes iter.Seq2[Znode, error], leftOver func(path string)) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	top, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer top.Close()
	check := writer{top: top, onlyChecks: true, leftOver: leftOver}
	if err := check.writeAll(znodes); err != nil {
		return err
	}
	if err := create(top, unfinishedFile, nil, 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return fileError(".", err)
	}
	write := writer{top: top, leftOver: func(string) {}}
	if err := write.writeAll(znodes); err != nil {
		return err
	}
	return top.Remove(unfinishedFile)
}

type writer struct {
	top        *os.Root
	onlyChecks bool
	leftOver   func(path string)
	open       []*openDir // the current znode's ancestors
}

type openDir struct {
	path      string
	root      *os.Root               // nil if the directory is missing, and the writer only checks
	unclaimed map[string]fs.FileMode // the entries that it had, and that no znode has been mapped to yet
}

// claim returns the type of the entry that has exactly this name.
func (d *openDir) claim(name string) (kind fs.FileMode, exists bool) {
	kind, exists = d.unclaimed[name]
	delete(d.unclaimed, name)
	return kind, exists
}

func (w *writer) writeAll(znodes iter.Seq2[Znode, error]) error {
	defer func() {
		for _, d := range w.open {
			d.close()
		}
	}()
	var previous Znode
	for z, err := range znodes {
		if err == nil && previous.Path != "" {
			err = w.write(previous, path.Dir(z.Path) == previous.Path)
		}
		if err != nil {
			return err
		}
		previous = z
	}
	if err := w.write(previous, false); err != nil {
		return err
	}
	w.leaveUpTo("")
	return nil
}

func (d *openDir) close() {
	if d.root != nil {
		d.root.Close()
	}
}

// leaveUpTo closes the directories below one, or for "" all.
func (w *writer) leaveUpTo(dir string) {
	for len(w.open) > 0 && w.open[len(w.open)-1].path != dir {
		done := w.open[len(w.open)-1]
		w.open = w.open[:len(w.open)-1]
		done.close()
		for _, name := range slices.Sorted(maps.Keys(done.unclaimed)) {
			if !IsGit(name) && name != unfinishedFile {
				w.leftOver(path.Join(done.path, name))
			}
		}
	}
}

func (w *writer) write(z Znode, hasChildren bool) error {
	if z.Path == "." {
		return w.enter(w.top, z, ".")
	}
	w.leaveUpTo(path.Dir(z.Path))
	up, name := w.open[len(w.open)-1], path.Base(z.Path)
	kind, exists := up.unclaimed[name]
	isFile := Locate(z.Path, z.Data, hasChildren).Dir == ""
	if exists { // a znode without children can be either, which spares what is there
		isFile = !hasChildren && !kind.IsDir()
	}
	if isFile {
		return w.writeFile(up, name, z.Data)
	}
	up.claim(name)
	switch {
	case exists && !kind.IsDir():
		return fileError(z.Path, inTheWay(kind, "a directory"))
	case exists:
	case w.onlyChecks:
		return w.enter(nil, z, name)
	default:
		if err := up.root.Mkdir(name, 0o700); err != nil {
			return fileError(z.Path, explainExisting(err))
		}
	}
	return w.enter(up.root, z, name)
}

// enter opens a znode's directory, whose parent is nil if that directory is missing, and writes the znode's data.
func (w *writer) enter(parent *os.Root, z Znode, name string) (err error) {
	d := &openDir{path: z.Path}
	w.open = append(w.open, d)
	if parent == nil {
		return nil
	}
	if d.root, err = parent.OpenRoot(name); err != nil {
		return fileError(z.Path, err)
	}
	entries, err := fs.ReadDir(d.root.FS(), ".")
	if err != nil {
		return fileError(z.Path, err)
	}
	d.unclaimed = make(map[string]fs.FileMode, len(entries))
	for _, e := range entries {
		d.unclaimed[e.Name()] = e.Type()
	}
	if _, isLeft := d.claim(newFile); isLeft && !w.onlyChecks { // by an interrupted export
		if err := d.root.Remove(newFile); err != nil {
			return fileError(path.Join(z.Path, newFile), err)
		}
	}
	if _, hadData := d.unclaimed[DataFile]; hadData || len(z.Data) > 0 {
		return w.writeFile(d, DataFile, z.Data)
	}
	return nil
}

func (w *writer) writeFile(d *openDir, name string, data []byte) (err error) {
	switch kind, exists := d.claim(name); {
	case exists && !kind.IsRegular():
		err = inTheWay(kind, "a file")
	case w.onlyChecks:
	case exists:
		err = replace(d.root, name, data)
	default:
		err = explainExisting(create(d.root, name, data, 0o600))
	}
	if err != nil {
		return fileError(path.Join(d.path, name), err)
	}
	return nil
}

func inTheWay(kind fs.FileMode, needed string) error {
	what := "a special file"
	switch {
	case kind.IsRegular():
		what = "a file"
	case kind.IsDir():
		what = "a directory"
	case kind == fs.ModeSymlink:
		what = "a link"
	}
	return errors.New("it is " + what + ", but its znode needs " + needed + ": remove it, since an export deletes nothing")
}

// explainExisting explains the error of creating a name that its directory did not list.
func explainExisting(err error) error {
	if errors.Is(err, fs.ErrExist) {
		return errors.New("the file system takes its name for that of another file, which may differ only in case")
	}
	return err
}

func create(dir *os.Root, name string, data []byte, mode fs.FileMode) error {
	f, err := dir.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, dir.Remove(name))
	}
	return nil
}

// replace changes a file's content atomically, and not that of its hard links. The file stays executable, which Git tracks.
func replace(dir *os.Root, name string, data []byte) error {
	info, err := dir.Lstat(name)
	if err != nil {
		return err
	}
	if info.Size() == int64(len(data)) {
		if old, err := dir.ReadFile(name); err == nil && bytes.Equal(old, data) {
			return nil
		}
	}
	if err := create(dir, newFile, data, 0o600|info.Mode()&0o100); err != nil {
		return err
	}
	return dir.Rename(newFile, name)
}
