package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	lifecycle "troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// This file drives bootstrap.Bootstrapper, which gives a self-managed server its id and its membership. The server's id
// is 0 until the bootstrap completes.

const (
	retryPause      = 250 * time.Millisecond // delay before a request is retried
	exchangeTimeout = 500 * time.Millisecond // timeout of a probe
)

// bootstrapState is the state of a self-managed server that is not a member yet.
type bootstrapState struct {
	size         int                     // the server's ensemble.size setting
	bootstrapper *bootstrap.Bootstrapper // nil once the server is a member of an ensemble
	info         peermsg.NodeInfo        // the server's answer to discovery probes while it is not a member

	callers     []string       // addresses of the members that have probed this server
	waitCause   bootstrap.Wait // why the bootstrap was last blocked
	listenUntil time.Duration
}

func addressOf(host int) string { return hostAddresses[host] }

// hostAddresses has the quorum address of every simulated machine, formatted once.
var hostAddresses = func() (all [256]string) {
	for host := range all {
		all[host] = fmt.Sprintf("h%d:2888", host)
	}
	return all
}()

func (n *node) address() string { return addressOf(n.host) }

// discoveryAddresses returns the addresses to which the server's ensemble.servers resolves.
func (n *node) discoveryAddresses() []string {
	switch {
	case n.seeds != nil:
		return n.seeds
	case n.w.now < n.staleUntil:
		return []string{n.address()}
	}
	return n.w.dnsRecords
}

// serverLine returns the server's server.N line, without id and role.
func (n *node) serverLine() string { return n.address() + ":3888;0.0.0.0:2181" }

// loadMemberState loads the server's id and membership from its disk. A server that is not a member gets a bootstrapper
// instead.
func (n *node) loadMemberState() {
	w, p := n.w, &n.disk.memberState
	n.bootstrapper, n.memberRuntime = nil, memberRuntime{}
	if n.standalone || !n.selfManaged && w.operatorState != nil && !n.isClone && !n.isBystander {
		n.id = wire.ServerID(n.slot)
	}
	if !n.selfManaged || n.standalone {
		return
	}
	if n.hasMemberID() {
		n.id, n.file = p.ServerID, w.parse(p.Config).QuorumConfig()
		n.startLocating()
		return
	}
	if p.DiskID == "" {
		p.DiskID = fmt.Sprintf("disk-%x", w.rnd.Uint32())
	}
	last, _ := n.disk.log.last()
	info := peermsg.NodeInfo{ProcessID: n.processID(), EnsembleSize: n.size, HasData: last != 0 && !p.HasLeft}
	if n.disk.endsAt(n.disk.importedZxid) && !p.HasLeft {
		info.HasData, info.DataImported, info.Restore = false, true, n.disk.restore
	}
	n.id, n.bootstrapper = 0, p.Bootstrapper(info, n.trustsEmptyServers || w.o.PlantedBug == WipedServerKeepsID)
	n.info, n.callers, n.listenUntil = n.bootstrapper.NodeInfo(), nil, n.now()+lifecycle.StartupProbeWait(probeInterval)
}

// hasMemberID reports whether a self-managed server starts as a member.
func (n *node) hasMemberID() bool {
	p := &n.disk.memberState
	return p.ServerID != 0 && (!p.HasLeft || n.trustsEmptyServers)
}

func (n *node) processID() uint64 { return uint64(n.incarnation+1)<<8 | uint64(n.slot) }

// discoveryRound resolves ensemble.servers, and probes all addresses.
func (n *node) discoveryRound() {
	r := bootstrap.DiscoveryRound{ServerLine: n.serverLine(), InStartupGrace: n.now() < n.listenUntil}
	addresses, ok := n.w.lookUp(n.discoveryAddresses())
	seeds := len(addresses)
	addresses = slices.Concat(addresses, n.callers)
	if !ok {
		r.DiscoveryError = "no answer"
	}
	if len(addresses) == 0 {
		n.after(n.w.randUpTo(exchangeTimeout), func() { n.stepBootstrap(n.bootstrapper.Step(n.w.o.PlantedBug.alterDiscoveryRound(n, r))) })
	}
	for i, address := range addresses {
		n.exchangeNodeInfo(address, n.info, func(c *peermsg.NodeInfo) {
			r.Answers = append(r.Answers, bootstrap.ProbeResult{Address: address, NodeInfo: c, LearnedFromProbe: i >= seeds})
			if len(r.Answers) == len(addresses) {
				n.stepBootstrap(n.bootstrapper.Step(n.w.o.PlantedBug.alterDiscoveryRound(n, r)))
			}
		})
	}
}

