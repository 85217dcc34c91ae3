package leader

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/membership"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

// AddressBook knows at which addresses the servers of an ensemble with server.N lines reach each other.
type AddressBook interface {
	// ActiveMembership returns the membership in effect.
	ActiveMembership() membership.Membership
	// Listings returns the addresses that this server and each connected server dial.
	Listings() membership.Listings
	// Reaches returns an error unless the connected server with the id of s answers at the address of s. If the
	// answer takes until ctx ends, the error is wire.ReconfigInProgress, and a later call gets the result.
	Reaches(ctx context.Context, s membership.Server) error
	// Corrected returns the active membership. due is true if the stored one has a wildcard for a server, although the
	// configuration files of that server and of another agree on its real address.
	Corrected() (list membership.Membership, version wire.Zxid, due bool)
}

const (
	// addressProbeWait is how long a change waits for the proof that a server answers at its new address. Writes are
	// queued meanwhile, so a change whose proof takes longer is refused, and passes when the command repeats it.
	addressProbeWait = time.Second
	// correctionInterval is the time between two attempts to correct a stored wildcard.
	correctionInterval = 10 * time.Second
)

// useReachableAddresses sets v.NewMembership, with the addresses at which the others reach each server. For an
// operator's change, it sets v.Replaced, and returns the connected servers that have yet to answer at their new address.
func (l *Leader) useReachableAddresses(v *zab.ReconfigValidated, change membership.Change, byOperator bool) (unproven []membership.Server, err error) {
	to := change.To
	var listings membership.Listings
	if l.o.Addresses != nil {
		listings = l.o.Addresses.Listings()
		if to, err = change.Reachable(listings); err != nil {
			return nil, err
		}
	}
	v.NewMembership = to.String()
	for _, s := range to.Servers {
		old, wasMember := change.From.Server(s.ID)
		_, connected := listings[s.ID]
		switch {
		case !byOperator, wasMember && old.SharesAddress(s):
		case connected && wasMember && listings.Dials(s): // the same server, as the others know it
		case connected && (!wasMember || old.HasWildcard()):
			unproven = append(unproven, s)
		case wasMember:
			v.Replaced = append(v.Replaced, s.ID)
		}
	}
	return unproven, nil
}

// probeAddresses sends addressesProbed once the servers have answered at their addresses. A link proves nothing about
// them: a non-member is dialed where it has connected from.
func (l *Leader) probeAddresses(c actor.Context, v zab.ReconfigValidated, servers []membership.Server) {
	self := c.Self()
	root := c.ActorSystem().Root
	book := l.o.Addresses
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), addressProbeWait)
		defer cancel()
		m := &addressesProbed{result: v}
		for _, s := range servers {
			if err := book.Reaches(ctx, s); err != nil {
				m.err = fmt.Errorf("the leader does not reach server %d at the address in the line server.%[1]d=%s: %w", s.ID, s.Line(), err)
				break
			}
		}
		root.Send(self, m)
	}()
}

func (l *Leader) onAddressesProbed(c actor.Context, m *addressesProbed) {
	if errors.Is(m.err, wire.ReconfigInProgress) {
		m.result.Err = wire.ReconfigInProgress
	} else if m.err != nil {
		m.result.Err = l.refuseReconfig(m.err)
	}
	l.step(c, m.result)
}

// correctStoredAddresses replaces a wildcard that an earlier release has stored, once the operator has corrected the
// configuration files.
func (l *Leader) correctStoredAddresses(c actor.Context) {
	if l.o.Addresses == nil || l.now() < l.nextCorrection || !l.zab.Serving() {
		return
	}
	list, version, due := l.o.Addresses.Corrected()
	if !due {
		return
	}
	l.nextCorrection = l.now() + correctionInterval
	l.o.Logger.Info().Str("code", "membership_address_corrected").
		Msg("the stored membership has a wildcard address; the leader proposes the address in the configuration files instead")
	q := (&wire.Reconfig{NewMembers: strings.TrimSpace(list.String()), ConfigID: int64(version)}).ByOperator()
	record := sessions.NewInternalRecord(0, 0, q)
	record.Auth = []wire.ID{{Scheme: "super"}} // as for an operator's command, reconfigEnabled does not matter
	l.submit(c, []schema.Record{record})
}
