package zab

import (
	"slices"

	"troupe/wire"
	"troupe/wire/schema"
)

// isOperatorReconfig reports whether a reconfig request is allowed although clients' reconfig is disabled: a super user
// has sent it with Troupe's own commands. Without that exception, an ensemble that has lost a voter could replace it
// only by a rolling restart, which loses the quorum. skipACL does not make everybody an operator.
func (r *reconfigurer) isOperatorReconfig(record *schema.Record) bool {
	isSuper := slices.ContainsFunc(record.Auth, func(id wire.ID) bool { return id.Scheme == "super" })
	isStandalone := len(r.config.AllServers()) < 2 && !r.o.HasQuorumPort
	if !isSuper || isStandalone {
		return false
	}
	request, err := wire.DecodeRequest(wire.OpReconfig, record.Body)
	q, ok := request.(*wire.Reconfig)
	return err == nil && ok && q.CutOperatorMark()
}
