package history

import (
	"strconv"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// neededZnodes selects the part of a checkpoint on which the later records have the same results as on all of it. A
// restore runs beside a server, often during an incident, so it must not need that server's memory again.
type neededZnodes struct {
	paths    map[string]bool // the znodes that records name, and their ancestors
	subtrees map[string]bool // the roots of the subtrees that are needed whole
	// hasWitness has the paths that have got a child which no record names, so that a delete still finds them not empty.
	hasWitness map[string]bool
	counters   map[string]int32 // the sequence counters of the paths
}

func newNeededZnodes(root string) *neededZnodes {
	n := &neededZnodes{paths: map[string]bool{}, subtrees: map[string]bool{}, hasWitness: map[string]bool{},
		counters: map[string]int32{}}
	n.addSubtree(root)
	n.addSubtree("/zookeeper")
	return n
}

func (n *neededZnodes) addPath(path string) {
	for ; path != "" && !n.paths[path]; path, _ = wire.SplitPath(path) {
		n.paths[strings.Clone(path)] = true
	}
}

func (n *neededZnodes) addSubtree(root string) {
	n.addPath(root)
	n.subtrees[strings.Clone(root)] = true
}

// addRecord notes what the evaluation of a record reads.
func (n *neededZnodes) addRecord(r *schema.Record) {
	for _, op := range operations(r) {
		path := wire.PathOf(op)
		if !strings.HasPrefix(path, "/") {
			continue
		}
		n.addPath(path)
		switch op := op.(type) {
		case *wire.RemoveRecursive:
			n.addSubtree(path)
		case *wire.CheckStat:
			if op.Stat.NumChildren != -1 || op.Stat.Cversion != -1 {
				n.addSubtree(path)
			}
		case *wire.Create:
			if quoted, isQuota := strings.CutPrefix(path, "/zookeeper/quota/"); isQuota { // a new quota counts its subtree
				parent, _ := wire.SplitPath("/" + quoted)
				if strings.HasSuffix(path, "/zookeeper_stats") || strings.HasSuffix(path, "/zookeeper_limits") {
					n.addSubtree(parent)
				}
			}
		}
	}
}

// includes is called for the checkpoint's znodes, parents first.
func (n *neededZnodes) includes(path string, z *schema.Znode) bool {
	parent, _ := wire.SplitPath(path)
	for up := parent; up != ""; up, _ = wire.SplitPath(up) {
		if n.subtrees[up] {
			return true
		}
	}
	switch {
	case n.paths[path]:
		n.counters[path] = z.ChildrenCreated
		return true
	case !n.paths[parent]:
		return false
	case z.Kind == wire.Ephemeral: // it is no witness, because it ends with its session
		return true
	case n.isAheadOfCounter(parent, path):
		return true
	case !n.hasWitness[parent]:
		n.hasWitness[parent] = true
		return true
	}
	return false
}

// isAheadOfCounter reports whether a later sequential create may choose a znode's name, and fail.
func (n *neededZnodes) isAheadOfCounter(parent, path string) bool {
	number, err := strconv.ParseInt(path[max(len(path)-len(unknownSequence), 0):], 10, 32)
	return err == nil && int32(number) >= n.counters[parent]
}

// loadTree sets l.tree. Of a checkpoint, it loads only what the subtree at root and the later records need.
func (l *serverLog) loadTree(root string) error {
	if l.tree = znode.New(); l.trimmed == 0 {
		return nil
	}
	needed, loader := newNeededZnodes(root), znode.NewLoader()
	if err := l.scanFrom(l.start+1, func(r *schema.Record) error { needed.addRecord(r); return nil }); err != nil {
		return err
	}
	err := l.loadCheckpoint(func(path string, z *schema.Znode) bool { return !needed.includes(path, z) || loader.AddNode(path, z) }, loader.AddSession)
	l.tree = loader.Tree(l.start, 0) // a replay uses only the cluster version in each record
	return err
}
