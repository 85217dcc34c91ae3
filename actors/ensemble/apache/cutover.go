package apache

import (
	"net"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/data/txlog"
	"troupe/cluster/apache"
	"troupe/wire"
)

const (
	// maxLag is the maximum replication lag at which this server takes over. Writes are blocked for about this long.
	maxLag = 500 * time.Millisecond
	// quorumTimeout is how long the other Troupe servers may take, during a takeover, to reconnect to the old ZooKeeper
	// leader as voting followers.
	quorumTimeout        = 10 * time.Second
	requestRetryInterval = 100 * time.Millisecond
)

// cutover is the state of a takeover, in which Troupe replaces the Apache ZooKeeper ensemble that it has followed.
type cutover struct {
	result            chan<- takeoverResult // receives the result of the takeover in progress; nil if there is none
	reconfigure       bool
	deadline          time.Time      // deadline for retrying the takeover
	handoverRequested bool           // the old ensemble was asked to hand over, and may have done so
	isVoter           bool           // this server follows the old leader with a vote, and not as an observer
	rejoining         bool           // the server is rejoining as a voter; clients wait without being disconnected
	dialingAsVoter    *leaderConn    // the connection beside which one is being dialed for the rejoin
	voterConn         net.Conn       // the connection for the rejoin, until it is used
	handingOver       bool           // the old leader has the cutover's membership, so it orders no more writes
	oldClientActivity clientActivity // the latest client activity seen at the old servers
	cutoverZxid       wire.Zxid      // the last transaction of the old ensemble, once it has handed over
}

// onStartTakeover begins a takeover, if this server has applied all writes of the old ensemble.
func (f *Follower) onStartTakeover(c actor.Context, m *StartTakeover) {
	switch {
	case f.cutoverDone:
		m.Result <- takeoverResult{Zxid: f.cutoverZxid}
		return
	case m.Resumed:
		f.result = m.Result
		f.cutover.reconfigure = m.Reconfigure
		f.deadline = m.Deadline
		f.handoverRequested = true
		f.resolveOutcome(c)
		return
	}
	if obstacles := f.obstacles(m.Reconfigure); len(obstacles) > 0 {
		m.Result <- takeoverResult{FailureReason: strings.Join(obstacles, ". ")}
		return
	}
	compared, _ := f.o.OldEnsemble.digestChecker.result()
	f.o.OldEnsemble.log.Info().Str("code", "takeover_requested").Stringer("zxid", f.learner.AppliedZxid()).
		Int("digests_compared", compared).Bool("reconfigure", m.Reconfigure).
		Msg("takeover requested; checking that this server is up to date with the old ensemble")
	f.result = m.Result
	f.cutover.reconfigure = m.Reconfigure
	f.deadline = m.Deadline
	f.handoverRequested = false
	f.step(c, apache.Sync{Request: &caughtUp{requestedAt: time.Now()}})
}

// obstacles returns why this server cannot take over now, apart from its lag.
func (f *Follower) obstacles(reconfigure bool) []string {
	if a := f.o.OldEnsemble.admission(); a.LacksAuth {
		return []string{a.Finding}
	}
	if !f.serving || !f.hasOldLeader() {
		return []string{"the leader of the old ensemble cannot be reached"}
	}
	all := f.findings()
	if reconfigure && all.reconfigObstacle != "" {
		return append(all.obstacles, all.reconfigObstacle)
	}
	return all.obstacles
}

// onDryRun checks the preconditions of a takeover. It measures the lag with a sync, like a takeover.
func (f *Follower) onDryRun(c actor.Context, m *dryRun) {
	switch {
	case f.cutoverDone:
		m.result <- Preflight{Obstacles: []string{"the old ensemble has already handed over"}}
	case f.serving && f.hasOldLeader():
		f.step(c, apache.Sync{Request: &caughtUp{requestedAt: time.Now(), dryRun: m}})
	default:
		m.result <- Preflight{Obstacles: f.obstacles(m.request.Reconfigure)}
	}
}

func (f *Follower) finishDryRun(m *dryRun, behind time.Duration) {
	obstacles := append(f.obstacles(m.request.Reconfigure), lagObstacle(behind))
	all := f.findings()
	warnings := all.risks
	var notes []string
	switch {
	case m.request.closesPorts():
		obstacles = append(obstacles, f.oldClientActivity.openPortReason(f.learner.Epoch()))
	case !m.request.Reconfigure:
		notes = f.notes(all)
	}
	e := f.o.OldEnsemble
	if warning := curatorWarning(e.oldMembership(), e.config); warning != "" && e.preparation == nil && !m.request.Reconfigure {
		warnings = append(warnings, warning)
	}
	if weakness := e.dialer.weakness(); weakness != "" {
		warnings = append(warnings, reason.TakeoverWeakerSecurity.Format(weakness))
	}
	m.result <- Preflight{Obstacles: slices.DeleteFunc(obstacles, func(why string) bool { return why == "" }), Warnings: warnings, Notes: notes}
}

// failTakeover reports that the takeover in progress, if there is one, has failed without changing either ensemble.
func (f *Follower) failTakeover(why string) {
	if f.result != nil {
		f.result <- takeoverResult{FailureReason: why}
		f.result = nil
	}
}

