package actors

import (
	"sync"

	"troupe/actors/clientconn/session"
	"troupe/actors/supervise"
)

// shared counts the servers in this process. They share the worker pool and the poller for idle connections, whose
// goroutines end with the last server so that tests leak none.
var shared serverCount

type serverCount struct {
	mu    sync.Mutex
	count int
}

func (s *serverCount) enter() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count++; s.count == 1 {
		supervise.PoolIdleWorkers(true)
		session.KeepPoller(true)
	}
}

func (s *serverCount) leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count--; s.count == 0 {
		supervise.PoolIdleWorkers(false)
		session.KeepPoller(false)
	}
}
