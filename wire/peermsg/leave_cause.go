package peermsg

import "strings"

// LeaveCause is why a leader or a learner ends its role.
type LeaveCause uint8

// The causes. A leader's role never ends with LeaveOther.
const (
	LeaveOther             LeaveCause = iota
	LeaveStopped                      // the leader's server is shutting down
	LeaveQuorumLost                   // the leader cannot reach a quorum
	LeaveLeaderUnreachable            // the learner cannot reach the leader
	LeaveHandover                     // the leader has stepped down by its own decision, or has not said why
	LeaveByOperator                   // an operator has asked the leader to step down
	LeaveSlowDisk                     // the leader has stepped down because its disk is slow
	LeaveRemoved                      // the leader is no longer a voter
	LeaveSlowLinks                    // the leader has stepped down because its links are slow
	LeaveSuperseded                   // another server has a later epoch, log or configuration, or the votes of a quorum
	LeaveDiverged                     // the servers' logs or trees differ
)

// leaveTokens are how a Leave encodes its cause. The receiver compares the text, so
// these are constants of the protocol and never reworded. A token may be followed by more text. The first match counts.
var leaveTokens = []struct {
	token string
	cause LeaveCause
}{
	{"handed over to shut down", LeaveStopped},
	{"handed over at an operator's request", LeaveByOperator},
	{"handed over because of a slow disk", LeaveSlowDisk},
	{"handed over because of slow links", LeaveSlowLinks},
	{"handed over after its removal", LeaveRemoved},
	{"handed over", LeaveHandover},
	{"a quorum cannot be reached", LeaveQuorumLost},
	{"superseded: ", LeaveSuperseded},
	{"diverged: ", LeaveDiverged},
	{"stopped", LeaveStopped},
	{"the leader is stopping", LeaveStopped},
}

// NewLeave returns the Leave for a cause. reason is sent only if the cause has no token, or one that ends in a colon.
func NewLeave(attempt JoinAttemptID, cause LeaveCause, reason string) *Leave {
	for _, t := range leaveTokens {
		switch {
		case t.cause != cause:
		case strings.HasSuffix(t.token, ": "):
			return &Leave{JoinAttemptID: attempt, Reason: t.token + reason}
		default:
			return &Leave{JoinAttemptID: attempt, Reason: t.token}
		}
	}
	return &Leave{JoinAttemptID: attempt, Reason: reason}
}

// LagSuffix ends the reason with which a leader of any release dismisses a learner that lags by syncLimit.
const LagSuffix = "(syncLimit)"

// IsForLag reports whether the leader dismisses the learner because it cannot keep up.
func (m *Leave) IsForLag() bool { return strings.HasSuffix(m.Reason, LagSuffix) }

// Cause decodes the cause of a Leave from any release. No other code may interpret Reason.
func (m *Leave) Cause() LeaveCause {
	for _, t := range leaveTokens {
		if strings.HasPrefix(m.Reason, t.token) {
			return t.cause
		}
	}
	return LeaveOther
}
