package recipe

import (
	"testing"
	"time"

	"troupe/wire/client"
)

func TestLatestReported_IsAPingThatAFollowerHasHadTimeToReport(t *testing.T) {
	at := func(second int) time.Time { return clockStart.Add(time.Duration(second) * time.Second) }
	c := &connection{dialedAt: at(0), pings: []answeredPing{{sent: at(1), answered: at(2)}, {sent: at(3), answered: at(6)}}}
	for reportedBy, want := range map[int]int{1: 0, 2: 1, 5: 1, 6: 3, 60: 3} {
		if got := c.latestReported(at(reportedBy)); !got.Equal(at(want)) {
			t.Errorf("by second %d: the lease starts at %v, want second %d", reportedBy, got.Sub(clockStart), want)
		}
	}
}

// An empty server at the same address would otherwise grant the lock again, and give a mirror an empty list.
func TestAttemptOptions_KeepTheLastZxidAfterAnyOutage(t *testing.T) {
	r := reconnector{options: client.Options{Servers: []string{"a:1"}, LastZxidSeen: 7}, timeout: time.Second}
	if got := r.attemptOptions(0, 100).LastZxidSeen; got != 7 {
		t.Errorf("LastZxidSeen = %v, want 7", got)
	}
}
