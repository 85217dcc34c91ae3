package httpapi

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"troupe/actors/state"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// lookupTimeout is the timeout for resolving a member's host name.
const lookupTimeout = time.Second

func (s *commandService) leader(q *commandRequest, o *orderedObject) {
	f := s.o.Info
	if !f.Config.Ensemble() {
		o.put("error", "server is not initialized") // ZooKeeper's error message on a standalone server
		return
	}
	id := wire.ServerID(f.State.Leader.Load())
	o.put("is_leader", f.Mode() == state.RoleLeader)
	o.put("leader_id", int64(id))
	host := ""
	if one, listed := f.ActiveConfig().List().Server(id); listed {
		host = address(q.Context(), one.Host)
	}
	o.put("leader_ip", host)
}

// address returns the IP address of a host, or its name if no address is found.
func address(ctx context.Context, host string) string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if found, err := net.DefaultResolver.LookupHost(ctx, host); err == nil && len(found) > 0 {
		return found[0]
	}
	return host
}

// observers lists the learners without a vote that are synchronized with this server, which only a leader has.
func (s *commandService) observers(_ *commandRequest, o *orderedObject) {
	f := s.o.Info
	var learners []peermsg.LearnerProgress
	if f.Mode() == state.RoleLeader {
		learners, _ = f.State.LearnerReports.Load()
	}
	members := f.ActiveConfig().List()
	list := []orderedObject{}
	for _, learner := range learners {
		address := "" // unknown until the learner is a member
		isVoter := false
		if member, listed := members.Server(learner.Server); listed {
			address = hostPorts(member, quorumPort)[0]
			isVoter = member.IsVoter()
		}
		if learner.Serving && !isVoter {
			list = append(list, orderedObject{{"remote_socket_address", address}, {"sid", int64(learner.Server)},
				{"queued_packets", max(learner.MissingRecords, 0)}, {"last_zxid", int64(learner.AckedZxid)}})
		}
	}
	o.put("synced_observers", int64(len(list)))
	o.put("observers", list)
}

// resetObservers is a no-op: there are no per-observer counters.
func (s *commandService) resetObservers(*commandRequest, *orderedObject) {}

func (s *commandService) votingView(_ *commandRequest, o *orderedObject) {
	view, members := orderedObject{}, s.o.Info.ActiveConfig()
	if members.Ensemble() {
		for _, one := range members.Servers {
			if one.IsVoter() {
				view.put(strconv.FormatInt(int64(one.ID), 10), s.voterJSON(one))
			}
		}
	}
	o.put("current_config", view)
}

func (s *commandService) voterJSON(one membership.Server) (o orderedObject) {
	o.put("server_addresses", hostPorts(one, quorumPort))
	o.put("election_addresses", hostPorts(one, electionPort))
	o.put("client_address", s.clientAddress(one))
	o.put("learner_type", one.Role.String())
	return o
}

// clientAddress returns a member's client address, or "" if it is unknown. If this server's own server.N line has no
// client address, the settings clientPortAddress and clientPort are used.
func (s *commandService) clientAddress(one membership.Server) string {
	if c := s.o.Info.Config; one.ClientPort == 0 && one.ID == c.MyID {
		one.ClientAddress, one.ClientPort = c.ClientAddress, c.ClientPort
	}
	if one.ClientPort == 0 {
		return ""
	}
	return hostPort(membership.HostOrWildcard(one.ClientAddress), one.ClientPort)
}

func quorumPort(a membership.Address) int   { return a.QuorumPort }
func electionPort(a membership.Address) int { return a.ElectionPort }

// hostPorts returns host:port of each address of a server.
func hostPorts(one membership.Server, port func(membership.Address) int) (all []string) {
	for _, a := range one.Addresses() {
		all = append(all, hostPort(a.Host, port(a)))
	}
	return all
}

func hostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

func (s *commandService) zabState(_ *commandRequest, o *orderedObject) {
	f := s.o.Info
	if !f.Config.Ensemble() {
		o.put("voting", false)
		o.put("zabstate", "")
		return
	}
	self, applied := f.ActiveConfig().Self(), wire.Zxid(f.State.AppliedZxid.Load())
	o.put("myid", int64(f.Config.MyID))
	o.put("is_leader", f.Mode() == state.RoleLeader)
	o.put("quorum_address", memberAddressesJSON(self, quorumPort))
	o.put("election_address", memberAddressesJSON(self, electionPort))
	o.put("client_address", s.clientAddress(self))
	o.put("voting", self.IsVoter())
	o.put("last_zxid", applied.String())
	o.put("zab_epoch", int64(applied.Epoch()))
	o.put("zab_counter", int64(applied.Counter()))
	o.put("zabstate", f.ZabPhase())
}

// memberAddressesJSON returns a member's quorum or election addresses in the JSON format of ZooKeeper's zabstate command. As in
// ZooKeeper, all of them are listed as reachable.
func memberAddressesJSON(one membership.Server, port func(membership.Address) int) (o orderedObject) {
	all := hostPorts(one, port)
	var wildcards, hosts []string
	var ports []int
	for _, a := range one.Addresses() {
		if p := port(a); !slices.Contains(ports, p) {
			ports, wildcards = append(ports, p), append(wildcards, fmt.Sprintf("0.0.0.0:%d", p))
		}
		if !slices.Contains(hosts, a.Host) {
			hosts = append(hosts, a.Host)
		}
	}
	o.put("empty", false)
	o.put("all_addresses", all)
	o.put("wildcard_addresses", wildcards)
	o.put("all_ports", ports)
	o.put("all_host_strings", hosts)
	for _, name := range []string{"reachable_address", "reachable_or_one", "one"} {
		o.put(name, all[0])
	}
	o.put("all_reachable_addresses", all)
	o.put("all_reachable_addresses_or_all", all)
	return o
}

func (s *commandService) lastSnapshot(_ *commandRequest, o *orderedObject) {
	zxid, at, ok := s.o.Info.Metrics.Checkpoint.Last()
	if !ok {
		zxid, at = ^wire.Zxid(0), time.Unix(-1, 0) // ZooKeeper reports -1 if there is no snapshot
	}
	o.put("zxid", strconv.FormatUint(uint64(zxid), 16))
	o.put("timestamp", at.Unix())
}
