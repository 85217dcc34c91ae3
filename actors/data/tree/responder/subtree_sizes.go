package responder

import "troupe/actors/data/tree/znode"

type (
	// MeasureSizes requests the sizes of up to Max znodes, starting at Cursor. See znode.Tree.SubtreeSizes.
	MeasureSizes struct {
		Cursor uint32
		Max    int
	}
	// SubtreeSizes is the reply to MeasureSizes: the number and size of znodes, and the cursor for the
	// next request.
	SubtreeSizes struct {
		znode.Sizes
		NextCursor uint32
	}
)

// MeasureSizes sums the sizes of up to m.Max znodes, starting at m.Cursor.
func (ins *inspector) MeasureSizes(m *MeasureSizes) *SubtreeSizes {
	s := &SubtreeSizes{}
	s.Sizes, s.NextCursor = ins.tree.SubtreeSizes(m.Cursor, m.Max)
	return s
}
