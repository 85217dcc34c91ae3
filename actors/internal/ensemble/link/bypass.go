package link

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"time"

	"troupe/wire/peermsg"
)

// A message cannot overtake others on one TCP connection, and a backlog can last longer than a session's timeout. So while
// a link has a backlog, it sends copies of its urgent messages (peermsg.IsUrgent) on a side connection, the bypass. The
// originals stay in the stream, so the link works as before if the bypass fails, or the peer's release has none.
//
// Each copy is a packetMessage with the number of the frame that carries the original, and the message.
//
// Invariant: when a copy is delivered, all earlier urgent messages have been delivered. Each bypass connection begins
// with the oldest one that the peer has not confirmed.

const (
	// bypassIdleTime is how long a bypass stays open without a message.
	bypassIdleTime = 30 * time.Second
	// bypassRetryPause follows a bypass that has failed.
	bypassRetryPause = 250 * time.Millisecond
	frameNumberSize  = 8
)

// urgentMessage is an urgent message that the peer has not confirmed.
type urgentMessage struct {
	frame   uint64 // the original is in this frame or an earlier one
	message []byte
}

// bypass is the sending side's state, from when a link comes up until it goes down. peerConn.mu guards it.
type bypass struct {
	ctx         context.Context
	cancel      context.CancelFunc
	wake        chan struct{}
	unconfirmed []urgentMessage
	copied      int  // how many of them the open connection has carried
	running     bool // a goroutine serves the bypass, or has found that the peer has none
}

func newBypass(ctx context.Context) *bypass {
	b := &bypass{wake: make(chan struct{}, 1)}
	b.ctx, b.cancel = context.WithCancel(ctx)
	return b
}

// forget drops the messages whose originals have arrived.
func (b *bypass) forget(confirmedFrames uint64) {
	n := 0
	for n < len(b.unconfirmed) && b.unconfirmed[n].frame <= confirmedFrames {
		n++
	}
	clear(b.unconfirmed[:n])
	b.unconfirmed = b.unconfirmed[n:]
	b.copied = max(b.copied-n, 0)
}

// expediteLocked has the urgent messages copied, if they wait behind a backlog.
func (p *peerConn) expediteLocked() {
	b := p.out.bypass
	switch {
	case p.out.estimate.Delay == 0 || b.copied == len(b.unconfirmed):
	case b.running:
		select {
		case b.wake <- struct{}{}:
		default:
		}
	default:
		b.running = true
		go p.runBypass(b)
	}
}

// runBypass serves one bypass connection. If copies are due after its end, the link's next heartbeat starts another.
func (p *peerConn) runBypass(b *bypass) {
	c, err := p.openSideConn(b.ctx, peermsg.SideConnection{Purpose: peermsg.PurposeBypass})
	if err == nil {
		err = errors.Join(p.copyUrgent(b, c), c.Close())
	}
	if err != nil && b.ctx.Err() == nil {
		p.network.o.Log.Debug().Int64("peer", int64(p.peer)).Err(err).Msg("urgent messages cannot bypass the link's backlog")
		time.Sleep(bypassRetryPause)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	b.running = false
	b.copied = 0
}

// copyUrgent writes copies until the bypass is idle or fails.
func (p *peerConn) copyUrgent(b *bypass, c net.Conn) error {
	defer context.AfterFunc(b.ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })() // it fails only on a closed connection
	for {
		if err := c.SetWriteDeadline(time.Now().Add(p.network.o.helloTimeout)); err != nil {
			return err
		}
		if _, err := c.Write(p.takeCopies(b)); err != nil {
			return err
		}
		select {
		case <-b.wake:
		case <-b.ctx.Done():
			return nil
		case <-time.After(bypassIdleTime):
			return nil
		}
	}
}

// takeCopies returns the packets of the messages that the open connection has not carried.
func (p *peerConn) takeCopies(b *bypass) (packets []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, u := range b.unconfirmed[b.copied:] {
		size := frameNumberSize + len(u.message)
		if size > maxBatch {
			break // nothing may overtake it
		}
		packets = binary.BigEndian.AppendUint64(appendPacketHeader(packets, packetMessage, size), u.frame)
		packets = append(packets, u.message...)
		b.copied++
	}
	return packets
}

// serveBypass delivers copies until their connection or their link ends.
func serveBypass(c net.Conn, in *inboundStream, nonce uint64) error {
	r := bufio.NewReader(c)
	for {
		if err := c.SetReadDeadline(time.Now().Add(2 * bypassIdleTime)); err != nil {
			return err
		}
		kind, body, err := readPacket(r, maxBatch, nil)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case kind != packetMessage || len(body) < frameNumberSize:
			return errBadPacket
		}
		if err := in.deliverCopy(nonce, binary.BigEndian.Uint64(body), body[frameNumberSize:]); err != nil {
			return err
		}
	}
}

// deliverCopy delivers the copy of an urgent message, unless the original has arrived.
func (s *inboundState) deliverCopy(nonce, frame uint64, message []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !s.up || s.nonce != nonce:
		return errLinkDown
	case frame <= s.received.Load():
		return nil
	}
	return s.deliver(message)
}
