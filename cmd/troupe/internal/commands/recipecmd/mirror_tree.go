package recipecmd

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"troupe/cmd/troupe/internal/data/atomicdir"
	"troupe/cmd/troupe/internal/data/dirtree"
	"troupe/cmd/troupe/internal/data/livetree"
	"troupe/wire/recipe"
)

// maxNamedOmissions is how many of the znodes that are left out a warning names.
const maxNamedOmissions = 10

// treeUpdates yields the files that the directory should have, at once and after each change.
func (m *mirrorCommand) treeUpdates(ctx context.Context, client *recipe.Client) iter.Seq[fileUpdate] {
	return func(yield func(fileUpdate) bool) {
		for state, err := range m.subtree.States(ctx, client.Conn) {
			var update fileUpdate
			if err == nil {
				update = m.treeUpdate(state)
			} else {
				update.err = fmt.Errorf("%s is left as it is: %w", m.destination, err)
			}
			if !yield(update) {
				return
			}
		}
	}
}

func (m *mirrorCommand) treeUpdate(state livetree.State) fileUpdate {
	m.files.apply(state.Changed, state.Lookup)
	if _, exists := state.Lookup(m.path); !exists {
		return m.keepFile(errNoZnode)
	}
	update := fileUpdate{tree: m.files.tree, content: []byte(strconv.Itoa(m.files.version))}
	switch {
	case len(m.files.omitted) > 0:
		update.warning = "leaving out " + m.files.describeOmitted()
	case len(update.tree.Entries) == 1:
		update.warning = fmt.Sprintf("%s has no children, so %s is empty", m.path, m.destination)
	case m.files.children["."] == 0:
		update.warning = fmt.Sprintf("%s has no children, so the directory %s has only the file %s", m.path, m.destination, dirtree.DataFile)
	}
	return update
}

// subtreeFiles maps a changing subtree to files. The cost of a change hardly depends on the size of the subtree.
type subtreeFiles struct {
	root    string
	tree    *atomicdir.Tree
	version int // rises with each change of the tree

	children map[string]int   // how many of a znode's children are mapped, by its relative path
	omitted  map[string]error // the znodes that no file can stand for; their descendants are left out with them
}

func newSubtreeFiles(root string) *subtreeFiles {
	return &subtreeFiles{root: root, tree: new(atomicdir.Tree), children: map[string]int{}, omitted: map[string]error{}}
}

// apply maps the changed znodes again, and their parents, which may turn from files into directories or back.
func (f *subtreeFiles) apply(changed map[string]bool, lookup func(znode string) (data []byte, exists bool)) {
	affected := make(map[string]bool, len(changed))
	for znode := range changed {
		_, exists := lookup(znode)
		relative, isMapped := f.relative(znode, exists)
		if !isMapped {
			continue
		}
		affected[relative] = true
		if _, existed := f.tree.Entries[relative]; relative != "." && existed != exists {
			f.countChild(path.Dir(relative), exists)
			affected[path.Dir(relative)] = true
		}
	}
	changes := make(map[string]*atomicdir.Entry, len(affected))
	for relative := range affected {
		changes[relative] = nil
		if f.tree.Entries[relative].IsDir {
			changes[path.Join(relative, dirtree.DataFile)] = nil
		}
		data, exists := lookup(path.Join(f.root, relative))
		if !exists {
			continue
		}
		at := dirtree.Locate(relative, data, f.children[relative] > 0)
		if at.Dir != "" {
			changes[at.Dir] = &atomicdir.Entry{IsDir: true}
		}
		if at.File != "" {
			changes[at.File] = &atomicdir.Entry{Data: data}
		}
	}
	if next := f.tree.With(changes); next != f.tree {
		f.tree = next
		f.version++
	}
}

func (f *subtreeFiles) countChild(parent string, isAdded bool) {
	switch {
	case isAdded:
		f.children[parent]++
	case f.children[parent] > 1:
		f.children[parent]--
	default:
		delete(f.children, parent)
	}
}

// relative returns a znode's path relative to the root, if each name in it can be that of a file. It keeps omitted current.
func (f *subtreeFiles) relative(znode string, exists bool) (relative string, isMapped bool) {
	if znode == f.root {
		return ".", true
	}
	relative = znode[len(strings.TrimSuffix(f.root, "/"))+1:]
	for rest, hasMore := relative, true; hasMore; {
		var name string
		name, rest, hasMore = strings.Cut(rest, "/")
		err := dirtree.CheckName(name)
		switch {
		case err == nil:
			continue
		case hasMore: // an ancestor is reported
		case exists:
			f.omitted[znode] = err
		default:
			delete(f.omitted, znode)
		}
		return "", false
	}
	return relative, true
}

func (f *subtreeFiles) describeOmitted() string {
	var named []string
	for i, znode := range slices.Sorted(maps.Keys(f.omitted)) {
		if i == maxNamedOmissions {
			named = append(named, fmt.Sprintf("and %d more", len(f.omitted)-i))
			break
		}
		named = append(named, fmt.Sprintf("the znode %q (%v)", znode, f.omitted[znode]))
	}
	return strings.Join(named, ", ")
}
