package disk

import (
	"bytes"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// attrCacheTime is how long the kernel may cache names and attributes. They change only through the kernel, so the cache is
// never stale.
const attrCacheTime = time.Hour

// fileSystem implements FUSE in memory. The kernel handles file locks and most argument checks itself.
type fileSystem struct {
	fuse.RawFileSystem // the default implementation, which rejects all operations that are not overridden

	mu            sync.Mutex
	files         inodeTable
	dirEntries    map[inode]dirEntry // the most recent directory entry of each inode
	steps         []*Step
	listings      map[uint64][]fuse.DirEntry // contents of the open directories, by handle
	handles       uint64
	stalledPrefix string        // path prefix of the files whose syncs block; see Disk.StallSyncs
	released      chan struct{} // closed when the blocked syncs may continue; nil if no syncs were ever blocked
}

func newFileSystem() *fileSystem {
	return &fileSystem{RawFileSystem: fuse.NewDefaultRawFileSystem(), files: newFiles(), dirEntries: map[inode]dirEntry{},
		listings: map[uint64][]fuse.DirEntry{}}
}

func (f *fileSystem) lock() (unlock func()) {
	f.mu.Lock()
	return f.mu.Unlock
}

// applyAndRecord applies a file system operation and records it.
func (f *fileSystem) applyAndRecord(s *Step) fuse.Status {
	s.At = time.Now()
	f.files.apply(s)
	for _, l := range s.links {
		f.dirEntries[l.to] = l.dirEntry
	}
	for n := s.file; n != root; n = f.dirEntries[n].dir {
		s.Path = path.Join(f.dirEntries[n].name, s.Path)
	}
	f.steps = append(f.steps, s)
	return fuse.OK
}

func (f *fileSystem) create(at dirEntry, mode fs.FileMode) inode {
	n := inode(len(f.files) + 1)
	f.applyAndRecord(&Step{op: opCreate, file: n, mode: mode, links: []link{{at, n}}})
	return n
}

func (f *fileSystem) find(at dirEntry) inode { return f.files[at.dir].names[at.name] }

func (f *fileSystem) attributes(n inode) fuse.Attr {
	file := f.files[n]
	a := fuse.Attr{Ino: uint64(n), Size: uint64(len(file.data)), Blocks: uint64(len(file.data)+sectorSize-1) / sectorSize, Nlink: 1,
		Mode: syscall.S_IFREG | uint32(file.mode.Perm()), Uid: uint32(os.Getuid()), Gid: uint32(os.Getgid())}
	if file.mode.IsDir() {
		a.Mode ^= syscall.S_IFREG | syscall.S_IFDIR
	}
	return a
}

func (f *fileSystem) entry(n inode, out *fuse.EntryOut) fuse.Status {
	if n == 0 {
		return fuse.ENOENT
	}
	out.NodeId, out.Attr = uint64(n), f.attributes(n)
	out.SetEntryTimeout(attrCacheTime)
	out.SetAttrTimeout(attrCacheTime)
	return fuse.OK
}

func (f *fileSystem) Lookup(_ <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	defer f.lock()()
	return f.entry(f.find(dirEntry{inode(in.NodeId), name}), out)
}

func (f *fileSystem) GetAttr(_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	defer f.lock()()
	out.Attr = f.attributes(inode(in.NodeId))
	out.SetTimeout(attrCacheTime)
	return fuse.OK
}

// SetAttr implements truncate. It accepts but ignores changes of mode, owner and times.
func (f *fileSystem) SetAttr(_ <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	defer f.lock()()
	if size, ok := in.GetSize(); ok {
		f.applyAndRecord(&Step{op: opTruncate, file: inode(in.NodeId), offset: int(size)})
	}
	out.Attr = f.attributes(inode(in.NodeId))
	return fuse.OK
}

func (f *fileSystem) Mkdir(_ <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	defer f.lock()()
	return f.entry(f.create(dirEntry{inode(in.NodeId), name}, fs.ModeDir|fs.FileMode(in.Mode).Perm()), out)
}

func (f *fileSystem) Create(_ <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	defer f.lock()()
	out.OpenFlags = fuse.FOPEN_DIRECT_IO
	return f.entry(f.create(dirEntry{inode(in.NodeId), name}, fs.FileMode(in.Mode).Perm()), &out.EntryOut)
}

// Open bypasses the page cache, which would split writes at the ends of pages.
func (f *fileSystem) Open(_ <-chan struct{}, _ *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	out.OpenFlags = fuse.FOPEN_DIRECT_IO
	return fuse.OK
}

func (f *fileSystem) Unlink(_ <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	defer f.lock()()
	at := dirEntry{inode(in.NodeId), name}
	if len(f.files[f.find(at)].names) > 0 {
		return fuse.Status(syscall.ENOTEMPTY)
	}
	return f.applyAndRecord(&Step{op: opRemove, file: f.find(at), links: []link{{at, 0}}})
}

func (f *fileSystem) Rmdir(cancel <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return f.Unlink(cancel, in, name)
}

func (f *fileSystem) Rename(_ <-chan struct{}, in *fuse.RenameIn, oldName, newName string) fuse.Status {
	defer f.lock()()
	from, to := dirEntry{inode(in.NodeId), oldName}, dirEntry{inode(in.Newdir), newName}
	var back inode
	if other := f.find(to); in.Flags&unix.RENAME_EXCHANGE != 0 {
		back = other
	} else if other != 0 && len(f.files[other].names) > 0 {
		return fuse.Status(syscall.ENOTEMPTY)
	}
	return f.applyAndRecord(&Step{op: opRename, file: f.find(from), links: []link{{from, back}, {to, f.find(from)}}})
}

func (f *fileSystem) Read(_ <-chan struct{}, in *fuse.ReadIn, buf []byte) (fuse.ReadResult, fuse.Status) {
	defer f.lock()()
	data := f.files[inode(in.NodeId)].data
	return fuse.ReadResultData(buf[:copy(buf[:in.Size], data[min(int(in.Offset), len(data)):])]), fuse.OK
}

func (f *fileSystem) Write(_ <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	defer f.lock()()
	return uint32(len(data)), f.applyAndRecord(&Step{op: opWrite, file: inode(in.NodeId), offset: int(in.Offset), data: bytes.Clone(data)})
}

func (f *fileSystem) Fsync(_ <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	if released := f.syncGate(inode(in.NodeId)); released != nil {
		<-released
	}
	defer f.lock()()
	return f.applyAndRecord(&Step{op: opSync, file: inode(in.NodeId)})
}

// syncGate returns the channel that a sync of a file has to wait for, or nil.
func (f *fileSystem) syncGate(n inode) <-chan struct{} {
	defer f.lock()()
	name := ""
	for ; n != root; n = f.dirEntries[n].dir {
		name = path.Join(f.dirEntries[n].name, name)
	}
	if !strings.HasPrefix(name, f.stalledPrefix) {
		return nil
	}
	return f.released
}

func (f *fileSystem) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return f.Fsync(cancel, in)
}

