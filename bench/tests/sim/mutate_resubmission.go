package sim

import (
	"slices"

	"troupe/actors/clientconn/session/connection"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// alterResubmission lets a planted bug alter a connection's resubmission, which is the first of the effects.
func (m PlantedBug) alterResubmission(effects []connection.Effect) []connection.Effect {
	switch m {
	case IgnoreUnansweredWrites:
		return effects[1:]
	case ResubmitInReverse:
		slices.Reverse(effects[0].(*sessions.Submit).Requests)
	case DisconnectWriters:
		effects[0] = connection.CloseNow{CloseReason: &connection.CloseReason{Reason: connection.WriteOutcomeUnknown}}
	}
	return effects
}

// answeredWrites returns how many of a connection's writes count as answered, given how many the tree has applied.
func (m PlantedBug) answeredWrites(c *conn, applied int) int {
	if m == ResubmitAppliedWrites && !c.IsServing() {
		return 0
	}
	return applied
}

// hidesMove reports whether a server fails to notice that a record moves a session away from one of its connections.
func (m PlantedBug) hidesMove(n *node, r *schema.Record) bool {
	isOlder := func(c *conn) bool { return c.session == r.Session && c.generation < r.SessionGeneration }
	switch m {
	case ServeMovedSession:
		return r.Op != wire.OpCreateSession && slices.ContainsFunc(n.conns, isOlder)
	case IgnoreSessionClaims:
		return r.IsSessionClaim() && slices.ContainsFunc(n.conns, isOlder)
	}
	return false
}
