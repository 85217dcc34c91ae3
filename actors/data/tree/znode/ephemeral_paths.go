package znode

import (
	"iter"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
)

// EphemeralPaths yields the paths of a session's ephemerals in no order. Unlike Ephemerals, it costs little if the caller
// wants only a few. The tree must not change meanwhile.
func (t *Tree) EphemeralPaths(id wire.SessionID) iter.Seq[string] {
	return func(yield func(string) bool) {
		for n := range t.nodes.OwnedNodes(slab.SessionOwner(id)) {
			if !yield(t.nodes.Path(n)) {
				return
			}
		}
	}
}
