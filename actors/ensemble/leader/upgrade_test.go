package leader

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
)

// TestLeader_LogsWhichServersBlockAnUpgrade: the servers are logged once, and only after the time that a restart may
// take.
func TestLeader_LogsWhichServersBlockAnUpgrade(t *testing.T) {
	var log bytes.Buffer
	l := New(Options{TickTime: time.Second, Logger: zerolog.New(&log),
		Position: zab.Position{Config: quorum.Config{Voters: []wire.ServerID{1, 2}, Observers: []wire.ServerID{300}}}, Zab: zab.Options{Self: 1}})
	l.zab.Step(zab.Start{}, nil)
	l.watchUpgrade()
	if log.Len() > 0 {
		t.Errorf("the leader logged too early: %s", &log)
	}
	for range 3 {
		l.started = l.started.Add(-upgradeLogDelay)
		l.watchUpgrade()
	}
	if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, `"absent":[2,300]`) {
		t.Errorf("%s; want one log line that names members 2 and 300 as absent", got)
	}
}
