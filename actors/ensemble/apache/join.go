package apache

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/apache"
	"troupe/cluster/health"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

// OldEnsemble is the Apache ZooKeeper ensemble that one run of the replica follows.
type OldEnsemble struct {
	*Migration
	servers []string // quorum addresses of the old ZooKeeper servers
	// ElectionAddresses are the old servers' election addresses. They are set once this server may have to vote there.
	ElectionAddresses []string
	// PersistElectionAddresses records on disk that the old ZooKeeper ensemble may need this server's vote in its elections from
	// now on.
	PersistElectionAddresses func(electionAddresses []string) error
	digestChecker            digestChecker
	treeRisks                []string // the findings of InspectTree
}

// Follow returns the OldEnsemble with the given quorum addresses.
func (m *Migration) Follow(servers []string) *OldEnsemble {
	m.setPhase(peermsg.MigrationJoining, 0)
	return &OldEnsemble{Migration: m, servers: servers, digestChecker: digestChecker{log: m.log, expected: make(map[wire.Zxid]uint64)}}
}

// ApacheDigest returns the ZooKeeper-compatible digest that the tree must maintain, for comparison with the old
// leader's.
func (e *OldEnsemble) ApacheDigest() *responder.ApacheDigest {
	sum := new(zookeeper.TreeDigest)
	return &responder.ApacheDigest{Sum: sum, OnDigest: func(at wire.Zxid) { e.digestChecker.compare(at, sum) }}
}

// LeaderHandshake is a connection to the old leader, which has just announced how it will synchronize this server
// (DIFF, TRUNC or SNAP).
type LeaderHandshake struct {
	*leaderConn
	learner    *apache.Learner
	syncPacket apache.Received   // the leader's DIFF, TRUNC or SNAP packet, which is still to be handled
	proposals  []apache.Received // the uncommitted proposals that followed a snapshot
	config     string            // the content of /zookeeper/config in the snapshot
}

const (
	dialTimeout          = 5 * time.Second
	joinRetryInterval    = 100 * time.Millisecond
	refusedRetryInterval = 2 * time.Second // the old leader logs a stack trace for every refused handshake
	reportEvery          = 30 * time.Second
	defaultInit          = 10 // default initLimit, in ticks
	defaultSync          = 5
	progressTime         = 2 * time.Second
)

// attempt is the result of one attempt to join the old server with an index in OldEnsemble.servers.
type attempt struct {
	server    int
	handshake *LeaderHandshake
	err       error
}

// Join looks for the old leader until it finds one, and joins it. It returns ErrTakenOver if the cutover has happened.
func (e *OldEnsemble) Join(ctx context.Context, o apache.Options) (*LeaderHandshake, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the other attempts, and the voting
	takenOver := func(p Peer) bool { return o.MayJoinNewEnsemble(p.Migration) }
	if e.anyPeer(takenOver) {
		return nil, ErrTakenOver
	}
	e.watchPeers(ctx)
	attempts := make(chan attempt)
	for i := range e.servers { // in parallel, so that a server that does not answer delays no other
		go e.keepJoining(ctx, i, o, attempts)
	}
	began := time.Now()
	var logged time.Time
	var voting *election
	failures := make([]error, len(e.servers))
	ticker := time.NewTicker(joinRetryInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case a := <-attempts:
			if a.err == nil {
				return e.onLeaderFound(ctx, a.handshake, began, takenOver)
			}
			failures[a.server] = fmt.Errorf("%s: %w", e.servers[a.server], a.err)
			continue
		case <-ticker.C:
		}
		if o.IsVoter && voting == nil && time.Since(began) > voteAfter {
			voting = e.vote(ctx, e.ElectionAddresses)
		}
		hasVotedOnCutover := voting != nil && voting.cutoverDone.Load()
		if hasVotedOnCutover || e.anyPeer(takenOver) {
			return nil, ErrTakenOver
		}
		if time.Since(began) < time.Second {
			continue
		}
		why := e.noLeaderReason(failures, o.LastZxid != 0)
		e.state.SetUnavailableReason(why)
		if time.Since(logged) > reportEvery {
			logged = time.Now()
			e.log.Warn().Str("code", "takeover_no_leader").Dur("for_ms", time.Since(began)).Str("why", why.Text).
				Msg("still looking for the leader of the old ensemble")
		}
	}
}