// OpenDir takes a snapshot of the directory, so that a reader that removes entries while listing skips none.
func (f *fileSystem) OpenDir(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	defer f.lock()()
	f.handles++
	out.Fh = f.handles
	names := f.files[inode(in.NodeId)].names
	for _, name := range slices.Sorted(maps.Keys(names)) {
		f.listings[out.Fh] = append(f.listings[out.Fh], fuse.DirEntry{Name: name, Ino: uint64(names[name]), Mode: f.attributes(names[name]).Mode})
	}
	return fuse.OK
}

func (f *fileSystem) ReadDir(_ <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	defer f.lock()()
	for _, e := range f.listings[in.Fh][in.Offset:] {
		if !out.AddDirEntry(e) {
			break
		}
	}
	return fuse.OK
}

func (f *fileSystem) ReleaseDir(in *fuse.ReleaseIn) {
	defer f.lock()()
	delete(f.listings, in.Fh)
}

// StatFs shows an empty disk of a terabyte.
func (f *fileSystem) StatFs(_ <-chan struct{}, _ *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	const blocks = 1 << 40 / sectorSize
	*out = fuse.StatfsOut{Bsize: sectorSize, Frsize: sectorSize, Blocks: blocks, Bfree: blocks, Bavail: blocks, NameLen: 255}
	return fuse.OK
}
