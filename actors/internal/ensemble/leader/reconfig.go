package leader

import (
	"cmp"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/config"
	"troupe/actors/internal/data/tree"
	"troupe/cluster/membership"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

// onValidateReconfig starts validating a reconfig. It asks the tree for the current membership, and whether the client may
// change it. The tree has applied all earlier records by the time it answers.
func (l *Leader) onValidateReconfig(c actor.Context, f zab.ValidateReconfig) {
	l.reconfig = f.Request
	c.Request(l.o.Tree, &tree.GetMembership{Auth: f.Request.Auth})
}

// onMembershipInfo validates the reconfig against the current membership, and computes the new one.
func (l *Leader) onMembershipInfo(c actor.Context, m *tree.MembershipInfo) {
	from, badFrom := l.currentMembership(m)
	// The leader itself has requested this reconfig, not a client.
	own := l.lastProposal != nil && l.reconfig.Request == l.lastProposal
	v := zab.ReconfigValidated{OldMembership: cmp.Or(m.Membership, from.String()),
		Denied: !m.CanReconfigure && !own && l.o.Zab.Flags&schema.FlagSkipACL == 0}
	req, err := wire.DecodeRequest(wire.OpReconfig, l.reconfig.Body)
	q, ok := req.(*wire.Reconfig)
	byOperator := ok && q.CutOperatorMark()
	reconfigure := membership.Reconfigure
	asKeeper := ok && !byOperator && l.o.ReconfigRules.AcceptKeeperFormat && membership.IsKeeperReconfig(q, l.reconfig.Flags&schema.FlagKeeperClient != 0)
	if asKeeper {
		reconfigure = membership.ReconfigureKeeperStyle
		v.Denied = v.Denied && !l.o.ReconfigRules.KeeperReconfigSkipsACL
	}
	var unproven []membership.Server
	switch {
	case err != nil || !ok:
		v.Err = wire.MarshallingError
	// Imported data has a config version but no stored membership. In that case, a reconfig that the leader itself has
	// requested skips the version check.
	case !config.MatchesConfigVersion(q.ConfigID, m.Version) && !(own && m.Membership == ""):
		v.Err = wire.BadVersion
	// Only ClickHouse Keeper's client may send "" for a null list.
	case !asKeeper && wire.HasEmptyMembership(l.reconfig.Body):
		v.Err = wire.BadArguments
	case badFrom != nil:
		v.Err = l.refuseReconfig(badFrom)
	default:
		to, err := reconfigure(from, q, l.o.ReconfigRules)
		if err == nil {
			change := membership.Change{From: from, To: to, Stated: membership.StatedServers(q, to), FromFile: m.Membership == ""}
			unproven, err = l.useReachableAddresses(&v, change, byOperator)
		}
		if err != nil {
			v.Err = l.refuseReconfig(err)
		}
	}
	v.Guarded = own || byOperator
	if len(unproven) > 0 && !v.Denied { // only an authorized client may make the leader dial an address
		l.probeAddresses(c, v, unproven)
		return
	}
	l.step(c, v)
}

// currentMembership returns the membership that a reconfig changes.
func (l *Leader) currentMembership(m *tree.MembershipInfo) (membership.Membership, error) {
	switch {
	case m.Membership != "":
		return membership.Parse(m.Membership)
	case l.o.Addresses != nil: // an edit of this server's file may not be in effect
		return l.o.Addresses.ActiveMembership(), nil
	}
	return l.o.InitialMembership, nil
}

// refuseReconfig logs why a reconfig is refused, and returns the code for the client.
func (l *Leader) refuseReconfig(why error) wire.ErrorCode {
	l.o.Logger.Warn().Str("code", "reconfig_refused").Err(why).Msg("a client's reconfiguration was refused")
	if code, ok := errors.AsType[wire.ErrorCode](why); ok {
		return code
	}
	return wire.BadArguments
}
