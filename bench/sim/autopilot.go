package sim

import (
	"slices"
	"time"

	"troupe/actors/config"
	"troupe/actors/config/serverlist"
	"troupe/cluster/autopilot"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// This file drives autopilot.Autopilot and bootstrap.MemberState for the members of a self-managed ensemble.

// placed is the in-memory state of a self-managed member.
type placed struct {
	autopilot *autopilot.Autopilot
	keptFor   int             // the term for which the autopilot was created
	wanted    serverlist.List // the last membership that the autopilot proposed
	leaving   bool            // this process has asked to leave
	locating
}

// list returns the server's membership and its version: see config.
func (n *node) list() (serverlist.List, wire.Zxid) {
	c, version := n.config()
	return c.list, version
}

// runsAutopilot reports whether the server leads, and has an autopilot.
func (n *node) runsAutopilot() bool {
	return n.leader != nil && n.autopilot != nil && n.keptFor == n.term
}

// runAutopilot proposes the autopilot's next change, if this server is the leader.
func (n *node) runAutopilot() {
	if n.leader == nil || !n.managed || n.standalone {
		return
	}
	if !n.runsAutopilot() {
		n.keptFor, n.wanted = n.term, serverlist.List{}
		n.autopilot = autopilot.New(autopilot.Options{Self: n.id, StabilizationTime: time.Second, BatchWindow: 200 * time.Millisecond, ReplaceAfter: 2 * time.Second})
	}
	c := n.autopilot.Reconcile(n.view())
	if c == nil {
		return
	}
	n.tracef("changes the list: %s", c.Why)
	n.w.tell("server %d changes the list: %s", n.id, c.Why)
	_, version := n.list()
	q := c.Request(version)
	n.wanted = n.w.parse(q.NewMembers)
	n.order([]schema.Record{sessions.NewRequest(0, 0, q)})
	n.w.maybeCrash(n)
}

// view returns the leader's view for the autopilot.
func (n *node) view() autopilot.View {
	c, version := n.config()
	v, progress := autopilot.View{Now: n.now(), Members: make([]membership.Member, 0, len(c.endpoints)), Last: c.list.LastID, Fresh: !n.w.o.Mutation.final(version, n.leader.Committed())}, n.leader.Stats().Progress
	for i, s := range c.list.Servers {
		v.Members = append(v.Members, membership.Member{ID: s.ID, Voter: s.Role == serverlist.Participant, Server: c.endpoints[i]}.WithProgress(n.id, progress))
		v.Last = max(v.Last, s.ID)
	}
	v.Moves, v.Unrecorded = n.moves, n.disk.restore.ID != "" && version == 0
	if !n.leader.Serving() {
		v.Busy = "the leader does not serve yet"
	}
	return v
}

// judgeOwn validates a reconfig request of the autopilot, as the tree does in a real server.
func (n *node) judgeOwn(q *wire.Reconfig) zab.ServersChecked {
	list, version := n.list()
	v := zab.ServersChecked{ChangeServers: schema.ChangeServers{From: list.String()}}
	if !config.MatchesConfigVersion(q.ConfigID, version) {
		v.Err = wire.BadVersion
		return v
	}
	var err error
	if v.To, err = serverlist.Reconfigure(v.From, q, serverlist.Rules{AssignsIDs: true}); err != nil {
		n.w.fail(Members, "%v asks for a list that is refused: %v", n, err)
	}
	return v
}

// notePlace updates the membership file after a disk write's delay.
func (n *node) notePlace(serves bool, servedFor time.Duration) {
	if !n.managed || n.standalone {
		return
	}
	if n.w.o.Mutation == ForgetLeaving {
		servedFor = bootstrap.LeaveExpiry
	}
	n.after(n.w.upTo(2*n.w.params.disk), func() {
		c, version := n.config()
		if n.disk.place.Observe(bootstrap.Observation{Servers: c.text, Listed: slices.Contains(c.quorum.All(), n.id),
			Final: serves && n.w.o.Mutation.final(version, n.tree.Applied()), ServedFor: servedFor, Leaving: n.leaving}) {
			n.startAgain()
		}
	})
}

// stay is called when the server starts serving. It keeps the membership file current while a request to leave is open.
func (n *node) stay() {
	term, since := n.term, n.now()
	var again func()
	again = func() {
		if n.term == term && n.disk.place.Leaving {
			n.notePlace(true, n.now()-since)
			n.after(500*time.Millisecond, again)
		}
	}
	n.notePlace(true, 0)
	again()
}

// leave asks the leader to remove this server, retries until it has, and then calls left.
func (n *node) leave(left func()) {
	n.leaving = true
	n.disk.place.RequestLeave()
	n.question(n.leaderAddress(), peermsg.NodeInfo{Request: peermsg.RequestLeave, ID: n.id}, func(c *peermsg.NodeInfo) {
		if c != nil && c.AssignedID != 0 {
			n.disk.place.ConfirmLeave()
			left()
			return
		}
		n.after(askPause, func() { n.leave(left) })
	})
}
