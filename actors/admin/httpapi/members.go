package httpapi

import (
	"cmp"
	"net"
	"net/url"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/httpapi/console"
	"troupe/actors/state"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// listServers lists the members and their replication lag, from the leader's last report.
func (s *commandService) listServers(_ *commandRequest) (*adminapi.Servers, error) {
	f := s.o.Info
	learners, at := f.State.LearnerReports.Load()
	leader, led := wire.ServerID(f.State.Leader.Load()), wire.ServerID(f.State.LastLeader.Load())
	if all, when, by := f.State.LearnerReports.LastFromAnyLeader(); leader == wire.Nobody && led != f.Config.MyID && all != nil {
		learners, at, led = all, when, by // use the last report received, which may be from an earlier leader
	}
	// a leader always has a report, which is empty if it has no learners
	told := f.Mode() == state.RoleLeader || learners != nil || leader == wire.Nobody && led == f.Config.MyID
	if !f.Config.Ensemble() {
		leader, led, told = wire.Nobody, wire.Nobody, false
	}
	reply := &adminapi.Servers{LeaderID: leader, LastZxid: adminapi.Zxid(f.State.AppliedZxid.Load()), Servers: []adminapi.Server{}}
	if told {
		reply.ReportAgeMillis = new(time.Since(at).Milliseconds())
	}
	if members := f.ActiveConfig(); members.Ensemble() {
		for _, one := range members.Servers {
			server := adminapi.Server{ID: one.ID, IsMember: true, Member: s.describeMember(one, leader, led)}
			if told && !server.IsLeader && !server.WasLeader {
				server.Progress = progressOf(one.ID, learners)
				server.Connected = new(server.Progress != nil)
			}
			reply.Servers = append(reply.Servers, server)
		}
		for _, t := range learners { // learners that are not members yet
			if told && !members.List().Lists(t.Server) {
				reply.Servers = append(reply.Servers, adminapi.Server{ID: t.Server, Connected: new(true), Progress: progressOf(t.Server, learners)})
			}
		}
	}
	if view := f.State.Membership.Load(); f.Config.Gather.Enabled() && view.OverridesFile() {
		reply.Autopilot = &adminapi.Autopilot{Paused: view.AutopilotPaused, LastChange: view.ChangeReason, LastID: view.LastID}
	}
	return reply, nil
}

func (s *commandService) describeMember(one membership.Server, leader, led wire.ServerID) *adminapi.Member {
	m := &adminapi.Member{
		Addresses:   orEmpty(hostPorts(one, quorumPort)),
		LearnerType: one.Role.String(),
		IsSelf:      one.ID == s.o.Info.Config.MyID,
		IsLeader:    one.ID == leader,
		WasLeader:   leader == wire.Nobody && one.ID == led,
	}
	if details, known := s.o.Info.State.PeerDetails(one.ID); known {
		m.Console = new(adminapi.ConsoleURL(consoleURL(one, details.AdminURL)))
	}
	return m
}

// progressOf returns a server's entry in the leader's report, or nil if the server is not connected.
func progressOf(id wire.ServerID, learners []peermsg.LearnerProgress) *adminapi.Progress {
	for _, t := range learners {
		if t.Server == id {
			return &adminapi.Progress{Serving: t.Serving, AckedZxid: adminapi.Zxid(t.AckedZxid), MissingRecords: t.MissingRecords,
				LagMillis: time.Duration(t.LagNanos).Milliseconds()}
		}
	}
	return nil
}

// consoleURL returns the URL of another member's web console, derived from the admin URL that the member has advertised.
// It returns "" if that member's admin server listens only on loopback.
func consoleURL(one membership.Server, told string) string {
	u, err := url.Parse(told)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Port() == "" {
		return ""
	}
	host := cmp.Or(u.Hostname(), one.Host)
	if membership.IsLoopback(host) && !membership.IsLoopback(one.Host) {
		return ""
	}
	return (&url.URL{Scheme: u.Scheme, Host: net.JoinHostPort(host, u.Port()), Path: console.Path + "/"}).String()
}
