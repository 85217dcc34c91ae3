package subtree

import (
	"fmt"
	"strconv"

	"troupe/wire"
)

const sequenceDigits = 10

// sequenceNumber returns the number at the end of a name that looks sequential.
func sequenceNumber(path string) (number int32, ok bool) {
	if !hasSequenceSuffix(path) {
		return 0, false
	}
	n, err := strconv.ParseUint(path[len(path)-sequenceDigits:], 10, 31)
	return int32(n), err == nil
}

// sequenceCounter is a lower limit of a znode's counter.
type sequenceCounter struct {
	path string
	next int32
}

// impliedCounter returns the counter that a node's name implies for its parent. Only zero-padded numbers count: others
// may be times.
func impliedCounter(n *Node) (sequenceCounter, bool) {
	const firstUnpadded = 1_000_000_000
	number, ok := sequenceNumber(n.Path)
	return sequenceCounter{parentOf(n.Path), number + 1}, ok && number < firstUnpadded && n.Kind != wire.Ephemeral
}

// inferCounter gives a parent that has no counter one above the numbers of its sequential children. A file that a person
// wrote, or an export of a single child, lacks it.
func (p *planPass) inferCounter(n *Node) {
	lacksCounter := n.NextSequence == 0 && n.Czxid == 0
	for c := p.counters.take(n.Path); c != nil; c = p.counters.take(n.Path) {
		if lacksCounter && c.path == n.Path {
			n.NextSequence = max(n.NextSequence, c.next)
		}
	}
}

// countCreate notes that the plan creates a child.
func (up *parent) countCreate(child *Node) {
	up.sequence++
	number, sequential := sequenceNumber(child.Path)
	if sequential && number < up.wantedSequence && (up.lastSequential == nil || number > up.lastNumber()) {
		up.lastSequential = child
	}
}

func (up *parent) lastNumber() int32 {
	number, _ := sequenceNumber(up.lastSequential.Path)
	return number
}

// checkSequenceCounter refuses a plan that would jam a queue on a server that cannot set counters. There, a counter
// equals the number of children ever created. Once it reaches the number of a copied child, the sequential create
// fails, and does not advance the counter.
func (p *Plan) checkSequenceCounter(up *parent) error {
	if p.PreservesVersions || p.opts.IgnoreSequenceCounters || up.lastSequential == nil || up.lastNumber() < up.sequence {
		return nil
	}
	text := fmt.Sprintf("%s is a sequential znode, but this server cannot set sequence counters. The counter of its parent would be %d, "+
		"so sequential creates there would get out of order and then fail with NodeExists. Nothing was written. "+
		"If nobody creates sequential znodes there, add --ignore-sequence-counters",
		QuotePath(up.lastSequential.Path), up.sequence)
	return up.lastSequential.errorWithLine(text)
}
