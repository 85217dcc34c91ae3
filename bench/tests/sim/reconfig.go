package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

// servers returns the voters and observers in effect.
func (n *node) servers() quorum.Config { return n.activeView().Quorum }

// formatMembership returns a membership as text. Server i is at address i, unless listedAt has another.
func formatMembership(c quorum.Config, listedAt map[wire.ServerID]string) string {
	var b strings.Builder
	for _, id := range c.AllServers() {
		role := membership.Observer
		if slices.Contains(c.Voters, id) {
			role = membership.Participant
		}
		fmt.Fprintf(&b, "server.%d=%s:3888:%v\n", id, cmp.Or(listedAt[id], addressOf(int(id))), role)
	}
	return b.String() + c.Groups.String(c.Voters)
}

// planChanges schedules random reconfig requests in a period.
func (w *world) planChanges(from, until time.Duration) {
	for range 4 + w.rnd.IntN(12) {
		w.at(w.randBetween(from, until), w.change)
	}
}

// change sends a random reconfig request to every server that believes that it leads.
func (w *world) change() {
	for _, n := range w.nodes {
		if n.leader == nil || !n.serving || w.oneIn(4) {
			continue
		}
		next := formatMembership(w.randomConfig(), n.listedAt)
		n.tracef("is asked for the servers %q", next)
		var e wire.Encoder
		e.EncodeRequest(&wire.Reconfig{NewMembers: next, ConfigID: -1})
		w.asked = w.now
		n.order([]schema.Record{{Op: wire.OpReconfig, Body: e.Bytes()}})
		w.maybeCrash(n)
	}
}

// randomConfig returns a membership in which each server is a voter, an observer or absent, at random.
func (w *world) randomConfig() (c quorum.Config) {
	for _, n := range w.nodes {
		switch w.rnd.IntN(5) {
		case 0, 1, 2:
			c.Voters = append(c.Voters, n.id)
		case 3:
			c.Observers = append(c.Observers, n.id)
		}
	}
	if w.oneIn(2) {
		c.Groups = w.randomGroups(c.Voters)
	}
	if len(c.Voters) == 0 || c.Groups.CheckQuorumPossible(c.Voters) != nil {
		return w.randomConfig()
	}
	return c
}

// randomGroups draws groups and weights, some of which are 0.
func (w *world) randomGroups(voters []wire.ServerID) (g quorum.Groups) {
	g.Of, g.Weights = make(map[wire.ServerID]int64), make(map[wire.ServerID]int64)
	for _, id := range voters {
		g.Of[id] = int64(w.rnd.IntN(3))
		if w.oneIn(2) {
			g.Weights[id] = int64(w.rnd.IntN(4))
		}
	}
	return g
}

// validateReconfig answers zab.ValidateReconfig. It accepts the request or, rarely, denies it as if by an ACL.
func (n *node) validateReconfig(request schema.Record) {
	term := n.roleID
	n.after(n.w.randUpTo(time.Millisecond), func() {
		if n.roleID != term {
			return
		}
		req, err := wire.DecodeRequest(request.Op, request.Body)
		if err != nil {
			n.w.fail(NoPanicOrDecodeError, "%v", err)
			return
		}
		if n.selfManaged {
			n.stepRole(n.validateAutopilotReconfig(req.(*wire.Reconfig)))
			return
		}
		n.stepRole(zab.ReconfigValidated{OldMembership: formatMembership(n.servers(), n.listedAt),
			NewMembership: req.(*wire.Reconfig).NewMembers, Denied: n.w.oneIn(20)})
	})
}

// checkChange is called once a reconfiguration is final, so that the removed servers are no longer needed. It powers
// some of them off, and wipes some.
func (w *world) checkChange(n *node, r *schema.Record) {
	if answer, err := schema.DecodeReconfigResult(r.Body); err != nil || answer.Err != wire.OK {
		return
	}
	w.result.Reconfigs++
	if w.o.Scenario == SelfManagedScaling || w.o.Scenario == Resizing {
		return
	}
	now := n.servers().AllServers()
	for _, gone := range w.nodes {
		if slices.Contains(now, gone.id) || !w.oneIn(3) {
			continue
		}
		w.after(w.randUpTo(10*time.Millisecond), func() {
			// Keep the removed server running if a recent or pending reconfiguration may add it again.
			if gone.alive && w.now-w.asked > time.Second &&
				!slices.ContainsFunc(w.pendingConfigs(), func(c quorum.Config) bool { return slices.Contains(c.AllServers(), gone.id) }) {
				w.tracef("SWITCHED OFF %d", gone.id)
				gone.crash(w.oneIn(2))
				if w.oneIn(2) {
					gone.disk.wipe()
					gone.file = w.current // with its old zoo.cfg, the wiped server might bootstrap an ensemble by itself
				}
				w.at(w.randBetween(w.now, w.params.faultsUntil), gone.boot)
			}
		})
	}
}

// pendingConfigs returns the active membership, and the logged ones that may still become active.
func (w *world) pendingConfigs() []quorum.Config {
	all := []quorum.Config{w.current}
	for _, n := range w.nodes {
		for _, e := range n.disk.pendingImage.entries[n.disk.pendingImage.indexAfter(w.history.last()):] {
			if e.record.Op != wire.OpChangeServers {
				continue
			}
			change, err := membership.DecodeChange(e.record.Body)
			if err != nil {
				w.fail(NoPanicOrDecodeError, "cannot decode a reconfiguration: %v", err)
			}
			all = append(all, change.To.QuorumConfig())
		}
	}
	return all
}
