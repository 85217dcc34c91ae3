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
			switch {
			case err != nil:
				update.err = fmt.Errorf("%s is left as it is: %w", m.destination, err)
			case len(state) == 0:
				update = m.keepFile(errNoZnode)
			default:
				update = m.treeUpdate(state)
			}
			if !yield(update) {
				return
			}
		}
	}
}

func (m *mirrorCommand) treeUpdate(state livetree.State) fileUpdate {
	tree, omitted := filesOf(m.path, state)
	if m.lastTree == nil || !m.lastTree.Equal(tree) {
		m.lastTree = tree
		m.treeNumber++
	}
	update := fileUpdate{tree: m.lastTree, content: []byte(strconv.Itoa(m.treeNumber))}
	switch {
	case len(omitted) > maxNamedOmissions:
		update.warning = fmt.Sprintf("leaving out %s, and %d more", strings.Join(omitted[:maxNamedOmissions], ", "), len(omitted)-maxNamedOmissions)
	case len(omitted) > 0:
		update.warning = "leaving out " + strings.Join(omitted, ", ")
	case len(tree.Entries) == 1:
		update.warning = fmt.Sprintf("%s has no children, so %s is empty", m.path, m.destination)
	case len(state) == 1:
		update.warning = fmt.Sprintf("%s has no children, so the directory %s has only the file %s", m.path, m.destination, dirtree.DataFile)
	}
	return update
}

// filesOf maps a subtree to files. It also returns, sorted and with the reason, the znodes that no file can stand for. Their
// descendants are left out with them.
func filesOf(root string, state livetree.State) (tree *atomicdir.Tree, omitted []string) {
	prefix := strings.TrimSuffix(root, "/") + "/"
	kept := make([]string, 0, len(state)) // relative to the root
	parents := map[string]bool{}
	refused := map[string]error{}
znodes:
	for znode := range state {
		if znode == root {
			continue
		}
		relative := znode[len(prefix):]
		end := len(prefix)
		for name := range strings.SplitSeq(relative, "/") {
			end += len(name)
			if err := dirtree.CheckName(name); err != nil {
				refused[znode[:end]] = err
				continue znodes
			}
			end++
		}
		kept = append(kept, relative)
		parents[path.Dir(relative)] = true
	}
	tree = &atomicdir.Tree{Entries: make(map[string]atomicdir.Entry, len(state))}
	add := func(relative string, data []byte) {
		at := dirtree.Locate(relative, data, parents[relative])
		if at.Dir != "" {
			tree.Entries[at.Dir] = atomicdir.Entry{IsDir: true}
		}
		if at.File != "" {
			tree.Entries[at.File] = atomicdir.Entry{Data: data}
		}
	}
	add(".", state[root])
	for _, relative := range kept {
		add(relative, state[prefix+relative])
	}
	for _, znode := range slices.Sorted(maps.Keys(refused)) {
		omitted = append(omitted, fmt.Sprintf("the znode %q (%v)", znode, refused[znode]))
	}
	return tree, omitted
}
