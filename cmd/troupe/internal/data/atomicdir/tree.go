package atomicdir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
)

// Entry is a file or a directory.
type Entry struct {
	IsDir bool
	Data  []byte
}

func (e Entry) equal(other Entry) bool {
	return e.IsDir == other.IsDir && bytes.Equal(e.Data, other.Data)
}

// maxLineage limits the number of changed paths that a tree remembers.
const maxLineage = 4096

// Tree is what a directory contains. It must not change once a Dir has seen it.
type Tree struct {
	// Entries are by relative path. They include each entry's parent, up to ".".
	Entries map[string]Entry

	// With sets these, so that comparing close relatives costs only as much as their differences.
	id      uint64
	lineage []edit // oldest first
}

// edit is a path that With has changed in the tree with an id.
type edit struct {
	of   uint64
	name string
}

var lastTreeID atomic.Uint64

// With returns a tree with other entries, of which nil ones are deleted. If that changes nothing, it returns t.
func (t *Tree) With(changes map[string]*Entry) *Tree {
	next := &Tree{Entries: maps.Clone(t.Entries), id: lastTreeID.Add(1), lineage: slices.Clone(t.lineage)}
	if next.Entries == nil {
		next.Entries = make(map[string]Entry, len(changes))
	}
	for name, after := range changes {
		switch before, existed := t.Entries[name]; {
		case after == nil && existed:
			delete(next.Entries, name)
		case after != nil && (!existed || !before.equal(*after)):
			next.Entries[name] = *after
		default:
			continue
		}
		next.lineage = append(next.lineage, edit{of: t.id, name: name})
	}
	if len(next.lineage) == len(t.lineage) {
		return t
	}
	if excess := len(next.lineage) - maxLineage; excess > 0 { // the edits of one tree are forgotten together
		forgotten := next.lineage[excess-1].of
		next.lineage = slices.Clone(slices.DeleteFunc(next.lineage, func(e edit) bool { return e.of <= forgotten }))
	}
	return next
}

// mayDiffer yields at least those paths of t that the other tree lacks, or has with another content.
func (t *Tree) mayDiffer(other *Tree) iter.Seq[string] {
	older, newer := t, other
	if older.id > newer.id {
		older, newer = newer, older
	}
	since := slices.IndexFunc(newer.lineage, func(e edit) bool { return e.of == older.id })
	if older.id == 0 || since < 0 {
		return maps.Keys(t.Entries)
	}
	edited := map[string]bool{}
	for _, e := range newer.lineage[since:] {
		if t.has(e.name) {
			edited[e.name] = true
		}
	}
	return maps.Keys(edited)
}

// Equal reports whether two trees have the same entries.
func (t *Tree) Equal(other *Tree) bool {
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
		if t == other {
			return
		}
		for name := range t.mayDiffer(other) {
			if o, exists := other.Entries[name]; (!exists || !o.equal(t.Entries[name])) && !yield(name) {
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
