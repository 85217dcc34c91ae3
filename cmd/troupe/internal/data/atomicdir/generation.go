package atomicdir

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// maxSingleSyncs is the number of files and directories above which syncing their whole file system is quicker.
const maxSingleSyncs = 200

// generation is a directory in the store, with the files of one state.
type generation struct {
	name       string
	tree       *Tree            // what its record lists, and what it was written with
	lacksData  bool             // the tree comes from the record
	dirs       map[string]stamp // its directories, as they were written or last inspected
	altered    map[string]bool  // the paths that another program has changed
	children   map[string][]string
	isReusable bool // it has exactly its tree
	retiredAt  time.Time
}

func newGeneration(name string) *generation {
	return &generation{name: name, tree: new(Tree), dirs: map[string]stamp{}, altered: map[string]bool{}}
}

func newName() string { return strings.ToLower(rand.Text()[:8]) }

// pathOf returns the path of an entry relative to the store.
func (g *generation) pathOf(name string) string { return path.Join(g.name, name) }

// childrenOf returns the paths in a directory. The index is built only once a directory has been touched.
func (g *generation) childrenOf(dir string) []string {
	if g.children == nil {
		g.children = map[string][]string{}
		for name := range g.tree.Entries {
			if parent := path.Dir(name); name != "." {
				g.children[parent] = append(g.children[parent], name)
			}
		}
	}
	return g.children[dir]
}

// assume gives the recorded files the data that they have in another tree, so that an inspection finds those that differ.
func (g *generation) assume(other *Tree) {
	for name, e := range g.tree.Entries {
		if !e.IsDir {
			g.tree.Entries[name] = Entry{Data: other.Entries[name].Data}
		}
	}
	g.lacksData = false
}

// update gives a generation that is not current a tree, and makes it durable. After a failure, it can only be removed.
func (d *Dir) update(ctx context.Context, g *generation, want *Tree) error {
	g.isReusable = false
	if g.tree.has(".") {
		if err := d.rename(g); err != nil {
			return failure("rename a directory in", d.StorePath(""), err)
		}
	}
	obsolete := slices.Sorted(g.tree.without(want))
	missing := slices.Sorted(want.without(g.tree))
	for _, name := range slices.Backward(obsolete) {
		if err := d.removeEntry(g, name); err != nil {
			return err
		}
		delete(g.dirs, name)
	}
	isSameKind := func(a, b string) bool { return a == b && g.tree.Entries[a].IsDir == want.Entries[a].IsDir }
	if !slices.EqualFunc(obsolete, missing, isSameKind) {
		if err := d.writeRecord(g.name, want); err != nil {
			return err
		}
	}
	g.tree = want
	g.children = nil
	b := builder{Dir: d, g: g, touched: map[string]bool{}}
	defer b.leaveParent()
	for _, name := range obsolete {
		if want.Entries[path.Dir(name)].IsDir {
			b.touched[path.Dir(name)] = true
		}
	}
	if i := slices.Index(missing, "."); i > 0 { // a name such as "-x" sorts before it
		missing = slices.Insert(slices.Delete(missing, i, i+1), 0, ".")
	}
	for _, name := range missing {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := b.add(name); err != nil {
			return failure("write", filepath.Join(d.path, name), err)
		}
	}
	if err := b.finish(); err != nil {
		return failure("sync", d.path, err)
	}
	g.isReusable = true
	return nil
}

// rename gives a generation a new name. At each step, the directory has a record.
func (d *Dir) rename(g *generation) error {
	name := newName()
	if err := d.store.Link(g.name+recordSuffix, name+recordSuffix); err != nil {
		return err
	}
	if err := d.store.Rename(g.name, name); err != nil {
		return errors.Join(err, d.store.Remove(name+recordSuffix))
	}
	previous := g.name
	g.name = name
	return d.store.Remove(previous + recordSuffix)
}

func (d *Dir) writeRecord(generation string, t *Tree) error {
	const temporary = "record" // one name, so that a killed process leaves only one
	err := d.store.WriteFile(temporary, encodeRecord(t), 0o600)
	if err == nil {
		err = d.sync(temporary)
	}
	if err == nil {
		err = d.store.Rename(temporary, generation+recordSuffix)
	}
	if err != nil {
		_ = d.store.Remove(temporary) // it may not exist, and the next record replaces it
		return failure("write to", d.StorePath(""), err)
	}
	return failure("sync", d.StorePath(""), d.sync("."))
}

// sync makes a file or a directory of the store durable.
func (d *Dir) sync(name string) error {
	f, err := d.store.Open(name)
	if err != nil {
		return err
	}
	if err = f.Sync(); errors.Is(err, syscall.EINVAL) { // as in durable.SyncDir
		err = nil
	}
	return errors.Join(err, f.Close())
}

// builder adds entries to a generation.
type builder struct {
	*Dir
	g       *generation
	written []string        // the new files
	touched map[string]bool // the directories that are new, or have other entries

	parent     *os.Root // the directory of the last file, since the next one is probably there too
	parentName string
}

