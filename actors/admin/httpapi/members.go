package httpapi

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"time"

	"troupe/actors/admin/httpapi/console"
	"troupe/actors/state"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// listServers lists the members and their replication lag, from the leader's last report. The response field "told_ms"
// is the age of that report, or null. Without a leader the response has the last known state, and the field "led" marks
// the previous leader.
func (s *commandService) listServers(_ *commandRequest, o *orderedObject) {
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
	o.put("leader_id", int64(leader))
	o.put("last_zxid", wire.Zxid(f.State.AppliedZxid.Load()).String()) // this server's own last zxid
	if told {
		o.put("told_ms", time.Since(at).Milliseconds())
	} else {
		o.put("told_ms", nil)
	}
	list := []orderedObject{}
	if members := f.ActiveConfig(); members.Ensemble() {
		for _, one := range members.Servers {
			list = append(list, s.memberJSON(one, leader, led, learners, told))
		}
		for _, t := range learners { // learners that are not members yet
			if told && !members.List().Lists(t.Server) {
				list = append(list, append(orderedObject{{"id", int64(t.Server)}, {"listed", false}}, learnerProgressJSON(t)...))
			}
		}
	}
	o.put("servers", list)
	if f.Config.Gather.Enabled() {
		s.putAutopilot(o)
	}
}

// putAutopilot adds whether automatic membership is paused, its last change, and the highest id that it has assigned.
func (s *commandService) putAutopilot(o *orderedObject) {
	if l := s.o.Info.State.Membership.Load(); l.OverridesFile() {
		o.put("held", l.AutopilotPaused)
		o.put("last_change", l.ChangeReason)
		o.put("last_id", int64(l.LastID))
	}
}

func (s *commandService) memberJSON(one membership.Server, leader, led wire.ServerID, learners []peermsg.LearnerProgress, known bool) (o orderedObject) {
	o.put("id", int64(one.ID))
	o.put("listed", true)
	o.put("server_addresses", hostPorts(one, quorumPort))
	o.put("learner_type", one.Role.String())
	o.put("this", one.ID == s.o.Info.Config.MyID)
	o.put("leads", one.ID == leader)
	o.put("led", leader == wire.Nobody && one.ID == led)
	if told, there := s.o.Info.State.PeerDetails(one.ID); there {
		o.put("console", consoleURL(one, told.AdminURL))
	}
	if !known || one.ID == leader || leader == wire.Nobody && one.ID == led {
		return o
	}
	i := slices.IndexFunc(learners, func(t peermsg.LearnerProgress) bool { return t.Server == one.ID })
	if i < 0 {
		o.put("connected", false)
		return o
	}
	return append(o, learnerProgressJSON(learners[i])...)
}

func learnerProgressJSON(t peermsg.LearnerProgress) orderedObject {
	return orderedObject{{"connected", true}, {"serving", t.Serving}, {"last_zxid", t.AckedZxid.String()}, {"missing_records", t.MissingRecords},
		{"behind_ms", time.Duration(t.LagNanos).Milliseconds()}}
}

// consoleURL returns the URL of another member's web console, derived from the admin URL that the member has advertised.
// It returns nil if that member's admin server listens only on loopback.
func consoleURL(one membership.Server, told string) any {
	u, err := url.Parse(told)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Port() == "" {
		return nil
	}
	host := cmp.Or(u.Hostname(), one.Host)
	if membership.IsLoopback(host) && !membership.IsLoopback(one.Host) {
		return nil
	}
	return (&url.URL{Scheme: u.Scheme, Host: net.JoinHostPort(host, u.Port()), Path: console.Path + "/"}).String()
}
