package link

import (
	"context"
	"errors"
	"math"
	"time"

	"troupe/actors/ensemble/quorumport"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

// A server.N line may name a server that still runs Apache ZooKeeper, for example if an operator tries to replace one
// server at a time. Its leader would take the preface for the length of a huge packet (see
// peermsg.NewHelloRandom), and the previous release accepts no other. So the first plaintext link to a peer is preceded
// by a message with a negative length.

// harmlessPreface is no valid preface, and every release answers it: see serveLink.
const harmlessPreface = "P\x00troupe pee\x80\x00\x00\x00 check \n"

// zooKeeperPause is the time between two attempts at a ZooKeeper leader, which logs each of them.
const zooKeeperPause = 2 * time.Second

var errZooKeeperPeer = errors.New("the peer is an Apache ZooKeeper server, which cannot be in an ensemble with Troupe: see 'troupe help migration'")

// ruleOutZooKeeper returns an error unless the peer may be sent a preface.
func (p *peerConn) ruleOutZooKeeper(ctx context.Context, firstAddress int) error {
	o := &p.network.o
	if o.Security.Authenticates() || o.Dial != nil || p.isNotZooKeeper.Load() {
		return nil
	}
	answer, err := p.firstAnswerByte(ctx, firstAddress, []byte(harmlessPreface))
	p.isNotZooKeeper.Store(len(answer) > 0)
	if err != nil || len(answer) > 0 {
		return err
	}
	// A peer that refuses this server hangs up too. Only a ZooKeeper leader
	// answers an observer. One that requires TLS or SASL reads no length.
	answer, err = p.firstAnswerByte(ctx, firstAddress, observerInfo())
	if err != nil || len(answer) == 0 {
		return err
	}
	p.dialFailed(errZooKeeperPeer)
	_ = ctxtime.Sleep(ctx, zooKeeperPause)
	return errZooKeeperPeer
}

// observerInfo returns the first packet of a ZooKeeper observer. The leader sends its data only after a second one.
func observerInfo() []byte {
	const protocolVersion = 0x10000
	var info, packet wire.Encoder
	info.Int64(math.MaxInt64) // the id that ZooKeeper reserves for observers
	info.Int32(protocolVersion)
	peermsg.EncodePacket(&packet, &peermsg.Packet{Kind: peermsg.PacketObserverInfo, Data: info.Bytes()})
	return packet.Bytes()
}

// firstAnswerByte sends a message on a connection of its own. The answer is empty if the peer hangs up.
func (p *peerConn) firstAnswerByte(ctx context.Context, firstAddress int, message []byte) ([]byte, error) {
	conn, err := p.connectSecurely(ctx, firstAddress)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_, _ = conn.Write(message) // if this fails, so does the read
	answer := make([]byte, 1)
	n, err := conn.Read(answer)
	if quorumport.IsClosedByPeer(err) {
		err = nil
	}
	return answer[:n], err
}
