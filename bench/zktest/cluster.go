package zktest

import (
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"troupe/bench/servers"
	"troupe/cluster/membership"
	"troupe/persistence/faultfs"
	"troupe/wire"
)

// Cluster is a set of test servers that form an ensemble.
type Cluster struct {
	// Servers lists all servers, including those that are killed, paused or partitioned.
	Servers []*Server

	t       TB
	network network
	ahead   atomic.Int64 // how far Advance has moved the clock in total, in nanoseconds
}

// startCluster starts n servers that are stopped when the test ends.
func startCluster(t TB, n int, options []Option) *Cluster {
	t.Helper()
	if n < 1 {
		t.Fatalf("zktest: an ensemble of %d servers", n)
	}
	var s settings
	for _, o := range options {
		o(&s)
	}
	ports, err := servers.ReserveFreePorts(2 * n)
	if err != nil {
		t.Fatalf("zktest: %v", err)
	}
	c := &Cluster{t: t}
	t.Cleanup(func() {
		t.Helper()
		err := c.stopAll()
		servers.ReleasePorts(ports...)
		if err != nil {
			t.Fatalf("zktest: %v", err)
		}
	})
	var members []membership.Server
	for i := range n {
		members = append(members, membership.Server{ID: wire.ServerID(i + 1), Host: "127.0.0.1", QuorumPort: ports[n+i], ElectionPort: 1})
	}
	for i, m := range members {
		cfg := s.config(t, ports[i])
		if n > 1 {
			cfg.MyID, cfg.Servers = m.ID, members
		}
		c.Servers = append(c.Servers, &Server{cluster: c, config: cfg, leaderWait: s.leaderWait(&cfg), log: s.logger(i + 1), disk: faultfs.New(1, nil)})
	}
	for _, server := range c.Servers {
		if err := server.start(); err != nil {
			t.Fatalf("zktest: %v", err)
		}
	}
	c.awaitSync()
	return c
}

// stopAll stops all servers.
func (c *Cluster) stopAll() error {
	ended := make(chan error, len(c.Servers))
	for _, s := range c.Servers {
		go func() { ended <- s.stop() }()
	}
	var all []error
	for range c.Servers {
		all = append(all, <-ended)
	}
	return errors.Join(all...)
}

// Addrs are the addresses of all servers, each "host:port".
func (c *Cluster) Addrs() (all []string) {
	for _, s := range c.Servers {
		all = append(all, s.Addr())
	}
	return all
}

// ConnectString is Addrs separated by commas.
func (c *Cluster) ConnectString() string { return strings.Join(c.Addrs(), ",") }

// Leader waits until a server is the leader, and returns it.
func (c *Cluster) Leader() (leader *Server) {
	c.t.Helper()
	until(c.t, "the ensemble has a leader", func() bool {
		for _, s := range c.Servers {
			if r := s.reachable(); r != nil && r.isLeader() {
				leader = s
			}
		}
		return leader != nil
	})
	return leader
}

// ServerOf is the server that the client of a session is connected to, nil if there is none.
func (c *Cluster) ServerOf(session int64) *Server {
	for _, s := range c.Servers {
		if r := s.instance.Load(); r != nil && r.hasSession(session) {
			return s
		}
	}
	return nil
}

// EndSession expires the session with this id, as if its client had been silent for longer than its
// timeout. When it returns, the session's ephemeral nodes are gone. The client loses its connection and
// learns that the session has expired when it connects again.
func (c *Cluster) EndSession(session int64) {
	c.t.Helper()
	if over := c.expire(wire.SessionID(session), 0); len(over) == 0 {
		c.t.Fatalf("zktest: there is no session 0x%x", uint64(session))
	}
	c.awaitSync()
}

// Advance fast-forwards time, as if all clients had been silent for that long. When it returns, sessions with a timeout
// up to that length have expired, and expired TTL nodes and empty containers are deleted.
func (c *Cluster) Advance(by time.Duration) {
	c.t.Helper()
	if by < 0 {
		c.t.Fatalf("zktest: time cannot go back by %v", -by)
	}
	c.ahead.Add(int64(by))
	for _, s := range c.Servers {
		s.world.AdvanceClock(by)
	}
	c.expire(0, by)
	c.onLeader(func(s *Server, r *instance) error {
		now := time.Now().Add(time.Duration(c.ahead.Load()) + time.Millisecond) // a node expires only after more than its TTL
		return r.Reap(now, s.config.ContainerMaxNeverUsedInterval)
	})
	c.awaitSync()
}

// expire makes the leader expire a session or, if the id is 0, all sessions whose timeout is at most the given
// duration. It returns the expired sessions.
func (c *Cluster) expire(session wire.SessionID, by time.Duration) (over []wire.SessionID) {
	c.t.Helper()
	c.onLeader(func(_ *Server, r *instance) (err error) {
		over, err = r.Expire(session, by)
		return err
	})
	return over
}

// onLeader passes the leader to the callback, and retries with the next leader if the callback fails.
func (c *Cluster) onLeader(do func(*Server, *instance) error) {
	c.t.Helper()
	until(c.t, "the leader has done what the test asked for", func() bool {
		s := c.Leader()
		r := s.reachable()
		return r != nil && do(s, r) == nil
	})
}

// awaitSync waits until all reachable servers are serving and have applied the same changes. It returns immediately if
// they are not a quorum.
func (c *Cluster) awaitSync() {
	c.t.Helper()
	var last uint64
	for _, r := range c.reachable() {
		last = max(last, r.applied())
	}
	until(c.t, "all servers that are up and not cut off serve", func() bool {
		for _, r := range c.reachable() {
			if !r.isServing() || r.applied() < last {
				return false
			}
		}
		return true
	})
}

// holdReadsWithoutQuorum makes reads wait while a quorum is killed. In production a server goes on answering them for a while,
// but ZooKeeper does not, and tests kill a quorum to see what their application does without an answer.
func (c *Cluster) holdReadsWithoutQuorum(starting *Server) {
	running := 0
	for _, s := range c.Servers {
		if s == starting || s.instance.Load() != nil {
			running++
		}
	}
	for _, s := range c.Servers {
		s.world.HoldReads(2*running <= len(c.Servers))
	}
}

// reachable returns the servers that are up and not partitioned, or none if they are not a quorum.
func (c *Cluster) reachable() (some []*instance) {
	for _, s := range c.Servers {
		if r := s.reachable(); r != nil {
			some = append(some, r)
		}
	}
	if 2*len(some) <= len(c.Servers) {
		return nil
	}
	return some
}
