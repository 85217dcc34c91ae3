package members

import (
	"fmt"
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// UnlinkedMembers returns the members to which this server lacks a link. A standalone server's nil Ensemble has none.
func (e *Ensemble) UnlinkedMembers() (ids []wire.ServerID) {
	if e == nil {
		return nil
	}
	for _, s := range e.active.Load().Servers {
		if e.lacksLink(s.ID) {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// lacksLink reports whether the link to another member is down, although there should be one.
func (e *Ensemble) lacksLink(id wire.ServerID) bool {
	self := e.o.Config.MyID
	return id != self && e.o.Network.PeerHello(id) == nil && !e.QuorumConfig().BothObserve(self, id)
}

// observerDetails returns the details of all observers if the given process is one of them, and otherwise nil.
func (e *Ensemble) observerDetails(process uint64) map[wire.ServerID]peermsg.ServerDetails {
	observers := e.QuorumConfig().Observers
	isCaller := func(id wire.ServerID) bool {
		h := e.o.Network.PeerHello(id)
		return h != nil && h.ProcessID == process
	}
	if !slices.ContainsFunc(observers, isCaller) {
		return nil
	}
	all := make(map[wire.ServerID]peermsg.ServerDetails)
	for _, id := range observers {
		all[id], _ = e.o.State.PeerDetails(id)
	}
	return all
}

// learnObserverDetails takes a leader's word for the observers to which this server has no link. A leader of release 0.7.0
// tells nothing, and their details are then unknown rather than out of date.
func (e *Ensemble) learnObserverDetails(told map[wire.ServerID]peermsg.ServerDetails) {
	config := e.QuorumConfig()
	for _, id := range config.Observers {
		if self := e.o.Config.MyID; id != self && config.BothObserve(self, id) && e.o.Network.PeerHello(id) == nil {
			e.o.State.SetPeerDetails(id, told[id])
		}
	}
}

// OthersAreQuorum reports whether the members to which this server has a link are a quorum without it.
func (e *Ensemble) OthersAreQuorum() bool {
	config := e.QuorumConfig()
	linked := make(map[wire.ServerID]bool)
	for _, id := range config.AllVoters() {
		linked[id] = id != e.o.Config.MyID && e.o.Network.PeerHello(id) != nil
	}
	return config.Quorum().IsQuorum(linked)
}

// ClientPorts implements state.MemberAddresses.
func (e *Ensemble) ClientPorts(id wire.ServerID) string {
	if id == e.o.Config.MyID {
		return e.o.Config.ClientPortsSetting().Value
	}
	if e.lacksLink(id) {
		return ""
	}
	details, _ := e.o.State.PeerDetails(id)
	return details.ClientPorts
}

// RequestFailures implements state.MemberAddresses.
func (e *Ensemble) RequestFailures() []string { return e.o.Network.Requests().Failures() }

// conversionBlocker returns a reason to block the autopilot while some members still use server.N lines instead of
// ensemble.servers, or "" if none does. Blocking it lets the operator roll the conversion back.
func (e *Ensemble) conversionBlocker() string {
	for _, s := range e.active.Load().Servers {
		if h := e.o.Network.PeerHello(s.ID); h != nil && h.StaticMembership {
			return fmt.Sprintf("a conversion is in progress: server %d does not use ensemble.servers yet", s.ID)
		}
	}
	return ""
}
