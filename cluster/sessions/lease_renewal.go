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

// ContactCheck asks a server's role for a renewal at once, even if no lease needs one. Its acknowledgement proves that the server
// has been in touch with its leader after the check was made.
type ContactCheck struct {
	OnConfirmed func() // called by the role's driver, so it must not block
}

// Renewal is the leader's acknowledgement of touches.
type Renewal struct {
	touches []*Touch
	check   *ContactCheck // may be nil
}

func (Renewal) answer() {}

// Apply renews the leases of the touched sessions.
func (r Renewal) Apply(now time.Time) {
	for _, t := range r.touches {
		t.Lease.Renew(t.At, now)
	}
	if r.check != nil {
		r.check.OnConfirmed()
	}
}

// renewalQueue holds the touches whose acknowledgement has not been requested yet.
type renewalQueue struct {
	Renewal
	dueAt time.Time
}

func (q *renewalQueue) isDue(now time.Time) bool {
	return q.check != nil || len(q.touches) > 0 && !now.Before(q.dueAt)
}

// AwaitContact makes the next RenewalRequest due at once. The check replaces any earlier one that has not been sent.
func (f *Forwarder) AwaitContact(check *ContactCheck) { f.renewals.check = check }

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
	if !f.renewals.isDue(now) {
		return nil
	}
	f.lastRequestID++
	id := f.lastRequestID | independentSyncBit | peermsg.LeaseRenewalBit
	f.pendingSyncs[id] = f.renewals.Renewal
	f.renewals = renewalQueue{}
	return &peermsg.SyncRequest{JoinAttemptID: f.join, RequestID: id}
}
