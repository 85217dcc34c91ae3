//go:build integration

package stock_test

import (
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// TestFailover_ClientsSurviveLossOfLeaderAndFollower kills the leader, and then a follower with clients, while all
// third-party clients are connected. Sessions, ephemerals and watches must survive. The Java clients, which start
// slowly, take part only with TROUPE_LONG.
func TestFailover_ClientsSurviveLossOfLeaderAndFollower(t *testing.T) {
	servertest.SkipUnlessLong(t)
	client(t)
	servertest.RequireDependency(t, servers.CheckInstalled(kind()))
	s := start(t, ensemble, survivorConfig...)
	address := s.here + "," + s.there
	z := connect(t, address)
	var without []string
	if !servertest.LongTestsEnabled() {
		without = []string{"java", "zkcli"}
	}
	alive := startSurvivors(t, z, address, without...)
	before := keep(t, z)
	unharmed := func() {
		t.Helper()
		wait.Until(t, "the ensemble serves again", func() bool {
			_, err := z.Sync("/")
			return err == nil
		})
		before.check(t, z)
		for _, client := range alive {
			client.owns(t, z)
		}
	}

	leading, err := s.Leader(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Servers[leading].Kill(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Leader(t.Context()); err != nil {
		t.Fatal(err)
	}
	unharmed()
	if err := s.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}

	for _, server := range s.Servers {
		if server.Addr != s.here {
			continue
		}
		if err := server.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	unharmed()
	for _, client := range alive {
		client.console.at = client.name + ": "
		// Persistent watches do not report changes made before the client has re-registered them.
		wait.Until(t, client.name+"'s watches are back", func() bool { return s.watched(t, "/restart/"+client.name) })
		client.console.expectWatchEvents(client.triggerWatches(z)...)
	}
	expire(t, z, alive)
}

// watched reports whether any running server has a data watch on a path.
func (s *group) watched(t *testing.T, path string) bool {
	for _, server := range s.Servers {
		if !server.Running() {
			continue
		}
		if answer, err := server.FourLetterWord(t.Context(), "wchp"); err == nil && strings.Contains("\n"+answer, "\n"+path+"\n") {
			return true
		}
	}
	return false
}
