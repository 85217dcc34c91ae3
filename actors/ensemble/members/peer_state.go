package members

import (
	"fmt"
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// linkedPeers says which members are linked, and what they have announced.
type linkedPeers struct {
	o    Options
	view *activeView
}

// UnlinkedMembers returns the members to which this server lacks a link.
func (l *linkedPeers) UnlinkedMembers() (ids []wire.ServerID) {
	for _, s := range l.view.active.Load().Servers {
		if l.lacksLink(s.ID) {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// lacksLink reports whether the link to another member is down or silent, although there should be one.
func (l *linkedPeers) lacksLink(id wire.ServerID) bool {
	self := l.o.Config.MyID
	return id != self && !l.o.Network.IsHeard(id) && !l.view.QuorumConfig().BothObserve(self, id)
}

// observerDetails returns the details of all observers if the given process is one of them, and otherwise nil.
func (l *linkedPeers) observerDetails(process uint64) map[wire.ServerID]peermsg.ServerDetails {
	observers := l.view.QuorumConfig().Observers
	isCaller := func(id wire.ServerID) bool {
		h := l.o.Network.PeerHello(id)
		return h != nil && h.ProcessID == process
	}
	if !slices.ContainsFunc(observers, isCaller) {
		return nil
	}
	all := make(map[wire.ServerID]peermsg.ServerDetails)
	for _, id := range observers {
		all[id], _ = l.o.State.PeerDetails(id)
	}
	return all
}

// learnObserverDetails takes a leader's word for the observers to which this server has no link.
func (l *linkedPeers) learnObserverDetails(told map[wire.ServerID]peermsg.ServerDetails) {
	config := l.view.QuorumConfig()
	for _, id := range config.Observers {
		if self := l.o.Config.MyID; id != self && config.BothObserve(self, id) && l.o.Network.PeerHello(id) == nil {
			l.o.State.SetPeerDetails(id, told[id])
		}
	}
}

// OthersAreQuorum reports whether the members to which this server has a link are a quorum without it.
func (l *linkedPeers) OthersAreQuorum() bool {
	config := l.view.QuorumConfig()
	linked := make(map[wire.ServerID]bool)
	for _, id := range config.AllVoters() {
		linked[id] = id != l.o.Config.MyID && l.o.Network.IsHeard(id)
	}
	return config.Quorum().IsQuorum(linked)
}

// ClientPorts implements state.MemberAddresses.
func (l *linkedPeers) ClientPorts(id wire.ServerID) string {
	if id == l.o.Config.MyID {
		return l.o.Config.ClientPortsSetting().Value
	}
	if l.lacksLink(id) {
		return ""
	}
	details, _ := l.o.State.PeerDetails(id)
	return details.ClientPorts
}

// RequestFailures implements state.MemberAddresses.
func (l *linkedPeers) RequestFailures() []string { return l.o.Network.Requests().Failures() }

// conversionBlocker returns a reason to block the autopilot while some members still use server.N lines instead of
// ensemble.servers, or "" if none does. Blocking it lets the operator roll the conversion back.
func (l *linkedPeers) conversionBlocker() string {
	for _, s := range l.view.active.Load().Servers {
		if h := l.o.Network.PeerHello(s.ID); h != nil && h.StaticMembership {
			return fmt.Sprintf("a conversion is in progress: server %d does not use ensemble.servers yet", s.ID)
		}
	}
	return ""
}
