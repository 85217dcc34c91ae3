package membership

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/properties"
	"troupe/wire/schema"
)

// Membership is an ensemble's membership: its servers, and the groups and weights of the voters.
type Membership struct {
	Servers []Server
	Groups  quorum.Groups
	// LastID is the highest server id ever assigned, in an ensemble that assigns ids itself; otherwise 0.
	LastID          wire.ServerID
	AutopilotPaused bool // automatic membership changes are paused
	// ChangeReason is the reason for the automatic change that produced this membership; "" if a client requested it.
	ChangeReason string
}

const (
	lastIDPrefix = "last="
	pausedLine   = "held="
	reasonPrefix = "why="
)

// Parse parses server.N, group.N and weight.N lines. A version line is ignored, and any other line is an
// error.
func Parse(list string) (l Membership, err error) {
	for line := range strings.Lines(list) {
		key, value, _ := strings.Cut(properties.TrimSpace(line), "=")
		key = properties.TrimSpace(key)
		if key == "" {
			continue
		}
		if err := l.set(key, properties.TrimSpace(value)); err != nil {
			return Membership{}, err
		}
	}
	return l, nil
}

// DecodeChange parses the body of an OpChangeServers record.
func DecodeChange(body []byte) (Change, error) {
	text, err := schema.DecodeMembershipChange(body)
	if err != nil {
		return Change{}, err
	}
	return ParseChange(text)
}

// ParseChange parses the memberships before and after a reconfiguration.
func ParseChange(text schema.MembershipChange) (Change, error) {
	from, badFrom := Parse(text.OldMembership)
	to, badTo := Parse(text.NewMembership)
	return Change{From: from, To: to}, errors.Join(badFrom, badTo)
}

// AnnouncedBy returns the membership in a discovery answer. An invalid one counts as none, so it gives no server an id.
func AnnouncedBy(info peermsg.NodeInfo) Membership {
	l, err := Parse(info.Membership)
	if err != nil {
		return Membership{}
	}
	return l
}

// set parses one key=value line of a membership, and stores it in l.
func (l *Membership) set(key, value string) error {
	number, isServer := strings.CutPrefix(key, "server.")
	switch {
	case key == "version":
		return nil
	case key+"=" == lastIDPrefix:
		last, err := ParseID(value)
		l.LastID = last
		return err
	case key+"=" == pausedLine:
		l.AutopilotPaused = value == "true"
		return nil
	case key+"=" == reasonPrefix:
		l.ChangeReason = value
		return nil
	case isServer:
		return l.add(number, value)
	case quorum.IsGroupKey(key):
		if err := l.Groups.Set(key, value); err != nil {
			return fmt.Errorf("%s: %w", properties.TruncateAndEscape(key), err)
		}
		return nil
	}
	return fmt.Errorf("unexpected key %s in the membership: want server.N=%s", properties.TruncateAndEscape(key), strings.TrimPrefix(serverForm, "want "))
}

// add parses the server id and the value of a server.N line, and appends the server to the membership.
func (l *Membership) add(number, value string) error {
	id, err := ParseID(number)
	if err != nil {
		return err
	}
	s, err := ParseServer(value)
	if err != nil {
		return fmt.Errorf("server %d: %w", id, err)
	}
	s.ID = id
	if l.Lists(id) {
		return fmt.Errorf("server %d is listed twice", id)
	}
	l.Servers = append(l.Servers, s)
	return nil
}

// ServersNotIn returns the servers of l that are missing from o, or that have a different role or quorum address in o.
func (l Membership) ServersNotIn(o Membership) []Server {
	return slices.DeleteFunc(slices.Clone(l.Servers), func(s Server) bool {
		return slices.ContainsFunc(o.Servers, func(k Server) bool { return k.ID == s.ID && k.Role == s.Role && k.QuorumAddress() == s.QuorumAddress() })
	})
}

// QuorumConfig converts the membership to a quorum.Config: voters, observers and groups.
func (l Membership) QuorumConfig() quorum.Config {
	return quorum.Config{Voters: l.Voters(), Observers: l.Observers(), Groups: l.Groups}
}

// Lists reports whether a server is a member.
func (l Membership) Lists(id wire.ServerID) bool { return indexOf(l.Servers, id) >= 0 }

// SharesAddress reports whether two memberships have a server's address in common.
func (l Membership) SharesAddress(o Membership) bool {
	return slices.ContainsFunc(l.Servers, func(s Server) bool { return slices.ContainsFunc(o.Servers, s.SharesAddress) })
}

// Voters returns the ids of the voters, sorted.
func (l Membership) Voters() []wire.ServerID { return l.withRole(Participant) }

// Observers returns the ids of the observers, sorted.
func (l Membership) Observers() []wire.ServerID { return l.withRole(Observer) }

// String formats the membership as in /zookeeper/config: servers by id, then groups.
func (l Membership) String() string {
	text := FormatServers(l.Servers) + l.Groups.String(l.Voters())
	if l.LastID != 0 {
		text += fmt.Sprintln(lastIDPrefix + fmt.Sprint(l.LastID))
	}
	if l.AutopilotPaused {
		text += pausedLine + "true\n"
	}
	if l.ChangeReason != "" {
		text += reasonPrefix + l.ChangeReason + "\n"
	}
	return text
}

// inheritAutopilotState copies LastID and AutopilotPaused from the active membership into the one that a reconfig requests, unless
// the request itself sets the paused state. It applies only to ensembles that assign server ids themselves.
func (l *Membership) inheritAutopilotState(was Membership, asked string) {
	for _, s := range append(slices.Clone(was.Servers), l.Servers...) {
		l.LastID = max(l.LastID, was.LastID, s.ID)
	}
	if !strings.Contains(asked, pausedLine) {
		l.AutopilotPaused = was.AutopilotPaused
	}
	if l.ChangeReason == was.ChangeReason { // the client has merely copied the old reason
		l.ChangeReason = ""
	}
}

// ParseServers reads server.N lines.
func ParseServers(list string) ([]Server, error) {
	l, err := Parse(list)
	if err == nil && l.Groups.IsHierarchical() {
		err = errors.New("groups and weights are allowed only in a non-incremental reconfig (-members)")
	}
	return l.Servers, err
}

// FormatServers formats servers as in /zookeeper/config, sorted by id.
func FormatServers(servers []Server) string {
	var b strings.Builder
	for _, line := range FormatLines(servers) {
		b.WriteString(line + "\n")
	}
	return b.String()
}

// FormatLines returns one server.N line for each server, sorted by id.
func FormatLines(servers []Server) (lines []string) {
	for _, s := range (Membership{Servers: servers}).SortedByID() {
		lines = append(lines, fmt.Sprintf("server.%d=%s", s.ID, s.Line()))
	}
	return lines
}

func (l Membership) withRole(role PeerType) []wire.ServerID {
	var ids []wire.ServerID
	for _, s := range l.Servers {
		if s.Role == role {
			ids = append(ids, s.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// SortedByID returns the servers sorted by id.
func (l Membership) SortedByID() []Server {
	return slices.SortedFunc(slices.Values(l.Servers), func(a, b Server) int { return cmp.Compare(a.ID, b.ID) })
}
