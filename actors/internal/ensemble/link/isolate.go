package link

// Isolate takes all links down, and keeps them down until it is called with false. It needs no actor. Meanwhile the
// server sends no split-brain probes and answers no discovery requests, because it would claim a role that it has lost.
func (n *Network) Isolate(isolate bool) {
	if was := n.isolated.Swap(isolate); was || !isolate {
		return
	}
	for _, p := range n.peers.all() {
		p.closeStream()
	}
}

// IsIsolated implements peerrpc.Links.
func (n *Network) IsIsolated() bool { return n.isolated.Load() }
