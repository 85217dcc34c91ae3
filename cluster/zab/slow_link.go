package zab

import (
	"slices"
	"time"

	"troupe/cluster/backlog"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A link that is slow, but delivers, never times out. Three rules handle it:
//
//   - A learner is not silent while its link has a backlog, so an ensemble whose links are all slow still commits.
//   - The leader resets a link with a backlog when it is done with that learner. The Leave would wait behind records that
//     the learner no longer needs, and the learner would go on serving.
//   - If no quorum can answer the leader within slowLinkDelay, the leader has another voter measure its links to the
//     rest. If those are much faster and make a quorum, the leader steps down. It and the voters that have failed the
//     probe then lead only if no other server can (election.StartElection.Slow). A voter that receives quickly but sends
//     slowly passes the probe, so it may lead once.
//
// For example, the leader's two links each carry 125 kB/s, and a burst of writes has waited for 3 s. The leader asks server
// 2 to send server 3 one MiB. On a LAN that takes 10 ms, and the two elect a leader. If their link is as slow as the
// leader's, it takes more than ProbeTime, and nothing changes.
//
// A slow port may show on one link only, because only one follower forwards large writes. Its other clients wait behind
// those, while the quorum is fed. The leader then has another voter send to the leader too, and steps down if the bytes reach
// that follower and a quorum, but not the leader. A single slow link or a slow follower thus moves no leadership.

const (
	// slowLinkDelay is the delay from which a link does not feed its learner.
	slowLinkDelay = 3 * time.Second
	// resetDelay is the delay from which a reset tells a learner sooner than a Leave.
	resetDelay = time.Second

	// ProbeTime is how long each transfer of a ProbeLinks may take.
	ProbeTime = 2 * time.Second
	// The size of a probe is what a link carries in ProbeTime if it is probeSpeedup times as fast as the leader's, and at
	// least minProbeBytes. There is no probe that would exceed MaxProbeBytes.
	probeSpeedup  = 4
	minProbeBytes = 1 << 20
	MaxProbeBytes = 8 << 20
	// A probe loads links that may be slow already, so the pause after one that fails doubles between these bounds.
	minProbePause = time.Second
	maxProbePause = 16 * time.Second
)

// LinkBacklog describes the leader's link to a learner. The driver reports it before each Tick.
type LinkBacklog struct {
	Peer wire.ServerID
	backlog.Estimate
}

// LinksProbed answers ProbeLinks with the peers that have received the bytes in time.
type LinksProbed struct {
	From    wire.ServerID
	Reached []wire.ServerID
}

func (LinkBacklog) event() {}
func (LinksProbed) event() {}

type (
	// ResetLink takes the link to a server down, which discards its backlog.
	ResetLink struct{ Peer wire.ServerID }
	// ProbeLinks has the server From send Bytes to each of the servers To; answered by LinksProbed, also if that fails.
	ProbeLinks struct {
		From  wire.ServerID
		To    []wire.ServerID
		Bytes int
	}
	// SlowLinks reports that the leader steps down because its links are much slower than those of the server From.
	SlowLinks struct {
		From           wire.ServerID
		BytesPerSecond int // what the leader's best link to a voter has carried
	}
)

func (ResetLink) effect()  {}
func (ProbeLinks) effect() {}
func (SlowLinks) effect()  {}

// linkProber is the state of the comparison with the other voters' links.
type linkProber struct {
	inProgress   bool
	includesSelf bool        // the last probe has also sent to the leader
	result       LinksProbed // for the next decideStepDown
	failures     int         // probes since the links became slow
	nextAt       time.Duration
}

func (l *Leader) onLinkBacklog(e LinkBacklog) {
	n := l.learners[e.Peer]
	if n == nil {
		return
	}
	l.reportDue = l.reportDue || n.link.IsSilent != e.IsSilent
	n.link = e.Estimate
	if e.Delay > 0 { // the link has a timeout of its own
		n.lastAckAt = l.now
		l.lastProgress = l.now
	}
}

// HasSilentLearner reports whether the leader waits for a link that has timed out, because it hears no quorum, or has only
// just heard one again.
func (l *Leader) HasSilentLearner() bool {
	return slices.ContainsFunc(l.joinOrder, func(id wire.ServerID) bool { return l.learners[id].link.IsSilent })
}

// dismiss tells a learner that this server no longer leads it.
func dismiss(n *learner, leave *peermsg.Leave, out []Effect) []Effect {
	out = append(out, Send{n.id, leave})
	if n.link.Delay >= resetDelay {
		out = append(out, ResetLink{n.id})
	}
	return out
}

// predictDelays raises each link's delay to the time that its unacknowledged proposals need at the rate of the slow links.
// The leader may have proposed a large write so recently that no heartbeat has waited behind it yet.
func (l *Leader) predictDelays() {
	rate := time.Duration(max(l.bestLinkRate(), 1))
	for _, n := range l.learners {
		n.link.Delay = max(n.link.Delay, time.Duration(n.unackedBytes)*time.Second/rate)
	}
}

// linksStarveQuorum reports whether every quorum needs a learner whose link is slow, or does not carry its synchronization.
func (l *Leader) linksStarveQuorum() bool {
	isFed := func(n *learner) bool { return n.link.Delay < slowLinkDelay && !l.failsToSync(n) }
	return l.phase >= synchronizing && !l.hasQuorum(true, isFed)
}

// forwardsSlowly reports whether a voter's writes wait on their way to the leader.
func forwardsSlowly(n *learner) bool {
	isMostlyInbound := !n.link.IsQuiet && n.link.ReceiveRate > n.link.SendRate
	return n.isVoter && n.link.Delay >= slowLinkDelay && isMostlyInbound
}

// anyForwardsSlowly reports whether forwardsSlowly holds for one of the given servers.
func (l *Leader) anyForwardsSlowly(servers []wire.ServerID) bool {
	return slices.ContainsFunc(servers, func(id wire.ServerID) bool { return l.learners[id] != nil && forwardsSlowly(l.learners[id]) })
}

// WaitsForLinks reports whether writes are known to wait for this server's links.
func (l *Leader) WaitsForLinks() bool {
	return l.linksStarveQuorum() || l.anyForwardsSlowly(l.joinOrder)
}

// mayElect reports whether a learner could take part in an election, as far as it has told.
func mayElect(n *learner) bool { return n.diskFault == peermsg.DiskOK }

// watchLinks starts a probe if writes wait for this server's links, and the other voters could do without it.
func (l *Leader) watchLinks(out []Effect) []Effect {
	p := &l.prober
	if !l.WaitsForLinks() {
		p.failures = 0
		p.nextAt = 0
		return out
	}
	starved := l.linksStarveQuorum()
	if starved && p.includesSelf && !p.inProgress { // the pauses so far were for one follower, and now all writes wait
		*p = linkProber{}
	}
	if p.inProgress || l.now < p.nextAt || !l.hasQuorum(false, mayElect) {
		return out
	}
	var voters []wire.ServerID
	for _, id := range l.joinOrder {
		if n := l.learners[id]; n.isVoter && l.countsForQuorum(n) && mayElect(n) {
			voters = append(voters, id)
		}
	}
	senders := slices.DeleteFunc(slices.Clone(voters), func(id wire.ServerID) bool { return !starved && l.learners[id].link.Delay >= slowLinkDelay })
	if len(senders) == 0 {
		return out
	}
	from := senders[p.failures%len(senders)] // the last one to be asked may have a slow link itself
	to := slices.DeleteFunc(voters, func(id wire.ServerID) bool { return id == from })
	size := l.probeRate(len(to)) * int(ProbeTime/time.Second)
	if size > MaxProbeBytes { // the links are busy rather than slow
		return out
	}
	p.inProgress = true
	p.includesSelf = !starved
	if p.includesSelf {
		to = append(to, l.o.Self)
	}
	return append(out, ProbeLinks{From: from, To: to, Bytes: max(size, minProbeBytes)})
}

// probeRate returns the bytes per second that a voter must get through to each of its peers, to prove its links faster.
//
// The bottleneck may be the leader's port, and the other servers' ports may be no better. So the voter must also send twice
// what the leader sends in total, and each peer must receive twice what the leader receives in total.
func (l *Leader) probeRate(peers int) int {
	if l.cannotSyncQuorum() { // the estimates count frames that never arrive
		return 0
	}
	var sent, received int
	for _, n := range l.learners {
		sent += n.link.SendRate
		received += n.link.ReceiveRate
	}
	return max(probeSpeedup*l.bestLinkRate(), 2*sent/max(peers, 1), 2*received)
}

// bestLinkRate returns the bytes per second of the fastest slow link to a voter.
func (l *Leader) bestLinkRate() (rate int) {
	for _, n := range l.learners {
		if n.isVoter && n.link.Delay >= slowLinkDelay {
			rate = max(rate, n.link.SendRate, n.link.ReceiveRate)
		}
	}
	return rate
}

// probeFoundFasterQuorum reports whether writes still wait for this server's links, and the servers that have passed the
// probe could elect a leader. They need not be learners any more: a congested link may have timed out meanwhile.
//
// A probe that passes after the backlog has drained proves nothing: the same happens when the whole network returns from an
// outage. So a leader whose links need just over slowLinkDelay for each batch may stay, and commit at the links' speed.
func (l *Leader) probeFoundFasterQuorum() bool {
	r := l.prober.result
	if len(r.Reached) == 0 || slices.Contains(r.Reached, l.o.Self) {
		return false
	}
	fast := make(map[wire.ServerID]bool)
	for _, id := range append([]wire.ServerID{r.From}, r.Reached...) {
		fast[id] = l.learners[id] == nil || mayElect(l.learners[id])
	}
	receivesSlowly := l.prober.includesSelf && l.anyForwardsSlowly(r.Reached)
	writesWait := receivesSlowly || l.linksStarveQuorum()
	return writesWait && l.quorum.IsQuorum(fast)
}

// onLinksProbed has the result decided on, and schedules the next probe in case the leader stays.
func (l *Leader) onLinksProbed(e LinksProbed, out []Effect) []Effect {
	p := &l.prober
	p.inProgress = false
	p.result = e
	if len(e.Reached) > 0 {
		l.noteProbePassed()
	}
	p.failures++
	// A minority may be slow, such as the leader and one more of five voters. So the second probe follows without a pause.
	if surplus := p.failures - (len(l.config.AllVoters())-1)/2; surplus >= 0 {
		const doublings = 8 // enough to reach maxProbePause, but too few to overflow
		p.nextAt = l.now + min(minProbePause<<min(surplus, doublings), maxProbePause)
	}
	return l.stepDownIfDue(out)
}
