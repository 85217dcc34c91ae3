package zktest

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/actors/admin/fourletter"
	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/inject"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/persistence/faultfs"
)

// Server is a test server, standalone or a member of a Cluster.
type Server struct {
	cluster     *Cluster
	config      config.Config
	leaderWait  time.Duration
	log         zerolog.Logger
	world       inject.TestControl       // the server's clock offset and pause state, which survive a restart
	disk        *faultfs.Disk            // the server's in-memory disk
	instance    atomic.Pointer[instance] // nil while the server is killed
	paused, cut atomic.Bool
}

// instance is one run of a server, from a start to the next kill.
type instance struct {
	*actors.Server
	counters *metrics.Registry
	killed   atomic.Bool
}

// start starts the server with the data on its disk.
func (s *Server) start() error {
	r := &instance{}
	log := s.log.Hook(zerolog.HookFunc(func(line *zerolog.Event, _ zerolog.Level, _ string) {
		if r.killed.Load() { // a killed process logs nothing, whereas this one would complain about its disk
			line.Discard()
		}
	}))
	server, err := actors.Start(&s.config, actors.Options{Log: log, World: &s.world, Dial: s.cluster.network.dialer(s.config.MyID),
		Persistence: persistence.Options{Open: s.disk.Open, Files: s.disk}, MaxLeaderWait: s.leaderWait,
		Words: func(cfg *config.Config, m *metrics.Registry) session.FourLetterWords {
			r.counters = m
			return fourletter.NewFromServerInfo(monitor.NewInMemory(cfg, m))
		}})
	if err != nil {
		return err
	}
	r.Server = server
	s.instance.Store(r)
	return nil
}

// stop ends the server if it runs, and waits until all its goroutines have ended.
func (s *Server) stop() error {
	r := s.instance.Swap(nil)
	if r == nil {
		return nil
	}
	s.world.Resume()
	s.paused.Store(false)
	r.Stop()
	select {
	case <-r.ActorsStopped():
		return nil
	case <-time.After(waitTimeout):
		return fmt.Errorf("the server at %s has not ended within %v", s.Addr(), waitTimeout)
	}
}

// Addr is the address for clients, "host:port". It never changes.
func (s *Server) Addr() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port())) }

// Port returns the server's client port.
func (s *Server) Port() int { return s.config.ClientPort }

// Kill stops the server as kill -9 does. Its acknowledged writes survive until Restore. Once the other servers are no
// majority, they answer no read either, as on ZooKeeper.
func (s *Server) Kill() {
	s.cluster.t.Helper()
	r := s.instance.Load()
	if r == nil {
		return
	}
	r.killed.Store(true)
	s.cluster.network.partition(s.config.MyID)
	left, err := s.disk.KillProcess()
	if err = errors.Join(err, s.stop()); err != nil {
		s.cluster.t.Fatalf("zktest: %v", err)
	}
	s.disk = left
	s.cluster.holdReadsWithoutQuorum(nil)
	if !s.cut.Load() {
		s.cluster.network.heal(s.config.MyID)
	}
}

// Pause stops the server as SIGSTOP does: its connections stay open, and it answers nothing.
func (s *Server) Pause() {
	if s.instance.Load() != nil {
		s.paused.Store(true)
		s.world.Halt()
	}
}

// CutOff partitions the server from its peers. Clients can still reach it. It disconnects them within five seconds after it has
// lost its leader or, if Config sets syncLimit, after that many ticks, as in production.
func (s *Server) CutOff() {
	s.cut.Store(true)
	s.cluster.network.partition(s.config.MyID)
}

// Restore undoes Kill, Pause and CutOff. When it returns, the server serves clients again, unless fewer
// than a majority of the ensemble are up.
func (s *Server) Restore() {
	s.cluster.t.Helper()
	s.cluster.network.heal(s.config.MyID)
	s.cut.Store(false)
	s.world.Resume()
	s.paused.Store(false)
	if s.instance.Load() == nil {
		s.cluster.holdReadsWithoutQuorum(s) // before a leader can be elected
		if err := s.start(); err != nil {
			s.cluster.t.Fatalf("zktest: %v", err)
		}
	}
	s.cluster.awaitSync()
}

// EndSession expires a session, see Cluster.EndSession.
func (s *Server) EndSession(session int64) {
	s.cluster.t.Helper()
	s.cluster.EndSession(session)
}

// Advance fast-forwards time on all servers of the ensemble, see Cluster.Advance.
func (s *Server) Advance(by time.Duration) {
	s.cluster.t.Helper()
	s.cluster.Advance(by)
}

// reachable returns the running instance, or nil if the server is down or partitioned.
func (s *Server) reachable() *instance {
	if s.paused.Load() || s.cut.Load() && len(s.cluster.Servers) > 1 {
		return nil
	}
	return s.instance.Load()
}

// isServing reports whether the server is serving clients.
func (r *instance) isServing() bool {
	select {
	case <-r.Serving(): // this channel is closed once the server has first served clients
		return r.counters.State.Role() != state.RoleNone
	default:
		return false
	}
}

// isLeader reports whether the server is the leader, or standalone.
func (r *instance) isLeader() bool {
	return r.counters.State.Role().Leads()
}

// applied is the zxid of the last change in the server's tree.
func (r *instance) applied() uint64 { return r.counters.State.AppliedZxid.Load() }

// hasSession reports whether a session's client is connected to the server.
func (r *instance) hasSession(session int64) bool {
	for _, c := range r.counters.Connections() {
		if c.Session.Load() == session {
			return true
		}
	}
	return false
}