// keepJoining tries to join one old server, until that succeeds or ctx ends.
func (e *OldEnsemble) keepJoining(ctx context.Context, server int, o apache.Options, attempts chan<- attempt) {
	for {
		j, err := e.tryJoin(ctx, e.servers[server], e.learnerOptions(o))
		select {
		case attempts <- attempt{server, j, err}:
		case <-ctx.Done():
			if err == nil {
				j.close()
			}
		}
		pause := joinRetryInterval
		if refused, _ := errors.AsType[refusedError](err); refused.lasting || errors.Is(err, errClientPort) {
			pause = refusedRetryInterval
		}
		if err == nil || ctxtime.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// learnerOptions completes a log position to the options of a learner that serves clients.
func (e *OldEnsemble) learnerOptions(o apache.Options) apache.Options {
	common := e.options()
	o.Self = common.Self
	o.SessionPrefix = common.SessionPrefix
	o.PeerTimeout = common.PeerTimeout
	o.NowMillis = common.NowMillis
	o.Probe = &apache.Probe{Members: probeMembers(e.config), Schemes: probedSchemes}
	return o
}

// onLeaderFound ends a successful search.
func (e *OldEnsemble) onLeaderFound(ctx context.Context, j *LeaderHandshake, began time.Time, takenOver func(Peer) bool) (*LeaderHandshake, error) {
	// The old ensemble may keep running after the cutover, and its snapshot may no longer show the cutover marker. So
	// ask the other new servers.
	if j.Offer().IsSnapshot() {
		e.pollPeers(ctx)
		if e.anyPeer(takenOver) {
			j.Close()
			return nil, ErrTakenOver
		}
	}
	e.state.SetUnavailableReason(reason.Syncing.New())
	e.log.Info().Str("code", "takeover_leader_found").Str("leader", j.address).Uint32("epoch", uint32(j.learner.Epoch())).
		Dur("took_ms", time.Since(began)).Msg("found the leader of the old ensemble")
	return j, nil
}

// noLeaderReason returns why this server is unavailable. Only a server that has copied data, and reaches no old server,
// is told how to do without the old ensemble.
func (e *OldEnsemble) noLeaderReason(failures []error, hasCopy bool) health.Reason {
	var texts []string
	refused := false
	for i, err := range failures {
		if err == nil {
			err = fmt.Errorf("%s: no answer yet", e.servers[i])
		}
		texts = append(texts, err.Error())
		refused = refused || errors.As(err, new(refusedError))
	}
	tried := errors.New(strings.Join(texts, "; "))
	switch {
	case len(e.servers) == 0:
		return reason.TakeoverIncomplete.New()
	case refused:
		return reason.OldEnsembleRefused.New(tried)
	case !hasCopy:
		return reason.OldEnsembleNeverReached.New(tried)
	}
	return reason.OldEnsembleUnreachable.New(tried)
}

// ticksToDuration returns the duration of n ticks, or of the default number of ticks if n is not set.
func ticksToDuration(c *config.Config, n, usual int) time.Duration {
	if n == 0 {
		n = usual
	}
	return time.Duration(n) * c.TickTime
}

// tryJoin joins the server at an address if that is the leader.
func (e *OldEnsemble) tryJoin(ctx context.Context, address string, o apache.Options) (*LeaderHandshake, error) {
	if err := e.ruleOutClientPort(ctx, address); err != nil {
		return nil, err
	}
	var j *LeaderHandshake
	err := e.dialer.connect(ctx, address, nil, func(conn net.Conn) (err error) {
		j, err = e.greet(conn, address, o)
		return err
	})
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return nil, errors.New("the contacted ZooKeeper server is not the leader, is not running, or runs standalone")
	case err != nil:
		return nil, err
	case ctx.Err() != nil: // the dialer may have closed the connection
		j.close()
		return nil, ctx.Err()
	}
	return j, nil
}

var errClientPort = errors.New("this is a client port")

// ruleOutClientPort catches the likeliest mistake in 'follow'. At a client port, ZooKeeper takes the start of a TLS or
// SASL handshake for the length of a huge request, and allocates that much if jute.maxbuffer allows it.
func (e *OldEnsemble) ruleOutClientPort(ctx context.Context, address string) error {
	_, port, _ := net.SplitHostPort(address) // the configuration has validated it
	if port != strconv.Itoa(usualClientPort) && port != strconv.Itoa(e.config.ClientPort) {
		return nil
	}
	switch answer := srvr(ctx, address); {
	case answer == "":
		return nil
	case strings.Contains(answer, "\nMode: standalone\n"):
		return fmt.Errorf("%w of a standalone server, which has no quorum port: see A standalone ZooKeeper in 'troupe help live-migration'", errClientPort)
	}
	return errClientPort
}

// rejoinTimeout limits the handshake on a connection that was dialed in advance. A leader that is retiring never answers.
const rejoinTimeout = 2 * time.Second

// rejoin joins the leader on a secured connection. It returns nil if that fails.
func (e *OldEnsemble) rejoin(ctx context.Context, conn net.Conn, address string, o apache.Options) *LeaderHandshake {
	ctx, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()
	keep := context.AfterFunc(ctx, func() { _ = conn.Close() })
	j, err := e.greet(conn, address, e.learnerOptions(o))
	if !keep() && err == nil {
		j.close()
		return nil
	}
	return j
}

// greet performs the handshake with the leader on a secured connection. It closes the connection if that fails.
func (e *OldEnsemble) greet(conn net.Conn, address string, o apache.Options) (*LeaderHandshake, error) {
	j := &LeaderHandshake{leaderConn: newLeaderConn(conn, address, ticksToDuration(e.config, e.config.InitLimit, defaultInit)), learner: apache.New(o)}
	if err := j.handshake(); err != nil {
		j.close()
		return nil, err
	}
	return j, nil
}

// handshake exchanges the discovery packets, up to the leader's DIFF, TRUNC or SNAP.
func (l *LeaderHandshake) handshake() error {
	effects := []apache.Effect{l.learner.Start()}
	for {
		for _, x := range effects {
			switch x := x.(type) {
			case apache.SendPacket:
				l.send(&x.Packet)
			case apache.RoleEnded:
				return errors.New(x.Reason)
			}
		}
		h, err := l.next()
		if err != nil {
			return fmt.Errorf("the old ZooKeeper server closed the connection: %w", err)
		}
		switch h.Kind {
		case peermsg.PacketDiff, peermsg.PacketTrunc, peermsg.PacketSnap:
			l.syncPacket = h
			return nil
		}
		effects = l.learner.Step(h)
	}
}

// Offer returns how the leader will synchronize this server.
func (l *LeaderHandshake) Offer() apache.SyncOffer {
	return apache.SyncOffer{Kind: l.syncPacket.Kind, Zxid: l.syncPacket.Zxid}
}

// Close closes the connection.
func (l *LeaderHandshake) Close() { l.close() }

// Epoch returns the leader's epoch.
func (l *LeaderHandshake) Epoch() wire.Epoch { return l.learner.Epoch() }
