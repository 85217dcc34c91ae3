package atomicdir

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/data/dirtree"
)

const (
	// inspectBatch is how many files one Inspect looks at, which bounds the idle cost of a large tree.
	inspectBatch = 2000
	// clockTick is the coarsest resolution of file times. A second change within it may leave the same stamp.
	clockTick = time.Second
	// readFlags open a file that may have become a FIFO.
	readFlags = os.O_RDONLY | syscall.O_NONBLOCK
)

// stamp changes whenever its file does.
type stamp struct {
	inode     uint64
	size      int64
	changed   int64 // the ctime, in nanoseconds
	uid, gid  uint32
	mode      fs.FileMode
	isSettled bool // the stamp was taken more than clockTick after the last change
}

func stampOf(info fs.FileInfo) stamp {
	stat := info.Sys().(*syscall.Stat_t)
	changed := changeTime(stat)
	return stamp{inode: stat.Ino, size: info.Size(), changed: changed, uid: stat.Uid, gid: stat.Gid, mode: info.Mode(),
		isSettled: time.Since(time.Unix(0, changed)).Abs() > clockTick}
}

func (s stamp) isKnown() bool { return s != stamp{} }

func (s stamp) matches(later stamp) bool {
	later.isSettled = s.isSettled
	return s == later
}

// inspector is what a Dir remembers between two calls of Inspect.
type inspector struct {
	seen        map[string]stamp // by path; a file had the right content with this stamp
	topStamp    stamp
	uninspected []string // the rest of this round
	linkIsLost  bool     // currentLink does not lead to the current generation
}

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// isLitter reports whether the system leaves such a file in any directory. It is neither foreign nor removed.
func isLitter(name string) bool { return name == ".DS_Store" || strings.HasPrefix(name, ".nfs") }

// Inspect returns the path of something that another program has changed or deleted, or "". It looks at all directories,
// but only at the next inspectBatch files of those that are unchanged. The first call compares every file with want.
func (d *Dir) Inspect(want *Tree) (changed string, err error) {
	if !d.isAttached() {
		if err := d.attach(); err != nil {
			return "", err
		}
	}
	if d.lock == nil {
		return d.path, nil
	}
	if err := errors.Join(d.inspectTop(), d.enforceOuterModes()); err != nil {
		return "", err
	}
	g := d.current
	if g == nil || d.linkIsLost {
		return d.path, nil
	}
	batch := inspectBatch
	if g.lacksData {
		g.assume(want)
		for name, seen := range d.seen {
			seen.isSettled = false
			d.seen[name] = seen
		}
		batch = len(g.tree.Entries)
	}
	if len(g.dirs) <= inspectBatch {
		if err := d.inspectDirs(g); err != nil {
			return "", err
		}
	}
	if len(d.uninspected) == 0 || len(g.tree.Entries) <= batch {
		d.uninspected = slices.Collect(maps.Keys(g.tree.Entries))
	}
	next := d.uninspected[:min(batch, len(d.uninspected))]
	d.uninspected = d.uninspected[len(next):]
	for _, name := range next {
		if err := d.inspectEntry(g, name); err != nil {
			return "", err
		}
	}
	if len(g.altered) == 0 {
		return "", nil
	}
	return filepath.Join(d.path, slices.Min(slices.Collect(maps.Keys(g.altered)))), nil
}

// Has reports whether the directory has a tree, as far as Inspect has seen.
func (d *Dir) Has(want *Tree) bool {
	g := d.current
	if g == nil || d.linkIsLost || len(g.altered) > 0 || !g.tree.Equal(want) {
		return false
	}
	g.tree = want // so that the next comparison is quick
	return true
}