// stepBootstrap performs a step of the bootstrap, with the same driver that a real server uses.
func (n *node) stepBootstrap(step bootstrap.Step) {
	n.tracef("at %s: %T%+v", n.address(), step, step)
	bootstrap.PerformStep(n.bootstrapper, &n.disk.memberState, n, step)
}

// PersistState implements bootstrap.Host. The state is durable at once, but the server may crash before it announces
// it.
func (n *node) PersistState() { n.w.maybeCrash(n) }

// Join implements bootstrap.Host.
func (n *node) Join(leader string, info peermsg.NodeInfo) {
	n.info = info
	n.exchangeNodeInfo(leader, info, func(c *peermsg.NodeInfo) { n.stepBootstrap(n.bootstrapper.OnJoinResponse(leader, c, "")) })
}

// Restart implements bootstrap.Host.
func (n *node) Restart(b bootstrap.BecomeMember) {
	n.w.checkServerID(n, b)
	n.after(n.w.randUpTo(2*n.w.params.fsyncLatency), n.restart)
}

// ReportWait implements bootstrap.Host.
func (n *node) ReportWait(w bootstrap.Wait) { n.waitCause = w }

// NextRound implements bootstrap.Host.
func (n *node) NextRound(pause time.Duration) {
	n.after(pause+n.w.randUpTo(2*n.w.params.fsyncLatency), func() {
		n.info = n.bootstrapper.NodeInfo()
		n.discoveryRound()
	})
}

// restart kills the server's process, and boots it again from its disk.
func (n *node) restart() {
	n.crash(false)
	n.boot()
}

// exchangeNodeInfo sends a NodeInfo to an address. answered receives the answer, or nil on a timeout.
func (n *node) exchangeNodeInfo(address string, info peermsg.NodeInfo, answered func(*peermsg.NodeInfo)) {
	w, inc, over := n.w, n.incarnation, false
	end := func(c *peermsg.NodeInfo) {
		if !over {
			over = true
			answered(c)
		}
	}
	n.after(exchangeTimeout, func() { end(nil) })
	to := w.nodeAt(address)
	if to == nil || !to.selfManaged {
		return
	}
	w.after(w.randUpTo(2*w.params.networkLatency), func() {
		if !to.acceptsConnections() || to.standalone || to != n && w.pairOf(n, to).blocked != [2]int{} {
			return
		}
		c := to.nodeInfo(info, n.incarnation == inc && n.acceptsConnections())
		w.after(w.randUpTo(2*w.params.networkLatency), func() { n.runUnlessPaused(inc, func() { end(&c) }) })
	})
}

// nodeInfo returns this server's answer to a NodeInfo. confirmed is true if the sender is still running, so that the
// leader could verify the request by calling it back.
func (n *node) nodeInfo(q peermsg.NodeInfo, confirmed bool) peermsg.NodeInfo {
	if n.bootstrapper != nil {
		return n.info
	}
	c := n.memberInfo()
	if q.Request != "" && confirmed && n.runsAutopilot() {
		request, err := membership.RequestIn(q)
		if err != nil {
			n.w.fail(NoPanicOrDecodeError, "cannot parse a membership request: %v", err)
		}
		c.AssignedID, c.PendingReason = n.autopilot.HandleRequest(request, n.autopilotView())
	}
	return c
}

// leaderAddress returns the address of the server's leader, "" if it has none.
func (n *node) leaderAddress() string {
	if n.activeView().Lists(n.leaderID) && n.serving {
		return n.addresses()[n.leaderID]
	}
	return ""
}

// checkServerID checks that no two disks ever get the same id. A bootstrap that was abandoned before any commit does
// not count.
func (w *world) checkServerID(n *node, b bootstrap.BecomeMember) {
	if w.operatorState != nil {
		w.checkBootstrap(n, b)
		return
	}
	disk := n.disk.memberState.DiskID
	w.summarize("the server at %s gets id %d in the membership %s", n.address(), b.ID,
		strings.ReplaceAll(w.parse(b.Membership).QuorumConfig().QuorumRuleText(), "\n", " "))
	if len(w.history.committed) == 0 && b.InitialCluster != "" {
		w.current = w.parse(b.Membership).QuorumConfig()
		for id := range w.disks {
			if number, _ := b.InitialCluster.IDOf(w.disks[id]); number != id {
				delete(w.disks, id)
			}
		}
	}
	if other := w.disks[b.ID]; other != "" && other != disk {
		w.fail(MembershipSafety, "the server at %s gets id %d, which already belonged to another disk", n.address(), b.ID)
	}
	w.disks[b.ID], w.byID[b.ID] = disk, n
}
