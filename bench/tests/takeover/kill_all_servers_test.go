package takeover

import (
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/servers/servertest"
)

// TestTakeover_SurvivesKillOfAllNewServers kills all new servers during a cutover by reconfiguration. The old ensemble
// then cannot elect a leader without a majority of the new servers. After their restart, either the old or the new
// ensemble serves, and the server that was asked to take over reports which.
func TestTakeover_SurvivesKillOfAllNewServers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	size, moments := 1, []time.Duration{20}
	if servertest.LongTestsEnabled() {
		size, moments = 3, []time.Duration{0, 10, 15, 20, 25, 30, 60}
	}
	for _, after := range moments {
		t.Run(fmt.Sprintf("after %d ms", after), func(t *testing.T) { killAll(t, size, after*time.Millisecond) })
	}
}

// rejoined matches the log of a server that has rejoined the old leader as a voter, possibly after another snapshot,
// and is about to request the reconfiguration.
var rejoined = regexp.MustCompile(`(?s)takeover requested.*(acknowledges the old ensemble's writes|following the old ensemble)`)

func killAll(t *testing.T, size int, after time.Duration) {
	o := newOldEnsemble(t, "3.9.6", size)
	o.leader()
	h := startNewServers(o, 3)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	h.put(0, "/before")
	asked := make(chan error, 1)
	go func() {
		_, err := h.takeOver(0, "--reconfigure")
		asked <- err
	}()
	wait.Until(t, "the takeover begins", func() bool { return rejoined.MatchString(h.sites[0].log()) })
	time.Sleep(after)
	for _, s := range h.sites {
		if err := s.Signal(syscall.SIGKILL); err != nil {
			t.Error(err)
		}
	}
	for _, s := range h.sites {
		<-s.Exited()
	}
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	<-asked // wait for the takeover command to exit
	out, first := h.result(0)
	t.Logf("the old ensemble has handed over: %t", first == nil)
	if first == nil {
		h.leader()
	}
	if first != nil && (h.leads() || !strings.Contains(out, "nothing has changed")) {
		t.Errorf("a new server leads = %t, output %q; want no leader, and \"nothing has changed\"", h.leads(), out)
	}
	h.put(1, "/after")
	h.has(2, "/before", "/after")
}
