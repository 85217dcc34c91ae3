package subtree

import (
	"fmt"
	"strconv"

	"troupe/wire"
)

const sequenceDigits = 10

// sequenceNumber returns the number at the end of a name that looks sequential.
func sequenceNumber(path string) (number int32, ok bool) {
	if len(path) <= sequenceDigits {
		return 0, false
	}
	n, err := strconv.ParseUint(path[len(path)-sequenceDigits:], 10, 31)
	return int32(n), err == nil
}

// inferSequenceCounters gives each parent that has no counter one above the numbers of its sequential children. A file
// that a person wrote, or an export of a single child, lacks it. Only zero-padded numbers count: others may be times.
func inferSequenceCounters(all []*Node) {
	const firstUnpadded = 1_000_000_000
	next := make(map[string]int32)
	for _, n := range all {
		if number, ok := sequenceNumber(n.Path); ok && number < firstUnpadded && n.Kind != wire.Ephemeral {
			next[parentOf(n.Path)] = max(next[parentOf(n.Path)], number+1)
		}
	}
	for _, n := range all {
		if n.NextSequence == 0 && n.Czxid == 0 {
			n.NextSequence = next[n.Path]
		}
	}
}

// checkSequenceCounters refuses a plan that would jam a queue on a server that cannot set counters. There, a counter
// equals the number of children ever created. Once it reaches the number of a copied child, the sequential create
// fails, and does not advance the counter.
func (p *Plan) checkSequenceCounters(all []*Node, parents map[string]*parent) error {
	if p.PreservesVersions || p.opts.IgnoreSequenceCounters {
		return nil
	}
	wanted := make(map[string]int32)
	for _, n := range all {
		if n.NextSequence > 0 {
			wanted[n.Path] = n.NextSequence
		}
	}
	for _, s := range p.writes {
		number, sequential := sequenceNumber(s.Path)
		dir := parentOf(s.Path)
		if s.kind != createNode || !sequential || number >= wanted[dir] || number < parents[dir].sequence {
			continue
		}
		text := fmt.Sprintf("%s is a sequential znode, but this server cannot set sequence counters. The counter of its parent would be %d, "+
			"so sequential creates there would get out of order and then fail with NodeExists. Nothing was written. "+
			"If nobody creates sequential znodes there, add --ignore-sequence-counters",
			QuotePath(s.Path), parents[dir].sequence)
		return &LineError{s.Line, text}
	}
	return nil
}
