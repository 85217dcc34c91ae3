package sim

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// pair is the link between two servers. At any time it has one stream or none.
type pair struct {
	w       *world
	n       [2]*node
	blocked [2]int // number of faults that keep messages from each server at present
	stream  *stream
	free    [2]time.Duration // when the last event arrives at each server: later ones do not overtake it
	trying  bool
}

// stream is a connection between two servers. Messages arrive in order, until it breaks.
// The servers may see its beginning and its end at different times, but always in order
// with the messages.
type stream struct {
	p         *pair
	ids       [2]wire.ServerID // of the servers, when it began
	broken    bool
	lostAfter [2]time.Duration         // once it is broken, nothing arrives at each server after this time
	stuck     [2][]peermsg.PeerMessage // messages that wait since a server is blocked
}

// side returns a server's index in the pair.
func (p *pair) side(n *node) int {
	if p.n[0] == n {
		return 0
	}
	return 1
}

// send sends a message over the stream that the sender knows. It is lost if that is broken.
func (w *world) send(from *node, to wire.ServerID, m peermsg.PeerMessage) {
	s := from.streams[to]
	if s == nil || s.broken {
		return
	}
	if w.odds(4) {
		m = w.coded(m)
	}
	if info, joins := m.(*peermsg.FollowerInfo); joins { // a real link knows this from the Hello
		told := *info
		told.ClusterVersion = w.o.Mutation.reads(from)
		m = &told
	}
	side := 1 - s.p.side(from)
	if s.p.blocked[side] > 0 || len(s.stuck[side]) > 0 {
		s.stuck[side] = append(s.stuck[side], m)
		return
	}
	s.carry(side, m)
}

// carry has a message arrive at a server, after all earlier ones.
func (s *stream) carry(side int, m peermsg.PeerMessage) {
	w := s.p.w
	at := max(s.p.free[side], w.now+w.params.lag/4+w.upTo(w.params.lag))
	if w.odds(50) {
		at += w.upTo(20 * w.params.lag)
	}
	s.p.free[side] = at
	to, from := s.p.n[side], s.ids[1-side]
	inc := to.inc
	w.at(at, func() {
		if to.inc != inc || s.broken && w.now > s.lostAfter[side] {
			return
		}
		to.arrived(from, m)
		to.do(inc, func() {
			if to.streams[from] == s {
				to.received(from, m)
			}
		})
	})
}

// tear breaks a stream. seen is the time after which each server notices.
func (s *stream) tear(seen [2]time.Duration) {
	if s.broken {
		return
	}
	w, p := s.p.w, s.p
	s.broken, p.stream, s.stuck = true, nil, [2][]peermsg.PeerMessage{}
	for side, n := range p.n {
		s.lostAfter[side] = w.now + w.upTo(seen[side])
		at := max(p.free[side], w.now+seen[side])
		p.free[side] = at
		inc, peer := n.inc, s.ids[1-side]
		w.at(at, func() {
			n.do(inc, func() {
				if n.streams[peer] == s {
					n.down(peer)
				}
			})
		})
	}
	p.kick()
}

// kick connects the servers again soon, if they are not connected.
func (p *pair) kick() {
	if p.trying || p.stream != nil {
		return
	}
	p.trying = true
	p.w.at(max(p.w.now, p.free[0], p.free[1])+p.w.between(time.Millisecond, 30*time.Millisecond), p.connect)
}

// connect begins a stream if both servers can be reached. If not, kick is called again when that changes.
func (p *pair) connect() {
	w := p.w
	p.trying = false
	if p.stream != nil || p.blocked[0]+p.blocked[1] > 0 || !p.n[0].answers() || !p.n[1].answers() || !w.countAlike(p.n[0], p.n[1]) || !w.mayLink(p.n[0], p.n[1]) {
		return
	}
	if !shakeHands(p.n[0], p.n[1]) {
		w.after(time.Second, p.kick)
		return
	}
	s := &stream{p: p, ids: [2]wire.ServerID{p.n[0].id, p.n[1].id}}
	p.stream = s
	for side, n := range p.n {
		at := max(p.free[side], w.now+w.upTo(w.params.lag))
		p.free[side] = at
		inc, peer := n.inc, p.n[1-side].id
		w.at(at, func() {
			n.do(inc, func() { n.up(peer, s) })
		})
	}
}

// block keeps all messages from a server for a time. If that is longer than peerTimeout, the stream breaks, and late is
// how much later this happens.
func (p *pair) block(side int, d, late time.Duration) {
	w := p.w
	p.blocked[side]++
	if s := p.stream; s != nil {
		w.after(w.params.peerTimeout+w.upTo(50*time.Millisecond)+late, func() {
			if p.stream == s && p.blocked[side] > 0 {
				seen := [2]time.Duration{w.upTo(w.params.peerTimeout), w.upTo(w.params.peerTimeout)}
				seen[side] = 0 // the server that hears nothing notices first
				s.tear(seen)
			}
		})
	}
	w.after(d, func() {
		if p.blocked[side]--; p.blocked[side] > 0 {
			return
		}
		if s := p.stream; s != nil {
			stuck := s.stuck[side]
			s.stuck[side] = nil
			for _, m := range stuck {
				s.carry(side, m)
			}
		}
		p.kick()
	})
}

// silent breaks the streams of a server that is paused or without power once the others have noticed, if still returns true.
func (w *world) silent(n *node, still func() bool) {
	w.each(n, func(p *pair) {
		s, other := p.stream, 1-p.side(n)
		if s == nil {
			return
		}
		w.after(w.params.peerTimeout+w.upTo(50*time.Millisecond), func() {
			if p.stream == s && still() {
				var seen [2]time.Duration
				seen[1-other] = w.upTo(20 * time.Millisecond)
				s.tear(seen)
			}
		})
	})
}

// each calls f for a server's pairs.
func (w *world) each(n *node, f func(*pair)) {
	for _, p := range w.pairs {
		if p.n[0] == n || p.n[1] == n {
			f(p)
		}
	}
}

// coded encodes and decodes a message, as a real link does.
func (w *world) coded(m peermsg.PeerMessage) peermsg.PeerMessage {
	got, err := peermsg.UnpackPeer(w.peerPacker.Peer(nil, m))
	if err != nil {
		w.fail(Soundness, "%T: %v", m, err)
		return m
	}
	return got
}
