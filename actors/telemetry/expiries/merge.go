package expiries

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"troupe/wire"
)

// Expiry is what the ensemble knows about an expired session. A field that no server knows is null or empty. The JSON names
// are part of the output of "troupe sessions --expired".
type Expiry struct {
	Time          time.Time      `json:"time"`
	Session       string         `json:"session"`
	Forced        bool           `json:"forced"` // see End
	Address       string         `json:"address"`
	Users         []string       `json:"users"`
	Server        *wire.ServerID `json:"server"`
	TimeoutMillis int64          `json:"timeout_ms"`
	LastHeard     *time.Time     `json:"last_heard"`
	Ephemerals    int            `json:"ephemerals"`
	Paths         []string       `json:"paths,omitempty"` // the first of the ephemerals that the caller may see
	Connection    State          `json:"connection"`
	LostLeader    *bool          `json:"server_lost_leader"`
	Explanation   string         `json:"explanation"` // for people
}

type sourcedReport struct {
	Report
	server wire.ServerID
}

// Merge joins the servers' reports, and returns the expiries, oldest first.
func Merge(byServer map[wire.ServerID][]Report) []Expiry {
	bySession := make(map[wire.SessionID][]sourcedReport)
	for _, server := range slices.Sorted(maps.Keys(byServer)) {
		for _, r := range byServer[server] {
			bySession[r.Session] = append(bySession[r.Session], sourcedReport{r, server})
		}
	}
	all := []Expiry{}
	for _, reports := range bySession {
		if slices.ContainsFunc(reports, func(r sourcedReport) bool { return r.End != nil }) {
			all = append(all, explain(reports))
		}
	}
	slices.SortFunc(all, func(a, b Expiry) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Session, b.Session)) })
	return all
}

const forcedText = "ended by an operator, or by a server that was short of memory"

// explain joins the reports on one session, of which at least one has its End.
//
// Generations, not clocks, tell which connection was the last. For example, server 1 is partitioned and remembers
// generation 5. The client moves to server 2 with generation 6, and that server crashes. The leader's Decision has
// generation 6, so what server 1 remembers explains nothing.
func explain(reports []sourcedReport) Expiry {
	var end *End
	var decision Decision
	var last sourcedReport
	for _, r := range reports {
		if end == nil || r.End != nil && len(r.End.Paths) > len(end.Paths) { // a member may be of a release that records none
			end = r.End
		}
		if r.Decision != nil && r.Decision.Generation >= decision.Generation {
			decision = *r.Decision
		}
		if r.Connection != nil && (last.Connection == nil || r.Connection.Generation > last.Connection.Generation) {
			last = r
		}
	}
	x := Expiry{Time: end.Time.UTC(), Session: reports[0].Session.String(), Forced: end.Forced, Ephemerals: end.Ephemerals, Paths: end.Paths,
		TimeoutMillis: cmp.Or(decision.TimeoutMillis, end.TimeoutMillis), Connection: Unknown}
	var facts []string
	if end.Forced {
		facts = append(facts, forcedText)
	}
	switch c := last.Connection; {
	case c != nil && c.Generation >= decision.Generation:
		heard := c.LastHeard.UTC()
		x.Server = &last.server
		x.Address = c.Address
		x.Users = append([]string{}, c.Users...)
		x.TimeoutMillis = cmp.Or(decision.TimeoutMillis, c.TimeoutMillis)
		x.LastHeard = &heard
		x.Connection = c.State
		x.LostLeader = &c.LostLeader
		facts = append(facts, c.describe(), describeLeader(last.server, c.LostLeader))
		if isLast := c.Generation == decision.Generation || end.Local || c.State == Open; !isLast {
			facts = append(facts, "it is unknown whether the client reached another server afterwards")
		}
	case decision.Server != 0:
		x.Server = &decision.Server
		facts = append(facts, fmt.Sprintf("the connection is unknown: server %d does not answer, or has no record of it", decision.Server))
	default:
		facts = append(facts, "the connection is unknown: no server that answers has a record of it")
	}
	x.Explanation = strings.Join(facts, "; ")
	return x
}

func (c *Connection) describe() string {
	switch c.State {
	case Closed:
		return "the connection was closed from the client's side"
	case Silent:
		return "the connection stayed open, but fell silent"
	case Dropped:
		return "the server closed the connection (" + c.Reason + ")"
	case Broken:
		return "the connection broke (" + c.Reason + ")"
	}
	return "the connection was " + string(c.State)
}

func describeLeader(server wire.ServerID, lost bool) string {
	if lost {
		return fmt.Sprintf("server %d had lost its leader", server)
	}
	return fmt.Sprintf("server %d had a leader throughout", server)
}
