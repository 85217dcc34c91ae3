package responder

import (
	"troupe/wire"
	"troupe/wire/schema"
)

func (rd *reader) getKind(q *wire.GetNodeKind, auth []wire.ID) (wire.Body, wire.ErrorCode) {
	var z schema.Znode
	if _, code := rd.view.lookupReadable(q.Path, wire.PermRead, auth, &z); code != wire.OK {
		return nil, code
	}
	reply := &wire.NodeKindReply{Kind: z.Kind}
	if z.Kind == wire.TTL {
		reply.TTL = z.OwnerOrTTL
	}
	return reply, wire.OK
}
