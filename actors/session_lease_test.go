//go:build integration && faults

package actors

import (
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/wire"
)

// pinger opens a session, and returns a function that sends a ping, and reports whether that was answered.
func pinger(t *testing.T, s *Server, timeout time.Duration) (r *rawClient, ping func() bool) {
	r = dialRaw(t, s)
	r.send(connectBytes(wire.ConnectRequest{Timeout: int32(timeout.Milliseconds())}))
	r.readConnectResponse()
	return r, func() bool {
		_, err := r.Write(requestBytes(wire.XidPing, &wire.Ping{}))
		return err == nil && r.frame() != nil
	}
}

// The follower is healthy and its link is up, so only the missing acknowledgements tell it that no leader counts its clients' pings.
func TestStuck_FollowerDisconnectsClientsWhosePingsNoLeaderConfirms(t *testing.T) {
	t.Parallel()
	const timeout = 4 * time.Second
	e := newEnsemble(t, 3, func(c *config.Config) {
		c.PeerTimeout = 5 * time.Minute
		c.MaxSessionTimeout = time.Hour
	})
	e.startAll()
	leader := e.leader()
	follower := e.servers[(leader+1)%3]
	_, pingSteadily := pinger(t, follower, timeout)
	waiting, pingUntilHalfTime := pinger(t, follower, timeout)
	_, pingLongSession := pinger(t, follower, time.Hour)
	resume := stick(t, e.servers[leader], "leader")
	defer resume()

	began := time.Now()
	for range time.Tick(timeout / 20) {
		if time.Since(began) < timeout/2 {
			pingUntilHalfTime()
		}
		sent := time.Since(began)
		if !pingSteadily() {
			break
		}
		if sent > timeout {
			t.Fatalf("a ping is answered %v after the leader has stopped, when a session of %v may have expired", sent, timeout)
		}
	}
	if b := waiting.frame(); b != nil { // this client sends nothing more, so no reply can close its connection
		t.Errorf("the waiting client gets %x, want to be disconnected", b)
	}
	if !pingLongSession() {
		t.Error("a client whose session is safe is disconnected")
	}
}

func TestStuck_LeasesOutlastTimeoutsAndLeaderChangesOnEveryRole(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 4, func(c *config.Config) { c.Servers[3].Role = membership.Observer })
	e.startAll()
	leader := e.leader()
	var pings []func() bool
	for _, s := range e.servers {
		_, ping := pinger(t, s, shortTimeout)
		pings = append(pings, ping)
	}
	const rounds = 6 // two timeouts
	for round := range rounds {
		if round == rounds/2 {
			e.servers[leader].Yield()
		}
		time.Sleep(shortTimeout / 3) // as a client library waits between pings
		for i, ping := range pings {
			if !ping() {
				t.Fatalf("server %d has disconnected a healthy client in round %d", i+1, round)
			}
		}
	}
}
