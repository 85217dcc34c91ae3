package atomicdir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path"
	"strings"
)

// Entry is a file or a directory.
type Entry struct {
	IsDir bool
	Data  []byte
}

func (e Entry) equal(other Entry) bool {
	return e.IsDir == other.IsDir && bytes.Equal(e.Data, other.Data)
}

// Tree is what a directory contains. It must not change once a Dir has seen it.
type Tree struct {
	// Entries are by relative path. They include each entry's parent, up to ".".
	Entries map[string]Entry
}

// Equal reports whether two trees have the same entries.
func (t *Tree) Equal(other *Tree) bool {
	if t == other {
		return true
	}
	if len(t.Entries) != len(other.Entries) {
		return false
	}
	for range t.without(other) {
		return false
	}
	return true
}

// without yields the paths whose entries the other tree lacks, or has with another content.
func (t *Tree) without(other *Tree) iter.Seq[string] {
	return func(yield func(string) bool) {
		for name, e := range t.Entries {
			if o, exists := other.Entries[name]; (!exists || !e.equal(o)) && !yield(name) {
				return
			}
		}
	}
}

func (t *Tree) has(name string) bool {
	_, exists := t.Entries[name]
	return exists
}

func isAtTop(name string) bool { return name != "." && !strings.Contains(name, "/") }

// encodeRecord lists the paths of a tree. Each ends with a NUL, and a directory's with a slash before that.
func encodeRecord(t *Tree) []byte {
	var record []byte
	for name, e := range t.Entries {
		record = append(record, name...)
		if e.IsDir {
			record = append(record, '/')
		}
		record = append(record, 0)
	}
	return record
}

// decodeRecord returns a tree without data.
func decodeRecord(record []byte) (*Tree, error) {
	t := &Tree{Entries: map[string]Entry{}}
	for rest := string(record); rest != ""; {
		line, after, isComplete := strings.Cut(rest, "\x00")
		name, isDir := strings.CutSuffix(line, "/")
		if !isComplete || !fs.ValidPath(name) {
			return nil, errDamagedRecord
		}
		t.Entries[name] = Entry{IsDir: isDir}
		rest = after
	}
	for name := range t.Entries {
		if !t.Entries[path.Dir(name)].IsDir {
			return nil, errDamagedRecord
		}
	}
	if !t.has(".") {
		return nil, errDamagedRecord
	}
	return t, nil
}

var errDamagedRecord = errors.New("it is damaged")

// failure describes an error without the generation's name, so that a repeated failure has the same text.
func failure(verb, path string, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		err = e.Err
	} else if e, ok := errors.AsType[*os.LinkError](err); ok {
		err = e.Err
	}
	return fmt.Errorf("cannot %s %s: %w", verb, path, err)
}
