package takeover

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"troupe/bench/servers"
)

// killed selects the server that is killed during the cutover.
type killed int

const (
	oldLeader killed = iota
	asked
	another
)

func (k killed) String() string {
	return [...]string{"the old leader", "the server asked", "another server"}[k]
}

// TestTakeover_SurvivesKillAtEachStep kills and restarts one server shortly after the takeover is requested, with varying
// delays. It takes minutes.
func TestTakeover_SurvivesKillAtEachStep(t *testing.T) {
	if os.Getenv("TROUPE_TAKEOVER") != "kills" {
		t.Skip("TROUPE_TAKEOVER=kills kills servers at each step of a takeover, for half an hour")
	}
	for _, reconfigure := range []bool{false, true} {
		for _, who := range []killed{oldLeader, asked, another} {
			for _, after := range []time.Duration{30, 100, 150, 250, 400} {
				t.Run(fmt.Sprintf("reconfigure=%t, %v after %d ms", reconfigure, who, after), func(t *testing.T) {
					killDuring(t, reconfigure, who, after*time.Millisecond)
				})
			}
		}
	}
}

func killDuring(t *testing.T, reconfigure bool, who killed, after time.Duration) {
	o := newOldEnsemble(t, "3.9.6", 3)
	leader := o.leader()
	h := startNewServers(o, 3)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	l := newLoad(t, "", 4, h.addresses())
	args := []string{"--reconfigure"}
	if !reconfigure {
		args = []string{"--closed", strings.Join(o.addresses(2), ",")}
		for i := range o.running {
			if i != leader {
				o.closeClientPort(i)
			}
		}
		o.closeClientPort(leader)
		leader = o.leads()
		h.serve(0, 1, 2)
	}
	l.awaitProgress()
	struck := make(chan struct{})
	time.AfterFunc(after, func() {
		defer close(struck)
		switch who {
		case oldLeader:
			o.kill(leader)
		case asked:
			h.kill(0)
		case another:
			h.kill(1)
		}
	})
	_, err := h.takeOver(0, args...)
	<-struck
	switch who {
	case oldLeader:
		o.start(leader, reconfigure)
	case asked:
		h.startWithoutWaiting(servers.Troupe, 0)
	case another:
		h.startWithoutWaiting(servers.Troupe, 1)
	}
	for end := time.Now().Add(waitTimeout); err != nil && !h.leads(); time.Sleep(500 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timed out retrying the takeover after the kill")
		}
		_, err = h.takeOver(0, args...)
	}
	h.serve(0, 1, 2)
	h.leader()
	for i := range o.running {
		o.kill(i)
	}
	l.awaitProgress()
	l.verify(h.addresses()[2])
}

// leads reports whether one of these servers leads its own ensemble.
func (h *newServers) leads() bool { return h.leading() >= 0 }

// leads finds the old ensemble's leader in the logs, since its client ports may be closed.
func (o *oldEnsemble) leads() int {
	o.Helper()
	for i := range o.running {
		out, err := os.ReadFile(o.log(i))
		if err != nil {
			o.Fatal(err)
		}
		text := string(out)
		if strings.LastIndex(text, "changed: leading - broadcast") > strings.LastIndex(text, "changed: looking") {
			return i
		}
	}
	o.Fatal("the old ensemble has no leader")
	return -1
}
