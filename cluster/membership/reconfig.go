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

// Reconfigure returns the membership that a reconfig request asks for. If the error wraps
// a wire.ErrorCode, the client gets that code, otherwise BadArguments.
func Reconfigure(active Membership, q *wire.Reconfig, rules Rules) (next Membership, err error) {
	l := active
	switch {
	case q.NewMembers != "":
		l, err = parseNewMembers(q.NewMembers)
	case l.Groups.IsHierarchical():
		err = errors.New("an ensemble with groups or weights cannot be changed incrementally: give the complete new membership")
	default:
		l.Servers, err = applyIncremental(slices.Clone(l.Servers), q)
	}
	if err != nil {
		return Membership{}, err
	}
	return validate(active, l, q, rules)
}

// validate checks the new membership l that a reconfig request has produced from the active one.
func validate(active, l Membership, q *wire.Reconfig, rules Rules) (next Membership, err error) {
	if err := checkUniqueAddresses(l.Servers, rules); err != nil {
		return Membership{}, err
	}
	if rules.AssignsServerIDs {
		l.inheritAutopilotState(active, q.NewMembers)
	} else { // drop the autopilot's metadata lines, which earlier releases cannot parse
		l.LastID, l.AutopilotPaused, l.ChangeReason = 0, false, ""
	}
	voters := l.Voters()
	if len(voters) == 0 || len(voters) == 1 && rules.StandaloneEnabled {
		const few = "the new membership has too few voters"
		if q.NewMembers != "" && len(voters) < len(l.Servers) {
			return Membership{}, wire.MarshallingError.Because(few + " for its observers")
		}
		if len(voters) == 1 {
			return Membership{}, errors.New(few + ": for a single voter, set standaloneEnabled=false on all servers first")
		}
		return Membership{}, errors.New(few)
	}
	if err := l.Groups.CheckAllVotersGrouped(voters); err != nil {
		return Membership{}, err
	}
	for _, s := range l.Servers {
		if len(s.More) > 0 && !rules.MultiAddress {
			return Membership{}, fmt.Errorf("server %d: %w", s.ID, ErrMultiAddressDisabled)
		}
	}
	l.Servers = l.SortedByID()
	return l, nil
}

// parseNewMembers parses the membership of a non-incremental request. It is a properties file in which commas also end
// lines; the last line for a key wins.
func parseNewMembers(members string) (l Membership, err error) {
	lines, last := properties.Parse(properties.Text{Content: strings.ReplaceAll(members, ",", "\n")}), make(map[string]int)
	for i, line := range lines {
		last[line.Key] = i
	}
	for i, line := range lines {
		key, value := line.Key, line.Value
		if last[key] != i {
			continue
		}
		if _, err := strconv.ParseInt(value, 16, 64); err != nil && key == "version" {
			return Membership{}, wire.MarshallingError.Because("the version is not a hexadecimal number")
		}
		if err := l.set(key, value); err != nil {
			return Membership{}, err
		}
	}
	return l, nil
}

// applyIncremental removes the leaving servers, and adds or replaces the joining ones.
func applyIncremental(servers []Server, q *wire.Reconfig) ([]Server, error) {
	without := func(id wire.ServerID) {
		servers = slices.DeleteFunc(servers, func(s Server) bool { return s.ID == id })
	}
	for _, number := range splitList(q.Leaving, ",") {
		id, err := strconv.ParseInt(number, 10, 64)
		if err != nil {
			return nil, wire.MarshallingError.Because(properties.TruncateAndEscape(number) + " is not a server id")
		}
		without(wire.ServerID(id))
	}
	for _, line := range splitList(q.Joining, ",") {
		s, err := parseJoiningServer(line)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", properties.TruncateAndEscape(line), err)
		}
		without(s.ID)
		servers = append(servers, s)
	}
	return servers, nil
}

// parseJoiningServer parses a joining server. Its id follows the last dot, since clients may omit the word "server".
func parseJoiningServer(line string) (Server, error) {
	sides := splitList(line, "=")
	if len(sides) != 2 {
		return Server{}, errors.New("want server.N=" + strings.TrimPrefix(serverForm, "want "))
	}
	id, err := ParseID(sides[0][strings.LastIndexByte(sides[0], '.')+1:])
	if err != nil {
		return Server{}, err
	}
	s, err := ParseServer(sides[1])
	if err == nil && s.ClientPort == 0 {
		err = errors.New("the client port is missing: a joining server must be given as server.N=host:quorumPort:electionPort;clientPort")
	}
	s.ID = id
	return s, err
}

// splitList splits a list, and leaves out white space and empty parts.
func splitList(list, separator string) (all []string) {
	for part := range strings.SplitSeq(list, separator) {
		part = properties.TrimSpace(part)
		if part != "" {
			all = append(all, part)
		}
	}
	return all
}

// checkUniqueAddresses returns an error if two servers use the same host and port.
func checkUniqueAddresses(servers []Server, rules Rules) error {
	taken := make(map[string]wire.ServerID)
	for _, s := range servers {
		for _, a := range s.Addresses() {
			ports := []int{a.QuorumPort, a.ElectionPort}
			if rules.AcceptKeeperFormat { // Keeper's election ports are placeholders: see KeeperServer
				ports = ports[:1]
			}
			for _, port := range ports {
				address := fmt.Sprintf("%s:%d", a.Host, port)
				if other, ok := taken[address]; ok && other != s.ID {
					return fmt.Errorf("servers %d and %d both have %s as an address; each server needs its own host and port", other, s.ID, address)
				}
				taken[address] = s.ID
			}
		}
	}
	return nil
}

// Rules restrict the memberships that clients may request.
type Rules struct {
	StandaloneEnabled  bool // standaloneEnabled=true: a membership needs at least two voters
	MultiAddress       bool // a server may have several addresses
	AssignsServerIDs   bool // the ensemble assigns server ids itself
	AcceptKeeperFormat bool // the configuration is ClickHouse Keeper's, so requests may have Keeper's form
	// KeeperReconfigSkipsACL lets every client make requests in Keeper's form, whatever the ACL of /zookeeper/config is.
	KeeperReconfigSkipsACL bool
}

// StatedServers returns the ids of the servers whose lines a valid request has, given the membership that it asks for.
func StatedServers(q *wire.Reconfig, next Membership) (ids []wire.ServerID) {
	if q.NewMembers != "" {
		return append(next.Voters(), next.Observers()...)
	}
	for _, line := range splitList(q.Joining, ",") {
		if s, err := parseJoiningServer(line); err == nil { // a line in Keeper's form is new, and needs no mention
			ids = append(ids, s.ID)
		}
	}
	return ids
}