// inspectTop checks the links. It removes those that an interrupted change has left dangling.
func (d *Dir) inspectTop() error {
	info, err := d.top.Stat(".")
	if err != nil {
		return failure("read", d.path, err)
	}
	now := stampOf(info)
	if d.topStamp.isSettled && d.topStamp.matches(now) {
		return nil
	}
	entries, err := readDir(d.path)
	if err != nil {
		return err
	}
	tree := new(Tree)
	if d.current != nil {
		tree = d.current.tree
		d.linkIsLost = d.linkTarget(currentLink) != path.Join(storeName, d.current.name)
	}
	var foreign, dangling []string
	present := make(map[string]bool, len(entries))
	for _, e := range entries {
		name := e.Name()
		wanted, isWanted := tree.Entries[name]
		switch {
		case isWanted && e.Type() == fs.ModeSymlink:
			present[name] = true
		case isWanted && !wanted.IsDir && !e.IsDir(): // as after sed -i; it counts as a change
		case isWanted:
			foreign = append(foreign, name)
		case name == storeName && e.IsDir(), name == currentLink && d.isOwnCurrentLink():
		case e.Type() == fs.ModeSymlink && d.isOwnLink(name) && d.isOwnCurrentLink():
			dangling = append(dangling, name)
		case dirtree.IsGit(name), isLitter(name), name == "lost+found":
		default:
			foreign = append(foreign, name)
		}
	}
	if len(foreign) > 0 {
		return d.foreign(slices.Min(foreign))
	}
	if d.lock == nil {
		return nil
	}
	for _, name := range dangling {
		if err := d.top.Remove(name); err != nil {
			return failure("remove", filepath.Join(d.path, name), err)
		}
	}
	for name := range tree.Entries {
		if isAtTop(name) && !present[name] {
			d.markAltered(d.current, name)
		}
	}
	d.topStamp = now
	return nil
}

// isOwnCurrentLink reports whether currentLink is missing, or a link into the store that leads to no unrecorded files.
func (d *Dir) isOwnCurrentLink() bool {
	if _, err := d.top.Lstat(currentLink); isMissing(err) {
		return true
	}
	dir, name := path.Split(d.linkTarget(currentLink))
	_, err := d.top.Stat(currentLink)
	isRecorded := func(g *generation) bool { return g != nil && g.name == name }
	return dir == storeName+"/" && (isMissing(err) || isRecorded(d.current) || slices.ContainsFunc(d.retired, isRecorded))
}

