package apache

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"troupe/cluster/apache"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

const (
	// voteAfter is how long the old ZooKeeper ensemble must be without a leader before this migrating server votes in
	// its election.
	voteAfter    = 500 * time.Millisecond
	pollInterval = time.Second
	// electionVersion is the protocol version at the start of an election connection.
	electionVersion = -65536
	voteSize        = 40
	maxVoteSize     = 512 << 10
	stateLooking    = 0 // ZooKeeper's LOOKING state
)

// prepareToVote persists the old servers' election addresses before this server becomes a voter of the old ensemble.
// Otherwise it could not vote after a restart, which might leave the old ensemble without a quorum.
func (e *OldEnsemble) prepareToVote(ctx context.Context, votes bool) {
	for votes && e.ElectionAddresses == nil && ctx.Err() == nil {
		addresses := e.oldMembership().electionAddresses()
		err := e.PersistElectionAddresses(addresses)
		if err == nil {
			e.ElectionAddresses = addresses
			return
		}
		e.log.Error().Str("code", "takeover_vote_not_stored").Err(err).
			Msg("this server cannot vote in the old ZooKeeper ensemble's leader election, because it cannot save the old servers' election addresses to disk")
		_ = ctxtime.Sleep(ctx, pollInterval)
	}
}

// election is this server's participation in an election of the old ensemble.
type election struct {
	self        wire.ServerID
	successors  []wire.ServerID
	cutoverDone atomic.Bool // an old server's membership lists only new servers, so the cutover has happened
	mu          sync.Mutex
	ballot      apache.Ballot
	conns       map[net.Conn]struct{}
}

// vote takes part in the old ensemble's elections until ctx ends.
func (e *OldEnsemble) vote(ctx context.Context, addresses []string) *election {
	p := &election{self: oldServerID(e.config.MyID), successors: successorIDs(e.config), conns: make(map[net.Conn]struct{})}
	e.log.Info().Str("code", "takeover_voting").Strs("servers", addresses).
		Msg("voting in the old ZooKeeper ensemble's leader election, because that ensemble may need this server's vote for a quorum")
	for _, address := range addresses {
		go func() {
			for ctx.Err() == nil {
				// An error only means that the old server is down, or has started another election.
				_ = e.dialer.connect(ctx, address, p.hello, p.exchangeVotes)
				_ = ctxtime.Sleep(ctx, pollInterval)
			}
		}()
	}
	return p
}

// hello returns the first message of an election connection.
func (el *election) hello(conn net.Conn) []byte {
	var hello wire.Encoder
	hello.Int64(electionVersion)
	hello.Int64(int64(el.self))
	hello.String(conn.LocalAddr().String()) // the old server never dials this address, because its id is lower
	return hello.Bytes()
}

// exchangeVotes exchanges votes with a server until the connection ends. It returns an error if the server sent none.
func (el *election) exchangeVotes(conn net.Conn) error {
	defer conn.Close()
	el.mu.Lock()
	el.conns[conn] = struct{}{}
	el.send(conn)
	el.mu.Unlock()
	defer func() {
		el.mu.Lock()
		delete(el.conns, conn)
		el.mu.Unlock()
	}()
	for answered := false; ; answered = true {
		state, v, list, err := readVote(conn)
		if err != nil && answered {
			return nil
		}
		if err != nil {
			return err
		}
		if isCutoverMembership(list, el.successors) { // a server activates a membership only once it is committed
			el.cutoverDone.Store(true)
		}
		if state != stateLooking {
			continue // that old server already has a leader, which Join will find
		}
		el.mu.Lock()
		if el.ballot.Received(v) {
			for c := range el.conns {
				el.send(c)
			}
		}
		el.mu.Unlock()
	}
}

// send sends this server's vote. A write error is ignored, because the next read fails too.
func (el *election) send(conn net.Conn) {
	v := el.ballot.CurrentVote()
	var e wire.Encoder
	e.Int32(voteSize)
	e.Int32(stateLooking)
	e.Int64(v.Leader)
	e.Int64(int64(v.Zxid))
	e.Int64(v.ElectionEpoch)
	e.Int64(v.PeerEpoch)
	e.Int32(1) // notification version 1, which has no membership
	_ = conn.SetWriteDeadline(time.Now().Add(dialTimeout))
	_, _ = conn.Write(e.Bytes())
}

// readVote reads a server's notification: its state, its vote and its active membership.
func readVote(conn net.Conn) (state int32, v apache.ElectionVote, list string, err error) {
	head := make([]byte, 4)
	if _, err := io.ReadFull(conn, head); err != nil {
		return 0, v, "", err
	}
	size := binary.BigEndian.Uint32(head)
	if size < voteSize-4 || size > maxVoteSize {
		return 0, v, "", fmt.Errorf("an election vote from the old ZooKeeper ensemble has an invalid size of %d bytes", size)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(conn, b); err != nil {
		return 0, v, "", err
	}
	d := wire.NewDecoder(b)
	state = d.Int32()
	v = apache.ElectionVote{Leader: d.Int64(), Zxid: wire.Zxid(d.Int64()), ElectionEpoch: d.Int64(), PeerEpoch: d.Int64()}
	if d.Int32() > 1 {
		list = d.String()
	}
	return state, v, list, nil
}