// add creates exclusively, so that two names that a file system takes for one are an error.
func (b *builder) add(name string) (err error) {
	e := b.g.tree.Entries[name]
	b.touched[path.Dir(name)] = true
	if current := b.current; current != nil && !e.IsDir && !current.altered[name] {
		shown, exists := current.tree.Entries[name]
		// If there is no hard link to be had, a copy will do.
		if exists && shown.equal(e) && b.store.Link(current.pathOf(name), b.g.pathOf(name)) == nil {
			return nil
		}
	}
	p, err := b.findPredecessor(name, e.IsDir)
	if err != nil {
		return err
	}
	if p.file != nil {
		defer p.file.Close()
	}
	f, err := b.createEntry(name, e, b.creationMode(e.IsDir, p.exists()))
	if err != nil {
		return err
	}
	if !e.IsDir {
		_, err = f.Write(e.Data)
	}
	if err == nil {
		err = b.setAttributes(f, p)
	}
	return errors.Join(err, f.Close())
}

func (b *builder) createEntry(name string, e Entry, mode fs.FileMode) (f *os.File, err error) {
	if e.IsDir {
		b.touched[name] = true
		if err := b.store.Mkdir(b.g.pathOf(name), mode); err != nil {
			return nil, err
		}
		return b.store.Open(b.g.pathOf(name))
	}
	if dir := path.Dir(name); b.parent == nil || dir != b.parentName {
		b.leaveParent()
		b.parentName = dir
		if b.parent, err = b.store.OpenRoot(b.g.pathOf(dir)); err != nil {
			return nil, err
		}
	}
	b.written = append(b.written, name)
	return b.parent.OpenFile(path.Base(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
}

func (b *builder) leaveParent() {
	if b.parent != nil {
		_ = b.parent.Close() // it is only a handle
		b.parent = nil
	}
}

// finish stamps the directories, and makes everything durable.
func (b *builder) finish() error {
	b.touched["."] = true // a rename changes its stamp
	for name := range b.touched {
		info, err := b.store.Lstat(b.g.pathOf(name))
		if err != nil {
			return err
		}
		b.g.dirs[name] = stampOf(info)
	}
	if len(b.written)+len(b.touched) > maxSingleSyncs {
		return syncFileSystem(b.lock)
	}
	for _, name := range slices.AppendSeq(b.written, maps.Keys(b.touched)) {
		if err := b.sync(b.g.pathOf(name)); err != nil {
			return err
		}
	}
	return b.sync(".")
}

// removeEntry removes a recorded file, or a recorded directory that is empty.
func (d *Dir) removeEntry(g *generation, name string) error {
	if err := d.store.Remove(g.pathOf(name)); err != nil && !isMissing(err) {
		return failure("remove", d.StorePath(g.pathOf(name)), err)
	}
	return nil
}

// remove removes what a generation's record lists, and reports whether nothing else was there.
func (d *Dir) remove(g *generation) (isGone bool, err error) {
	g.isReusable = false
	// Top down first, so that nothing is removed through a link that has replaced a directory.
	var dirs []string
	for name, e := range g.tree.Entries {
		if e.IsDir {
			dirs = append(dirs, name)
		}
	}
	slices.SortFunc(dirs, func(a, b string) int { return strings.Compare(g.pathOf(a), g.pathOf(b)) })
	for _, dir := range dirs {
		if err := d.removeFiles(g, dir); err != nil {
			return false, err
		}
	}
	left := &Tree{Entries: map[string]Entry{}}
	for _, dir := range slices.Backward(dirs) {
		if err := d.removeEntry(g, dir); errors.Is(err, fs.ErrExist) { // it has litter
			left.Entries[dir] = Entry{IsDir: true}
		} else if err != nil {
			return false, err
		}
	}
	if left.has(".") {
		g.tree = left
		return false, nil
	}
	if err := d.store.Remove(g.name + recordSuffix); err != nil && !isMissing(err) {
		return false, failure("remove", d.StorePath(g.name+recordSuffix), err)
	}
	return true, nil
}

// removeFiles removes the files of one directory, unless something in it is foreign.
func (d *Dir) removeFiles(g *generation, dir string) error {
	if now, err := d.lstat(g, dir); !now.isKnown() || err != nil {
		return err
	}
	present, err := d.listOwn(g, dir)
	if err != nil {
		return err
	}
	root, err := d.store.OpenRoot(g.pathOf(dir))
	if err != nil {
		return failure("open", d.StorePath(g.pathOf(dir)), err)
	}
	defer root.Close()
	for name := range present {
		if g.tree.Entries[name].IsDir {
			continue
		}
		if err := root.Remove(path.Base(name)); err != nil && !isMissing(err) {
			return failure("remove", d.StorePath(g.pathOf(name)), err)
		}
	}
	return nil
}
