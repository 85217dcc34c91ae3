package members

import (
	"cmp"
	"crypto/rand"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/bootstrap"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A self-managed member persists its own id and the membership, which its start needs before the data are recovered. A
// member of a static ensemble does so too, although it never uses them. That allows a rolling conversion from server.N
// lines to ensemble.servers, in which each server restarts as the same member.

// removalCheckInterval is the interval between checkRemoval messages.
const removalCheckInterval = 500 * time.Millisecond

// memberFile reads and writes the membership file.
type memberFile struct {
	o      Options
	stored metadata.Membership // as of startup
}

// loadMemberState reads the membership file.
func (f *memberFile) loadMemberState() (err error) {
	cfg := f.o.Config
	files := f.o.Persistence.Files
	if err := metadata.MergeLegacyAbsentVoters(cfg.DataDir, files); err != nil && !errors.Is(err, persistence.ErrDamaged) {
		return err
	}
	f.stored, err = metadata.MembershipOf(cfg.DataDir, files)
	if errors.Is(err, persistence.ErrDamaged) && !cfg.Gather.Enabled() {
		f.o.logDiscarded(metadata.MembershipFile.Name)
		return metadata.SetMembership(cfg.DataDir, files, metadata.Membership{})
	}
	return err
}

// updateMemberState applies change to the membership file. It must run within membersActor.write.
func (f *memberFile) updateMemberState(change func(*bootstrap.MemberState)) error {
	stored, err := metadata.MembershipOf(f.o.Config.DataDir, f.o.Persistence.Files)
	if err != nil {
		return err
	}
	state := bootstrap.MemberState(stored)
	change(&state)
	if state == bootstrap.MemberState(stored) {
		return nil
	}
	return metadata.SetMembership(f.o.Config.DataDir, f.o.Persistence.Files, metadata.Membership(state))
}

func (a *membersActor) onRoleServing(c actor.Context) {
	a.servingSince = time.Now()
	a.storeInitialRule()
	a.storeMemberState(c, true, 0)
	mayRejoin := a.stored.Leaving || a.o.Config.Gather.Rejoin
	if a.o.Config.Gather.Enabled() && mayRejoin {
		c.Send(c.Self(), &checkRemoval{a.servingSince})
	}
}

// onCheckRemoval checks whether a server that may have been removed is still a member, or must rejoin.
func (a *membersActor) onCheckRemoval(c actor.Context, m *checkRemoval) {
	if m.servingSince != a.servingSince || !a.o.State.Role().HasQuorum() {
		return
	}
	servedFor := time.Since(a.servingSince)
	a.storeMemberState(c, true, servedFor)
	if servedFor < bootstrap.LeaveRequestExpiry || !a.active.Load().Lists(a.o.Config.MyID) {
		sendAfter(c, removalCheckInterval, m)
	}
}

// storeMemberState persists the active membership, and tells the parent if the server has to rejoin.
func (a *membersActor) storeMemberState(c actor.Context, serves bool, servedFor time.Duration) {
	cfg := a.o.Config
	active := a.active.Load()
	parent := c.Parent()
	if !cfg.Gather.Enabled() {
		a.writeMetadata("membership_not_stored", func() error { return a.storeStaticMember(active, a.hold.isActive()) })
		return
	}
	applied := wire.Zxid(a.o.State.AppliedZxid.Load())
	o := bootstrap.MembershipObservation{
		Config: active.String(), InMembership: active.Lists(cfg.MyID), ServedFor: servedFor,
		AlwaysRejoin: cfg.Gather.Rejoin, ConfigIsFinal: serves && membership.ReconfigIsComplete(active.Version, applied),
	}
	var warning health.Reason
	if !o.InMembership {
		warning = reason.NotAMember.New()
	}
	a.o.State.Warnings.Set(cfg.MyID, warning)
	a.writeMetadata("membership_not_stored", func() error {
		if a.active.Load() != active { // a later membership is about to be stored
			return nil
		}
		o.Leaving = a.published.Load().request == peermsg.RequestLeave // a repeated write must not undo a later request
		rejoin := false
		err := a.updateMemberState(func(p *bootstrap.MemberState) { rejoin = p.Observe(o) })
		if err == nil && rejoin {
			a.root.Send(parent, &Removed{})
		}
		return err
	})
}

// storeStaticMember persists the id and the membership of a member of a static ensemble.
func (f *memberFile) storeStaticMember(active *membership.View, isHeld bool) error {
	self := f.o.Config.MyID
	if !active.IsComplete() { // the stored lines may be the only record of a voter's address
		return nil
	}
	return f.updateMemberState(func(p *bootstrap.MemberState) {
		p.DiskID = cmp.Or(p.DiskID, rand.Text())
		p.ServerID = self
		p.Config = active.AsStored().String()
		if !isHeld { // the copy of a sole voter serves all the same
			p.FileLines = active.File.String()
		}
		p.Leaving = false
		p.HasLeft = false
	})
}

// storeInitialRule records the first voters of a self-managed server that serves, so that it does not start standalone.
func (a *membersActor) storeInitialRule() {
	active := a.active.Load()
	if !a.o.Config.Gather.Enabled() || active.Version != 0 || a.initialRuleStored {
		return
	}
	a.initialRuleStored = true
	a.writeMetadata("quorum_rules_not_stored", func() error {
		return metadata.SetQuorumRules(a.o.Config.DataDir, a.o.Persistence.Files, active.Quorum.Rules())
	})
}
