package zab

import (
	"fmt"
	"maps"
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// digestChecker compares the digests of the servers' trees, and disconnects the servers whose digest differs from the
// quorum's.
type digestChecker struct {
	*tenure

	comparison *digestComparison // the latest comparison, or nil
}

// digestComparison is a comparison of the servers' trees at one zxid, by their digests.
type digestComparison struct {
	zxid  wire.Zxid
	value uint64
}

// onOwnDigest asks all servers for their digest at the same zxid.
func (d *digestChecker) onOwnDigest(e OwnDigest, out []Effect) []Effect {
	if d.phase != broadcasting {
		return out
	}
	d.comparison = &digestComparison{e.Zxid, e.Value}
	for _, id := range d.joinOrder {
		n := d.learners[id]
		n.digest = nil
		if n.stage == stageServing {
			out = append(out, Send{id, &peermsg.DigestRequest{JoinAttemptID: n.joinAttempt, Zxid: e.Zxid}})
		}
	}
	return out
}

func (d *digestChecker) onDigest(n *learner, m *peermsg.Digest, out []Effect) []Effect {
	n.applied = max(n.applied, m.Zxid)
	if d.comparison == nil || m.Zxid != d.comparison.zxid || n.stage != stageServing {
		return out
	}
	n.digest = &m.Value
	return d.findQuorumDigest(out)
}

// findQuorumDigest finds the digest on which a quorum agrees. Servers with a different digest must replace their tree with a
// snapshot. If no digest has a quorum, all servers stop serving and keep their trees.
func (d *digestChecker) findQuorumDigest(out []Effect) []Effect {
	equals := map[uint64]map[wire.ServerID]bool{d.comparison.value: {d.o.Self: true}}
	missing := false
	for _, id := range d.joinOrder {
		n := d.learners[id]
		switch {
		case !n.isVoter || n.stage != stageServing:
		case n.digest == nil:
			missing = true
		default:
			if equals[*n.digest] == nil {
				equals[*n.digest] = make(map[wire.ServerID]bool)
			}
			equals[*n.digest][id] = true
		}
	}
	for _, value := range slices.Sorted(maps.Keys(equals)) {
		if d.quorum.IsQuorum(equals[value]) {
			return d.disconnectMismatched(value, out)
		}
	}
	if missing || len(equals) == 1 {
		return out
	}
	for _, id := range d.joinOrder {
		out = append(out,
			Send{id, &peermsg.DigestMismatch{JoinAttemptID: d.learners[id].joinAttempt, Zxid: d.comparison.zxid, Value: d.comparison.value, NoQuorum: true}})
	}
	return d.end(RoleEnded{Cause: peermsg.LeaveDiverged,
		Reason: fmt.Sprintf("at %v the trees' digests differ and none has a quorum: %x here",
			d.comparison.zxid, d.comparison.value), Halt: true}, out)
}

// disconnectMismatched disconnects the servers whose digest differs from the quorum's; they rejoin and get a snapshot. If the leader's
// own digest differs, it steps down.
func (d *digestChecker) disconnectMismatched(right uint64, out []Effect) []Effect {
	if d.comparison.value != right {
		return d.end(RoleEnded{Cause: peermsg.LeaveDiverged,
			NeedSnapshot: true, Reason: fmt.Sprintf("at %v the tree's digest is %x, a quorum has %x",
				d.comparison.zxid, d.comparison.value, right)}, out)
	}
	for _, id := range slices.Clone(d.joinOrder) {
		n := d.learners[id]
		if n == nil || n.digest == nil || *n.digest == right {
			continue
		}
		out = append(out, Send{id, &peermsg.DigestMismatch{JoinAttemptID: n.joinAttempt, Zxid: d.comparison.zxid, Value: right}})
		out = d.onDisconnected(id, out)
		if d.phase == ended {
			return out
		}
	}
	return out
}
