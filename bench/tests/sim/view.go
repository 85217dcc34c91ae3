package sim

import (
	"troupe/cluster/handshake"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire/peermsg"
)

// fileLines returns the server's server.N lines, or the membership file of a self-managed member.
func (n *node) fileLines() membership.Membership {
	if n.selfManaged && n.hasMemberID() {
		return n.w.parse(n.disk.memberState.Config)
	}
	return n.w.parse(formatMembership(n.file, n.listedAt))
}

// loadView computes the view with which the server starts. The membership in its tree, if there is one, overrides it.
func (n *node) loadView() {
	n.startedWith = n.file
	n.admission = &membership.Admission{ReconfigEnabled: n.canReconfigure(), PeersKnowSecret: n.w.params.hasQuorumSecret, Former: n.disk.lastMembers}
	if n.standalone {
		n.view = membership.View{Quorum: singleServerConfig(n.id)}
		return
	}
	start := membership.Start{Self: n.id, SelfManaged: n.selfManaged, File: n.fileLines(),
		Rules: n.w.o.PlantedBug.alterFormerRules(n.disk.quorumRules), Last: n.disk.lastMembers}
	var err error
	if n.view, err = start.View(); err != nil {
		n.w.fail(NoPanicOrDecodeError, "%v: cannot parse the stored quorum rules: %v", n, err)
	}
	if n.w.o.PlantedBug == CountVotesByOwnFile {
		n.view = membership.NewView(start.Facts, n.file, nil, membership.View{})
	}
}

// applyRules puts quorum rules in effect, with the addresses that are known by now.
func (n *node) applyRules(c quorum.Config) {
	n.view = membership.NewView(n.view.Facts, c, n.peerFiles(), n.view)
	n.admission.OnViewChanged(n.view)
	n.storeMembers()
}

// storeMembers records the members of a server that serves.
func (n *node) storeMembers() {
	if n.serving && n.view.IsComplete() {
		n.disk.lastMembers = n.view.Membership
	}
}

// peerFiles returns the files of the linked peers.
func (n *node) peerFiles() []membership.ConfigFile {
	var hellos []*peermsg.Hello
	for _, s := range n.streams {
		if s != nil {
			hellos = append(hellos, &s.hellos[1-s.pair.side(n)])
		}
	}
	return handshake.FilesOf(hellos)
}

// routeTo reports whether the server lists another, and whether it would link to it at its real address.
func (n *node) routeTo(o *node) (listed, reaches bool) {
	address, listed := n.addresses()[o.id]
	if listed {
		return true, address == o.address()
	}
	address, admitted := n.admission.Admit(n.view.WithPeers(n.peerFiles()), o.quorumHello())
	return false, admitted && address == o.address()
}
