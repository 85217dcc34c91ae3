package schema

import (
	"slices"

	"troupe/wire"
)

// IsClientWrite reports whether r is a client's request to change znodes, whatever its result. Sessions do not count, because
// health checks open them. Nor does a multi that has only checks, such as the empty one with which a backup begins.
func (r *Record) IsClientWrite() bool {
	switch r.Op {
	case wire.OpCreateSession, wire.OpCloseSession, wire.OpDeleteContainer:
		return false
	case wire.OpMulti:
		request, _ := r.DecodedRequest() // a malformed request has changed nothing
		multi, isDecoded := request.(*wire.Multi)
		return isDecoded && slices.ContainsFunc(multi.Ops, func(op wire.Request) bool { return changesZnodes(op.Op()) })
	}
	return changesZnodes(r.Op)
}

func changesZnodes(op wire.OpCode) bool {
	return op.IsWrite() && op != wire.OpCheck && op != wire.OpCheckNotExists && op != wire.OpCheckStat
}
