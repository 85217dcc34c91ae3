package link

import "troupe/wire/peermsg"

// SetSplitBrainProbeHandler sets the handler of split-brain probes: discovery requests in which another server describes its cluster id,
// history and configuration. If f is nil, such probes go to the handler set by SetDiscoveryHandler.
func (n *Network) SetSplitBrainProbeHandler(f func(DiscoveryCaller) peermsg.NodeInfo) {
	if f == nil {
		n.onProbe.Store(nil)
		return
	}
	n.onProbe.Store(&f)
}