func (f *Follower) onCaughtUp(c actor.Context, m *caughtUp) {
	behind := time.Since(m.requestedAt)
	open := f.oldClientActivity.openPortReason(f.learner.Epoch())
	switch {
	case m.dryRun != nil:
		f.finishDryRun(m.dryRun, behind)
	case f.result == nil: // the takeover was abandoned meanwhile: leader lost, or command interrupted
	case behind > maxLag:
		f.failTakeover(lagObstacle(behind))
	case f.cutover.reconfigure:
		f.since = time.Now()
		f.step(c, apache.CreateMarkerSession{MarkerKind: apache.MarkerBecomeVoter})
	case open != "":
		f.failTakeover(open)
	default:
		f.handoverRequested = true
		f.step(c, apache.CreateMarkerSession{MarkerKind: apache.MarkerCutover})
	}
}

// resolveOutcome finds out whether a requested cutover was committed before the old leader or this actor was lost. It
// sends a sync: if the cutover was committed, this server applies it before the sync returns.
func (f *Follower) resolveOutcome(c actor.Context) {
	if f.result != nil && f.handoverRequested && f.serving && f.leaderConn != nil {
		f.step(c, apache.Sync{Request: &outcomeKnown{}})
	}
}

func (f *Follower) onOutcomeKnown(c actor.Context) {
	switch {
	case !f.handoverRequested || f.cutoverDone:
	// Rejoining as a voter needed a new snapshot, which interrupted the takeover, so retry it.
	case f.cutover.reconfigure && time.Now().Before(f.deadline):
		f.handoverRequested = false
		f.step(c, apache.Sync{Request: &caughtUp{requestedAt: time.Now()}})
	default:
		f.failTakeover("the connection to the old ensemble's leader was lost; try again")
	}
}

func (f *Follower) onWithdraw() {
	if !f.handoverRequested {
		f.failTakeover(reasonInterrupted)
	}
}

// dialAsVoter secures a second connection to the leader while the first one still serves. Far from the leader that takes
// seconds, in which the cutover usually arrives: it needs only a majority of the new servers as voters.
func (f *Follower) dialAsVoter(c actor.Context) {
	from := f.leaderConn
	if from == nil || f.dialingAsVoter == from {
		return
	}
	f.dialingAsVoter = from
	self := c.Self()
	root := c.ActorSystem().Root
	go func() {
		conn, _ := f.o.OldEnsemble.dialer.redial(f.lifetime, from.address) // without it, the rejoin searches for the leader
		root.Send(self, &voterConnDialed{from, conn})
	}()
}

func (f *Follower) onVoterConnDialed(c actor.Context, m *voterConnDialed) {
	f.voterConn = m.conn
	if m.from != f.leaderConn {
		f.closeVoterConn()
		return
	}
	f.rejoining = true
	f.rejoinWhenIdle(c)
}

func (f *Follower) closeVoterConn() {
	if f.voterConn != nil {
		_ = f.voterConn.Close() // nothing was sent
		f.voterConn = nil
	}
}

// rejoinWhenIdle disconnects from the leader once it has answered all requests, and joins it again as a voting follower.
func (f *Follower) rejoinWhenIdle(c actor.Context) {
	if !f.rejoining || f.leaderConn == nil || f.isVoter || !f.learner.Idle() {
		return
	}
	f.disconnect()
	f.isVoter = true
	f.since = time.Now()
	f.backoff = 0
	c.Request(f.o.Log, &txlog.Flush{})
}

// onRejoined forwards the client requests that were buffered while this server reconnected to the old ZooKeeper leader
// as a voter.
func (f *Follower) onRejoined(c actor.Context) {
	f.o.OldEnsemble.log.Info().Str("code", "takeover_acknowledging").Stringer("zxid", f.learner.AppliedZxid()).Dur("took_ms", time.Since(f.since)).
		Msg("takeover: this server is ready to become a voter, and now acknowledges the old ensemble's writes")
	held := f.buffered
	f.rejoining = false
	f.buffered = nil
	for _, m := range held {
		f.forward(c, m)
	}
	f.since = time.Now()
	f.askToReconfigure(c)
}

func (f *Follower) askToReconfigure(c actor.Context) {
	if f.result != nil && f.cutover.reconfigure && f.leaderConn != nil {
		f.handoverRequested = true
		f.step(c, apache.Reconfigure{Members: cutoverMembers(f.o.OldEnsemble.config)})
	}
}

// onDenied handles the old ensemble's rejection of the reconfig. It retries while the other new servers may still be
// joining the old leader, and otherwise fails the takeover.
func (f *Follower) onDenied(c actor.Context, x apache.ReconfigDenied) {
	f.handoverRequested = false
	if x.Err != wire.NewConfigNoQuorum || time.Since(f.since) >= quorumTimeout {
		f.failTakeover(reconfigRefusal(x.Err))
		return
	}
	self := c.Self()
	root := c.ActorSystem().Root
	time.AfterFunc(requestRetryInterval, func() { root.Send(self, &retryReconfig{}) })
}
