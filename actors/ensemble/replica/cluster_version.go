package replica

import (
	"troupe/cluster/zab"
	"troupe/wire"
)

// peerClusterVersion returns the highest cluster version that a peer has last announced, or 0.
func (r *Replica) peerClusterVersion(id wire.ServerID) uint8 {
	details, _ := r.o.State.PeerDetails(id) // the details of an unknown peer are zero
	return details.MaxClusterVersion
}

// publishInitialVersion sets state.Server.HasInitialVersion. A standalone server has no cluster id that could be marked.
func (r *Replica) publishInitialVersion(imported bool) {
	has := func() bool { return imported }
	if e := r.ensemble; e != nil {
		has = func() bool { return zab.HasBootstrapMark(e.StoredClusterID()) }
	}
	r.o.State.HasInitialVersion.Store(&has)
}
