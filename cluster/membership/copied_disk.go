package membership

import (
	"fmt"
	"net/netip"
	"slices"
)

// namesFormerPeer reports whether the file shows that the server still runs among the members with which it last served.
// Otherwise its disk may be a copy for a test system, so it must not dial their stored addresses.
//
// The server's own line counts only if the edit leaves no other. It proves little: 0.0.0.0 fits any machine.
func (s Start) namesFormerPeer() bool {
	return slices.ContainsFunc(s.File.Servers, func(line Server) bool {
		isEvidence := line.ID != s.Self || len(s.File.Servers) == 1
		return isEvidence && s.Last.hasMachineOf(line)
	})
}

// hasMachineOf reports whether a member is at the address in a line, under any id. An address that is local to each
// machine counts only if no member has a better one.
func (l Membership) hasMachineOf(line Server) bool {
	isLocal := line.scope() != networkScope && slices.ContainsFunc(l.Servers, func(o Server) bool { return o.scope() == networkScope })
	return !isLocal && slices.ContainsFunc(l.Servers, line.SharesAddress)
}

// CheckLoggedMachines returns an error if the log has the membership of other machines than those in the file. The server
// could only dial those machines, so it must not start. lookup returns a host's IP addresses, or none if it fails.
//
// The file has had no effect since the first reconfiguration, so it may merely be outdated, or use other names for the
// same machines. In any doubt, a member starts.
func (s Start) CheckLoggedMachines(lookup func(host string) []netip.Addr) error {
	logged := s.Logged
	if len(s.Pending) > 0 {
		logged = s.Pending[len(s.Pending)-1]
	}
	switch {
	case s.SelfManaged, len(s.Last.Servers) == 0, logged.QuorumConfig().IsSoleQuorum(s.Self):
		return nil
	case slices.ContainsFunc(s.File.Servers, logged.CorrectedBy(s.File).hasMachineOf), !s.mayHaveMoved(logged):
		return nil
	}
	theirs, _ := logged.resolve(lookup)
	ours, isComplete := s.File.resolve(lookup)
	// A container's name resolves only while it runs, so the first of several copies never finds the others.
	mayNameMember := !isComplete && logged.Lists(s.Self)
	if len(theirs) == 0 || mayNameMember || slices.ContainsFunc(ours, func(ip netip.Addr) bool { return slices.Contains(theirs, ip) }) {
		return nil
	}
	return fmt.Errorf("this server's data belongs to an ensemble whose servers are\n%sbut zoo.cfg lists only other machines. "+
		"If this server is a member, put these lines into zoo.cfg. If its disk is a copy, see Build a test system in 'troupe help membership'",
		FormatServers(logged.Servers))
}

// mayHaveMoved reports whether there is more against the server than a file whose peers have all been replaced.
func (s Start) mayHaveMoved(logged Membership) bool {
	own, _ := s.File.Server(s.Self)
	switch {
	case len(logged.Servers) == 0:
		return false
	case s.LastSelf != s.Self:
		return true
	case !logged.Lists(s.Self), s.Baseline.Lines.String() == s.File.String():
		return false
	case s.Baseline.IsKnown():
		return !slices.ContainsFunc(s.File.Servers, s.Baseline.Lines.hasMachineOf)
	}
	return own.scope() == networkScope
}

// resolve returns the members' IP addresses, apart from wildcards, and whether all hosts were found.
func (l Membership) resolve(lookup func(host string) []netip.Addr) (all []netip.Addr, isComplete bool) {
	isComplete = true
	for _, s := range l.Servers {
		if !s.HasWildcard() {
			ips := lookup(s.Host)
			all = append(all, ips...)
			isComplete = isComplete && len(ips) > 0
		}
	}
	return all, isComplete
}
