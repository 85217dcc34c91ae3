package responder

import "troupe/actors/data/tree/znode"

type (
	// MeasureSizes asks for the sizes of a range of znodes. Its fields are the arguments of znode.Tree.Sizes.
	MeasureSizes struct {
		Cursor uint32
		Max    int
	}
	// SubtreeSizes answers MeasureSizes, with the results of znode.Tree.Sizes.
	SubtreeSizes struct {
		ByParent   map[string]znode.Size
		NextCursor uint32
	}
)

// MeasureSizes sums up the sizes of some znodes.
func (ins *inspector) MeasureSizes(m *MeasureSizes) *SubtreeSizes {
	s := &SubtreeSizes{}
	s.ByParent, s.NextCursor = ins.tree.SubtreeSizes(m.Cursor, m.Max)
	return s
}
