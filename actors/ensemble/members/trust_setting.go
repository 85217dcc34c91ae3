package members

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"troupe/actors/config"
	"troupe/actors/sys/coalesce"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

// trustCheckInterval is how often the configuration file is read for trustEmptyServers.
const trustCheckInterval = time.Second

// trustSetting knows which servers have trustEmptyServers in their configuration. It follows the file, because operators
// add and remove the line on servers that they do not restart, and the file decides about the next start.
type trustSetting struct {
	o          Options
	trustIsSet atomic.Bool

	mu         sync.Mutex
	setAtPeers map[wire.ServerID]bool
}

// watchTrust keeps trustIsSet up to date until ctx ends, and calls checked after each look at the file.
func (t *trustSetting) watchTrust(ctx context.Context, checked func()) {
	key := config.NewTrustWatcher(t.o.Config)
	for {
		t.trustIsSet.Store(key.IsSet())
		checked()
		if ctxtime.Sleep(ctx, coalesce.Next(trustCheckInterval)) != nil {
			return
		}
	}
}

func (t *trustSetting) notePeer(id wire.ServerID, isSet bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if isSet {
		t.setAtPeers[id] = true
	} else {
		delete(t.setAtPeers, id)
	}
}

// TrustingServers implements state.MemberAddresses.
func (t *trustSetting) TrustingServers() []wire.ServerID {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.setAtPeers, func(id wire.ServerID, _ bool) bool { return t.o.Network.PeerHello(id) == nil })
	ids := slices.Collect(maps.Keys(t.setAtPeers))
	if t.trustIsSet.Load() {
		ids = append(ids, t.o.Config.MyID)
	}
	slices.Sort(ids)
	return ids
}

// recordTrust stores whether trustEmptyServers may override the stored quorum rules at the next start.
func (a *membersActor) recordTrust() {
	allowed := membership.AllowsOverride(a.overrideAllowed, a.trustIsSet.Load(), a.o.State.Role().HasQuorum())
	if allowed == a.overrideAllowed || a.active.Load().Source != membership.FromStoredRules {
		return
	}
	a.overrideAllowed = allowed
	a.write(func() {
		if err := a.updateMemberState(func(p *bootstrap.MemberState) { p.OverrideAllowed = allowed }); err != nil {
			a.o.Log.Warn().Str("code", "membership_not_stored").Err(err).Msg("cannot record in dataDir whether trustEmptyServers is set")
		}
	})
}
