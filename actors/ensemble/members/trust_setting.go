package members

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"troupe/wire"
)

// trustSetting knows which servers have trustEmptyServers in their configuration.
type trustSetting struct {
	o          Options
	trustIsSet atomic.Bool

	mu         sync.Mutex
	setAtPeers map[wire.ServerID]bool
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
