package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"
)

// ErrUnavailable means that this process cannot mount a FUSE file system.
var ErrUnavailable = errors.New("no file system in user space can be mounted here")

// inode is the number of a file or directory; 0 stands for none.
type inode uint64

const root inode = 1

// dirEntry is a directory entry: a name in a directory.
type dirEntry struct {
	dir  inode
	name string
}

// link points a directory entry at an inode, or removes the entry.
type link struct {
	dirEntry
	to inode
}

type operation string

const (
	opCreate   operation = "create"
	opRemove   operation = "remove"
	opRename   operation = "rename"
	opWrite    operation = "write"
	opTruncate operation = "truncate"
	opSync     operation = "sync"
)

// Step is one recorded file system operation: a create, remove, rename, write, truncate or sync.
type Step struct {
	// At is a timestamp taken between the previous file system operation and this one.
	At time.Time
	// Path is the file's path relative to the root of the disk. For a rename it is the new path.
	Path string

	op     operation
	file   inode
	mode   fs.FileMode // mode of a new file
	links  []link      // directory entries that a create, remove or rename changes atomically
	offset int         // offset of a write, or the new size after a truncate
	data   []byte
}

func (s *Step) String() string {
	switch s.op {
	case opWrite:
		return fmt.Sprintf("write %d bytes at %d of %s", len(s.data), s.offset, s.Path)
	case opTruncate:
		return fmt.Sprintf("truncate %s to %d bytes", s.Path, s.offset)
	case opRename:
		return fmt.Sprintf("rename %s to %s", s.links[0].name, s.Path)
	}
	return fmt.Sprintf("%s %s", s.op, s.Path)
}

// file is a file or a directory.
type file struct {
	mode  fs.FileMode
	data  []byte
	names map[string]inode
}

// inodeTable maps inode numbers to all files that have ever existed.
type inodeTable map[inode]*file

func newFiles() inodeTable { return inodeTable{root: newFile(fs.ModeDir | 0o755)} }

func newFile(mode fs.FileMode) *file { return &file{mode: mode, names: map[string]inode{}} }

// apply applies a recorded file system operation to the files.
func (all inodeTable) apply(s *Step) {
	if s.op == opCreate && all[s.file] == nil {
		all[s.file] = newFile(s.mode)
	}
	for _, l := range s.links {
		all[l.dir].names[l.name] = l.to
		if l.to == 0 {
			delete(all[l.dir].names, l.name)
		}
	}
	switch s.op {
	case opWrite:
		all[s.file].write(s.offset, s.data)
	case opTruncate:
		all[s.file].resize(s.offset)
	}
}

func (f *file) write(offset int, data []byte) {
	f.resize(max(len(f.data), offset+len(data)))
	copy(f.data[offset:], data)
}

func (f *file) resize(size int) {
	old := len(f.data)
	f.data = slices.Grow(f.data, max(0, size-old))[:size]
	clear(f.data[min(old, size):])
}
