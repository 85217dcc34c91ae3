package sim

import (
	"maps"
	"time"

	"troupe/cluster/election"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// initTimeout is the servers' initLimit: how long empty servers wait for unreachable voters before they bootstrap.
const initTimeout = 3 * time.Second

// learnPeerData tells the server's state machine whether a peer has data. A real server learns that from the peer's
// handshake (Hello), just before the link is up.
func (n *node) learnPeerData(other *node, peer wire.ServerID) {
	d := other.disk
	if last, _ := d.log.last(); last != 0 && d.logIntact {
		older, effects := n.machine.PeerHasData(d.ensemble)
		n.stepElector(election.PeerProbeResult{Peer: peer, Listening: true, HasData: true, HasOlderData: older})
		n.performNodeEffects(effects)
	}
}

// wipeMajority stops all servers, and wipes all but the one with the longest log. The remaining server starts late, or
// is partitioned, for up to two seconds, and no server may serve without its data. Later the operator restarts the
// empty servers with trustEmptyServers.
func (w *world) wipeMajority() {
	var full *node
	var has peermsg.LogPosition
	for _, n := range w.nodes {
		if n.alive {
			n.crash(false)
		}
		if p := n.position(); full == nil || quorum.ComparePositions(p.LogPosition(), has) > 0 {
			full, has = n, p.LogPosition()
		}
	}
	// No disk remembers an epoch that only the wiped servers have accepted, so the next leader may choose it again.
	isForgotten := func(e wire.Epoch, _ string) bool { return e > full.disk.accepted }
	maps.DeleteFunc(w.history.epochProposers, isForgotten)
	w.healed = max(w.healed, w.now+8*time.Second)
	late := w.randUpTo(2 * time.Second)
	if w.oneIn(2) {
		isolationFault(w, full, late)
		late = 0
	}
	w.after(late, full.boot)
	for _, n := range w.nodes {
		if n == full {
			continue
		}
		w.wipe(n)
		w.after(w.randBetween(4*time.Second, 6*time.Second), func() {
			n.trustsEmptyServers = true
			if n.alive {
				n.crash(false)
			}
			n.boot()
		})
	}
}
