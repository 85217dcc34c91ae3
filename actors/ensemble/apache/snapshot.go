package apache

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/apache"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// ErrCopyAgain reports that a snapshot could not be used, and that a later one may be.
var ErrCopyAgain = errors.New("the snapshot must be copied again")

// retiredRetryInterval is the time between two copies of the snapshot of an ensemble that has handed over.
const retiredRetryInterval = 20 * time.Second

// CopyTree receives the leader's tree. After ErrCopyAgain, the caller joins again.
func (e *OldEnsemble) CopyTree(ctx context.Context, j *LeaderHandshake) (*znode.Tree, error) {
	t, err := j.LoadSnapshot(ctx, e.log)
	switch {
	case err != nil && j.reader.failed && ctx.Err() == nil:
		e.log.Warn().Str("code", "takeover_leader_lost").Err(err).Msg("lost the leader of the old ensemble; looking for the next one")
		_ = ctxtime.Sleep(ctx, refusedRetryInterval)
		return nil, ErrCopyAgain
	case err != nil:
		return nil, err
	case !hasCutoverMarker(t) && !isCutoverMembership(j.config, successorIDs(e.config)):
		return t, nil
	}
	// The snapshot may have writes from after the cutover, so only the new ensemble has the right data.
	_ = j.conn.Close() // the leader need not queue transactions while this server waits
	why := reason.OldEnsembleRetired.New()
	e.state.SetUnavailableReason(why)
	e.log.Warn().Str("code", "takeover_no_leader").Str("why", why.Text).Msg("still looking for the leader of the old ensemble")
	ctx, cancel := context.WithTimeout(ctx, retiredRetryInterval)
	defer cancel()
	e.watchPeers(ctx)
	for ctx.Err() == nil && !e.anyPeer(Peer.hasTakenOver) {
		_ = ctxtime.Sleep(ctx, joinRetryInterval)
	}
	return nil, ErrCopyAgain
}

// hasCutoverMarker reports whether a tree contains the session that marks the cutover from an Apache ZooKeeper ensemble.
func hasCutoverMarker(t *znode.Tree) (is bool) {
	t.Sessions(func(id wire.SessionID, _ schema.Session, _ int) {
		is = is || apache.IsMarkerSession(id, apache.MarkerCutover)
	})
	return is
}

// LoadSnapshot reads the leader's snapshot, and the transactions that make the fuzzy snapshot consistent.
func (l *LeaderHandshake) LoadSnapshot(ctx context.Context, log zerolog.Logger) (*znode.Tree, error) {
	defer context.AfterFunc(ctx, func() { _ = l.conn.Close() })()
	began := time.Now()
	log.Info().Str("code", "takeover_copy_started").Stringer("zxid", l.syncPacket.Zxid).Msg("receiving a snapshot from the old ensemble")
	r := znode.NewRestorer(zookeeper.SessionPassword)
	reported := time.Now()
	state, err := l.in.ReadSnapshot(l.syncPacket.Zxid, r, func(bytes int64, nodes int) {
		_ = l.conn.SetReadDeadline(time.Now().Add(l.readTimeout)) // an error here would also fail the next read
		if time.Since(reported) > progressTime {
			reported = time.Now()
			log.Info().Str("code", "takeover_copy_progress").Int("znodes", nodes).Int64("bytes", bytes).Msg("still receiving a snapshot from the old ensemble")
		}
	})
	if err == nil {
		err = l.applyPending(state)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot receive a snapshot from the old ensemble: %w", err)
	}
	l.config = string(r.Lookup(znode.ConfigPath).Data)
	t := r.Tree(state.Zxid, zookeeper.ConfigAfterMigration(r.Lookup(znode.ConfigPath).Data, 0))
	sessions := make(map[wire.SessionID]int32)
	t.Sessions(func(id wire.SessionID, s schema.Session, _ int) { sessions[id] = s.Timeout })
	l.learner.SnapshotLoaded(state.Zxid, sessions)
	log.Info().Str("code", "takeover_copy_finished").Stringer("zxid", state.Zxid).Int("znodes", t.Counts().Nodes).Int("sessions", t.Counts().Sessions).
		Dur("took_ms", time.Since(began)).Msg("received a snapshot from the old ensemble")
	return t, nil
}

// applyPending applies the transactions that were committed during the snapshot transfer.
func (l *LeaderHandshake) applyPending(state *zookeeper.FuzzySnapshot) error {
	var proposed [][]byte
	for {
		if err := l.conn.SetReadDeadline(time.Now().Add(l.readTimeout)); err != nil {
			return err
		}
		p, err := l.in.Next()
		if err != nil {
			return err
		}
		txn := p.Data
		switch p.Kind {
		case peermsg.PacketNewLeader:
			l.syncPacket = apache.Received{Packet: p}
			return errors.Join(state.Verify(), l.keepProposals(proposed))
		case peermsg.PacketPing: // version 3.4 pings during the transfer, but expects no answer before NEWLEADER
			continue
		case peermsg.PacketProposal:
			proposed = append(proposed, txn)
			continue
		case peermsg.PacketCommit, peermsg.PacketCommitAndActivate:
			if len(proposed) == 0 {
				return fmt.Errorf("the old ZooKeeper leader sent a commit for zxid %v without a preceding proposal", p.Zxid)
			}
			txn = proposed[0]
			proposed = proposed[1:]
		case peermsg.PacketInform:
		case peermsg.PacketInformAndActivate:
			txn = withoutNextLeader(txn)
		default:
			return fmt.Errorf("protocol error: the old ZooKeeper leader sent an unexpected packet (type %d) before this server had finished synchronizing",
				p.Kind)
		}
		if err := state.ApplyTxn(txn); err != nil {
			return err
		}
	}
}

// keepProposals keeps the proposals that were not committed by the end of the transfer, for the learner.
func (l *LeaderHandshake) keepProposals(proposed [][]byte) error {
	for _, data := range proposed {
		t, err := zookeeper.TxnToRecord(data)
		if err != nil {
			return err
		}
		l.proposals = append(l.proposals, apache.Received{Packet: &peermsg.Packet{Kind: peermsg.PacketProposal, Zxid: t.Zxid}, Txn: t})
	}
	return nil
}
