package history

import (
	"iter"
	"regexp"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// unknownSequence stands for the number of a sequential znode whose name neither the log nor the checkpoint has.
const unknownSequence = "??????????"

// sequenceSuffix matches what a sequential create appends. A counter that has overflowed is negative.
var sequenceSuffix = regexp.MustCompile(`(\d{10}|-\d{9,10})$`)

// sequentialNames names the sequential znodes that were created before the checkpoint. The log has only the prefix of such
// a name, but a znode that still exists has the zxid of its create.
type sequentialNames struct {
	znodes  func() iter.Seq2[string, *schema.Znode] // those of the checkpoint
	byCzxid map[wire.Zxid][]string                  // nil until the first lookup
}

// of returns the path that each sequential create among the operations of one request has made, if that is known.
func (n *sequentialNames) of(at wire.Zxid, ops []wire.Request) map[*wire.Create]string {
	byPrefix := make(map[string][]*wire.Create)
	for _, op := range ops {
		if create, is := op.(*wire.Create); is && create.Mode.Sequential() {
			byPrefix[create.Path] = append(byPrefix[create.Path], create)
		}
	}
	names := make(map[*wire.Create]string)
	for prefix, creates := range byPrefix {
		paths := n.createdWith(at, prefix)
		if len(paths) != len(creates) { // some are gone, and nothing says which
			continue
		}
		for i, create := range creates {
			names[create] = paths[i]
		}
	}
	return names
}

// createdWith returns the znodes that a transaction has created by appending a number to a prefix, in the order of the numbers.
func (n *sequentialNames) createdWith(at wire.Zxid, prefix string) (paths []string) {
	if n.byCzxid == nil {
		n.index()
	}
	all := n.byCzxid[at]
	first, _ := slices.BinarySearch(all, prefix)
	for _, path := range all[first:] {
		suffix, hasPrefix := strings.CutPrefix(path, prefix)
		if !hasPrefix {
			break
		}
		if suffix != "" && sequenceSuffix.FindString(suffix) == suffix {
			paths = append(paths, path)
		}
	}
	return paths
}

func (n *sequentialNames) index() {
	n.byCzxid = make(map[wire.Zxid][]string)
	for path, z := range n.znodes() {
		if sequenceSuffix.MatchString(path[max(0, len(path)-len(unknownSequence)):]) {
			n.byCzxid[z.Czxid] = append(n.byCzxid[z.Czxid], path)
		}
	}
	for _, paths := range n.byCzxid {
		slices.Sort(paths)
	}
}
