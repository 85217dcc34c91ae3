package backup

import (
	"troupe/actors/data/tree/znode"
	"troupe/wire/schema"
)

// LogExtraction reads a subtree from a tree and the log records that follow it.
type LogExtraction struct{ extraction subtreeExtraction }

// NewLogExtraction starts an extraction at the given tree, which it changes. It copies the subtree at the last record
// up to q.Target.Zxid, or at once if the tree is already later.
func NewLogExtraction(q SubtreeSelection, tree *znode.Tree) *LogExtraction {
	return &LogExtraction{subtreeExtraction{SubtreeSelection: q, tree: tree,
		pastTarget: func(r *schema.Record) bool { return r.Zxid > q.Target.Zxid }}}
}

// Step applies the next record, unless the tree already has it.
func (e *LogExtraction) Step(r *schema.Record) error { return e.extraction.step(r) }

// Subtree returns the result, which the caller may amend before it calls AddGap.
func (e *LogExtraction) Subtree() *ExtractedSubtree {
	if e.extraction.index == nil {
		e.extraction.capture()
	}
	e.extraction.endHistory()
	return &e.extraction.ExtractedSubtree
}

// AddGap records that the effects of some transactions after the recovery target are unknown.
func (e *LogExtraction) AddGap(why string) { e.extraction.recordGap(nil, why) }
