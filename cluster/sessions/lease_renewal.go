package sessions

import (
	"time"

	"troupe/wire/peermsg"
)

// The acknowledgement of touches is a sync that follows them. The leader of every release handles the two in order, and
// answers a sync only after a quorum has confirmed that it leads.

// A sync costs a round trip to all voters, so one sync serves the touches of up to maxRenewalDelay. A lease with less
// than urgentBelow left does not wait for that.
const (
	maxRenewalDelay = 2 * time.Second
	urgentBelow     = 3 * time.Second
)

// Renewal is the leader's acknowledgement of touches.
type Renewal struct{ touches []*Touch }

func (Renewal) answer() {}

// Apply renews the leases of the touched sessions.
func (r Renewal) Apply(now time.Time) {
	for _, t := range r.touches {
		t.Lease.Renew(t.At, now)
	}
}

// renewalQueue holds the touches whose acknowledgement has not been requested yet.
type renewalQueue struct {
	touches []*Touch
	dueAt   time.Time
}

// AwaitRenewal adds a touch to the next RenewalRequest, which must not precede the touch on its way to the leader. It
// reports whether that request is due at once.
func (f *Forwarder) AwaitRenewal(t *Touch) (urgent bool) {
	if t.Lease == nil {
		return false
	}
	delay := min(max(t.Lease.Remaining(t.At)-urgentBelow, 0)/4, maxRenewalDelay)
	q := &f.renewals
	if due := t.At.Add(delay); len(q.touches) == 0 || due.Before(q.dueAt) {
		q.dueAt = due
	}
	q.touches = append(q.touches, t)
	return delay == 0
}

// RenewalRequest returns the sync that asks the leader to acknowledge the touches so far, or nil if none is due. The reply
// becomes a Renewal.
func (f *Forwarder) RenewalRequest(now time.Time) *peermsg.SyncRequest {
	if len(f.renewals.touches) == 0 || now.Before(f.renewals.dueAt) {
		return nil
	}
	f.lastRequestID++
	id := f.lastRequestID | independentSyncBit | peermsg.LeaseRenewalBit
	f.pendingSyncs[id] = Renewal{f.renewals.touches}
	f.renewals = renewalQueue{}
	return &peermsg.SyncRequest{JoinAttemptID: f.join, RequestID: id}
}
