package backup

import "troupe/wire/schema"

// LogExtraction reads a subtree from a tree and the log records that follow it.
type LogExtraction struct{ extraction *subtreeExtraction }

// NewLogExtraction starts an extraction at the given tree, which it changes, and which must not be later than q.Target.Zxid.
func NewLogExtraction(q SubtreeSelection, tree ReplayTree) *LogExtraction {
	x := newSubtreeExtraction(q)
	x.tree = tree
	x.pastTarget = func(r *schema.Record) bool { return r.Zxid > q.Target.Zxid }
	return &LogExtraction{x}
}

// Step applies the next record, unless the tree already has it.
func (e *LogExtraction) Step(r *schema.Record) error { return e.extraction.step(r) }

// Subtree returns the result. gap, unless empty, says why the effects of the latest transactions are unknown.
func (e *LogExtraction) Subtree(gap string) (*ExtractedSubtree, error) {
	x := e.extraction
	if x.index == nil {
		x.capture()
	}
	if x.change != nil {
		if err := x.change.finish(); err != nil {
			return nil, err
		}
	}
	x.endHistory()
	if gap != "" {
		x.recordGap(nil, gap)
	}
	return &x.ExtractedSubtree, nil
}
