package membership

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"troupe/wire"
	"troupe/wire/properties"
)

const keeperForm = "want server.ID=HOST:PORT[;participant|learner[;PRIORITY]]"

// KeeperServer returns the Server for a member of a ClickHouse Keeper configuration. Such a member has only one port,
// so the election port is a placeholder: nothing listens on it, and it may equal another server's port.
func KeeperServer(id wire.ServerID, host string, port int, role PeerType) Server {
	return Server{ID: id, Host: host, QuorumPort: port, ElectionPort: port%65535 + 1, Role: role}
}

// IsKeeperReconfig reports whether a reconfig request uses ClickHouse Keeper's syntax rather than ZooKeeper's. A
// request that only removes servers looks the same in both, so keeperClient decides in that case.
func IsKeeperReconfig(q *wire.Reconfig, keeperClient bool) bool {
	joining := splitList(q.Joining, ",")
	if len(joining) == 0 || q.NewMembers != "" {
		return keeperClient && q.NewMembers == ""
	}
	if _, err := joiningKeeper(joining[0]); err == nil {
		return true
	}
	_, value, _ := strings.Cut(joining[0], "=")
	_, err := ParseServer(value)
	return keeperClient && err != nil
}

// ReconfigureKeeperStyle is like Reconfigure, by Keeper's rules: a member's address and role cannot change, and only
// members can leave.
func ReconfigureKeeperStyle(active Membership, q *wire.Reconfig, rules Rules) (next Membership, err error) {
	l := active
	l.Servers = slices.Clone(l.Servers)
	switch {
	case q.ConfigID != -1:
		return Membership{}, wire.BadVersion.Because("a Keeper-style reconfig cannot be conditional: want version -1")
	case l.Groups.IsHierarchical():
		return Membership{}, errors.New("an ensemble with groups or weights cannot be changed incrementally: give the complete new membership")
	case len(splitList(q.Joining, ","))+len(splitList(q.Leaving, ",")) == 0:
		return Membership{}, errors.New("the reconfig request is empty: it must name at least one joining or leaving server")
	}
	for _, line := range splitList(q.Joining, ",") {
		s, err := joiningKeeper(line)
		if err != nil {
			return Membership{}, fmt.Errorf("%s: %w", properties.TruncateAndEscape(line), err)
		}
		// A line for an existing member can change only its priority, which Troupe ignores.
		if i := indexOf(l.Servers, s.ID); i < 0 {
			l.Servers = append(l.Servers, s)
		} else if was := l.Servers[i]; !was.SharesAddress(s) || was.Role != s.Role {
			return Membership{}, fmt.Errorf("server %d is already a member with another address or role: remove it, then add it again", s.ID)
		}
	}
	for _, number := range splitList(q.Leaving, ",") {
		id, err := strconv.ParseInt(number, 10, 32)
		if err != nil || !active.Lists(wire.ServerID(id)) {
			return Membership{}, errors.New(properties.TruncateAndEscape(number) + " is not the id of a member")
		}
		l.Servers = slices.DeleteFunc(l.Servers, func(s Server) bool { return s.ID == wire.ServerID(id) })
	}
	return validate(active, l, q, rules)
}

func indexOf(servers []Server, id wire.ServerID) int {
	return slices.IndexFunc(servers, func(s Server) bool { return s.ID == id })
}

// joiningKeeper parses a joining server in ClickHouse Keeper's syntax. The client gets BadArguments for any error.
func joiningKeeper(line string) (Server, error) {
	key, value, _ := strings.Cut(line, "=")
	number, isServer := strings.CutPrefix(key, "server.")
	id, err := strconv.ParseInt(number, 10, 32)
	fields := strings.Split(value, ";")
	colon := strings.LastIndexByte(fields[0], ':')
	if !isServer || err != nil || id <= 0 || len(fields) > 3 || colon < 0 {
		return Server{}, errors.New(keeperForm)
	}
	host, hostErr := ParseHost(fields[0][:colon])
	port, portErr := ParsePort(fields[0][colon+1:])
	if err := errors.Join(hostErr, portErr); err != nil {
		return Server{}, fmt.Errorf("%v; %s", err, keeperForm)
	}
	role := Participant
	if len(fields) > 1 && fields[1] == "learner" {
		role = Observer
	} else if len(fields) > 1 && fields[1] != "participant" {
		return Server{}, errors.New(keeperForm)
	}
	if len(fields) > 2 {
		if _, err := strconv.ParseUint(fields[2], 10, 31); err != nil {
			return Server{}, errors.New(keeperForm)
		}
	}
	return KeeperServer(wire.ServerID(id), host, port, role), nil
}
