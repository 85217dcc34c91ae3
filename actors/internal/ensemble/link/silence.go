package link

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"troupe/cluster/backlog"
	"troupe/cluster/silence"
	"troupe/wire"
)

// Silences is the silence.Monitor that the links of a server share. Any goroutine may call its methods. The links do not
// ask their owner, because they must time out even if that is stuck.
type Silences struct {
	mu      sync.Mutex
	monitor *silence.Monitor
	state   silence.State
}

// NewSilences returns the Silences of a server without links.
func NewSilences(o silence.Options) *Silences {
	return &Silences{monitor: silence.New(o)}
}

// SetRole calls the Monitor's method, and returns the resulting State.
func (s *Silences) SetRole(r silence.Role) silence.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.monitor.SetRole(r)
	s.state = s.monitor.State()
	return s.state
}

// IsCutOff returns that field of the State.
func (s *Silences) IsCutOff() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.IsCutOff
}

func (s *Silences) needsReplies() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.monitor.NeedsReplies()
}

// updateMonitor tells the owner if the State changes.
func (l *Link) updateMonitor(change func(*silence.Monitor)) {
	s := l.o.Silences
	s.mu.Lock()
	change(s.monitor)
	before := s.state
	s.state = s.monitor.State()
	changed := !s.state.Equal(before)
	s.mu.Unlock()
	if changed && l.o.OnSilenceChanged != nil {
		l.o.OnSilenceChanged()
	}
}

// checkSilence returns an error if the link has been silent for too long.
func (l *Link) checkSilence() error {
	seen := l.tracker.Observe(l.clock.now, l.isStandby(), l.pathRoundTrip())
	var keep bool
	l.updateMonitor(func(m *silence.Monitor) { keep = m.Observe(l.o.Peer, seen) })
	switch {
	case keep:
		l.setSilent(seen.IsSilent())
		return nil
	case !seen.IsSilent():
		return errors.New("the peer leads without a quorum, and other servers have replaced it")
	case l.heardAgo() > seen.Timeout:
		return fmt.Errorf("the peer timed out: nothing received for %v", l.heardAgo().Truncate(l.clock.tick))
	}
	return fmt.Errorf("the peer has received nothing from this server for %d ms, although its own messages arrive; "+
		"check the network from this server to the peer", l.tracker.UnheardFor().Milliseconds())
}

// heardAgo returns for how long the peer's data have been due.
func (l *Link) heardAgo() time.Duration { return l.tracker.HeardAgo(l.clock.now) }

// setSilent publishes whether the link is kept although it has timed out. Its delays so far are then no backlog.
func (l *Link) setSilent(silent bool) {
	if silent == l.isSilent {
		return
	}
	l.isSilent = silent
	p := l.peerConn
	p.mu.Lock()
	defer p.mu.Unlock()
	p.out.estimator.Restart()
	p.out.estimate = backlog.Estimate{IsSilent: silent}
}

// pathRoundTrip returns the kernel's estimate while the link is overdue, and otherwise 0. One of the two connections is closed
// once the streams have merged.
func (l *Link) pathRoundTrip() time.Duration {
	if l.dialed == nil || !l.tracker.IsOverdue(l.clock.now) {
		return 0
	}
	return max(l.dialed.conn.roundTrip(), l.in.conn.tcp.Load().accepted.conn.roundTrip())
}

// IsHeard reports whether the link to a peer is up, and not silent.
func (n *Network) IsHeard(id wire.ServerID) bool {
	return n.PeerHello(id) != nil && !n.Backlog(id).IsSilent
}
