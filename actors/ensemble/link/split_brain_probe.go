package link

import "troupe/wire/peermsg"

// OnProbe sets the handler of split brain probes, which are discovery requests with a lineage. While it is nil, they go
// to the discovery handler.
func (n *Network) OnProbe(f func(DiscoveryCaller) peermsg.NodeInfo) {
	if f == nil {
		n.onProbe.Store(nil)
		return
	}
	n.onProbe.Store(&f)
}