// readDir is like os.ReadDir, but does not sort.
func readDir(dir string) ([]fs.DirEntry, error) {
	f, err := os.OpenFile(dir, readFlags, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.ReadDir(-1)
}

// markAltered records a local change. No generation may be reused then, because it may share the file.
func (d *Dir) markAltered(g *generation, name string) {
	g.altered[name] = true
	g.isReusable = false
	if g == d.current {
		d.dropSpares()
	}
}

func (d *Dir) dropSpares() {
	for _, g := range d.retired {
		g.isReusable = false
	}
}

// inspectDirs checks the contents of those directories of a generation that another program has touched.
func (d *Dir) inspectDirs(g *generation) error {
	if g == nil {
		return nil
	}
	if len(g.dirs) == 0 {
		for name, e := range g.tree.Entries {
			if e.IsDir {
				g.dirs[name] = stamp{}
			}
		}
	}
	var first error // in the order of paths, so that a repeated failure has the same text
	var firstName string
	for name := range g.dirs {
		if err := d.inspectDir(g, name, false); err != nil && (first == nil || name < firstName) {
			first, firstName = err, name
		}
	}
	return first
}

func (d *Dir) inspectEntry(g *generation, name string) error {
	e, exists := g.tree.Entries[name]
	if !exists { // any more
		return nil
	}
	if isAtTop(name) && !d.isOwnLink(name) {
		d.markAltered(g, name)
	}
	if e.IsDir {
		return d.inspectDir(g, name, true)
	}
	return d.inspectFile(g, name)
}

// lstat returns the stamp of an entry, after Options.Mode is applied. The stamp is unknown if the entry is altered.
func (d *Dir) lstat(g *generation, name string) (stamp, error) {
	info, err := os.Lstat(d.StorePath(g.pathOf(name)))
	isDir := g.tree.Entries[name].IsDir
	switch {
	case isMissing(err):
	case err != nil:
		return stamp{}, failure("read", filepath.Join(d.path, name), err)
	case isDir != info.IsDir():
		return stamp{}, d.foreignIn(g, name)
	case isDir, info.Mode().IsRegular():
		err = d.enforceMode(info.Mode(), func(mode fs.FileMode) error { return d.store.Chmod(g.pathOf(name), mode) })
		return stampOf(info), failure("set the mode of", filepath.Join(d.path, name), err)
	}
	d.markAltered(g, name)
	return stamp{}, nil
}

// inspectDir looks for foreign files in a directory, and inspects its files if it has been touched. A directory may have
// been touched within a clockTick of being written, so its turn in a round lists it in any case.
func (d *Dir) inspectDir(g *generation, name string, listAnyway bool) error {
	now, err := d.lstat(g, name)
	if !now.isKnown() || err != nil {
		return err
	}
	isTouched := !g.dirs[name].matches(now)
	if g == d.current {
		d.seen[name] = now
	}
	if !isTouched && !listAnyway {
		return nil
	}
	present, err := d.listOwn(g, name)
	if err != nil || !isTouched {
		return err
	}
	if g == d.current {
		d.dropSpares() // they lack its new attributes
	} else {
		g.isReusable = false
	}
	if g.lacksData {
		return nil
	}
	for _, child := range g.childrenOf(name) {
		switch {
		case !present[child]:
			d.markAltered(g, child)
		case !g.tree.Entries[child].IsDir && g == d.current:
			if err := d.inspectFile(g, child); err != nil {
				return err
			}
		}
	}
	g.dirs[name] = now
	return nil
}

// listOwn returns the paths in a directory of a generation, and fails if one of them is foreign.
func (d *Dir) listOwn(g *generation, dir string) (present map[string]bool, err error) {
	entries, err := readDir(d.StorePath(g.pathOf(dir)))
	if err != nil {
		return nil, failure("read", filepath.Join(d.path, dir), err)
	}
	present = make(map[string]bool, len(entries))
	var foreign []string
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		if recorded, isRecorded := g.tree.Entries[name]; isRecorded && recorded.IsDir == e.IsDir() {
			present[name] = true
		} else if !isLitter(e.Name()) {
			foreign = append(foreign, name)
		}
	}
	if len(foreign) > 0 {
		return nil, d.foreignIn(g, slices.Min(foreign))
	}
	return present, nil
}

// foreignIn names a foreign file in a generation by the shortest path that leads to it.
func (d *Dir) foreignIn(g *generation, name string) error {
	switch {
	case g != d.current:
		return d.foreign(path.Join(storeName, g.pathOf(name)))
	case isAtTop(name), name == ".":
		return d.foreign(path.Join(currentLink, name))
	}
	return d.foreign(name)
}

func (d *Dir) inspectFile(g *generation, name string) error {
	now, err := d.lstat(g, name)
	before := d.seen[name]
	if !now.isKnown() || err != nil || before.isSettled && before.matches(now) {
		return err
	}
	want := g.tree.Entries[name].Data
	isRight := now.size == int64(len(want))
	if isRight {
		isRight, err = hasContent(d.StorePath(g.pathOf(name)), want)
	}
	if err != nil && !isMissing(err) && !errors.Is(err, fs.ErrPermission) {
		return failure("read", filepath.Join(d.path, name), err)
	}
	if !isRight {
		now.isSettled = false
		d.markAltered(g, name)
	}
	d.seen[name] = now
	return nil
}

func hasContent(file string, want []byte) (bool, error) {
	f, err := os.OpenFile(file, readFlags, 0)
	if err != nil {
		return false, err
	}
	defer f.Close()
	got := make([]byte, len(want))
	if _, err = io.ReadFull(f, got); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return false, nil
	}
	return err == nil && bytes.Equal(got, want), err
}
