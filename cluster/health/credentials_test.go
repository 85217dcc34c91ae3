package health

import (
	"strings"
	"testing"
	"time"

	"troupe/wire"
)

func TestCredentialComparisons_ReportOnlyLastingDifferences(t *testing.T) {
	var first, odd CredentialComparisons // the views of servers 1 and 2
	now := time.Unix(1e9, 0)
	compareFor := func(d time.Duration, equal bool) {
		for end := now.Add(d); now.Before(end); now = now.Add(15 * time.Second) {
			first.Record(now, 2, "SASL users", equal)
			first.Record(now, 3, "SASL users", true)
			odd.Record(now, 1, "SASL users", equal)
			odd.Record(now, 3, "SASL users", equal)
		}
	}
	want := func(when string, reported bool) {
		t.Helper()
		for self, view := range map[wire.ServerID]*CredentialComparisons{1: &first, 2: &odd} {
			got := view.Differences(now, self)
			if len(got) > 0 != reported {
				t.Fatalf("%s: server %d reports %v", when, self, got)
			}
			const text = "the SASL users of server 2 have differed from those of servers 1 and 3 "
			if reported && (!strings.HasPrefix(got[0].String(), text) || got[0].LacksMajority() != (self == 2)) {
				t.Errorf("%s: server %d reports %q, and LacksMajority = %t", when, self, got[0], got[0].LacksMajority())
			}
		}
	}
	for range 3 {
		compareFor(2*time.Minute, false)
		want("during a step of a rotation", false)
		compareFor(time.Second, true)
	}
	compareFor(4*time.Minute, false)
	want("after four minutes", true)
	now = now.Add(time.Hour)
	want("while the servers cannot reach each other", false)
	compareFor(time.Second, false)
	want("when the server is back with the same files", true)
	compareFor(time.Second, true)
	want("after the push", false)
}
