package restore

import (
	"testing"

	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCheckRecovered_ComparesDisksWithoutAClusterIDByTheirHistories(t *testing.T) {
	original := peermsg.StandaloneRuns{}.Begin(0, 7)
	unrelated := peermsg.StandaloneRuns{}.Begin(0, 8)
	disk := func(id string, runs peermsg.StandaloneRuns, committed, last wire.Zxid) *peermsg.Recovery {
		log := peermsg.RecoveredLog{Runs: runs, CommittedZxid: committed}
		return Request{}.Record(Disk{ServerID: 2, ClusterID: id, LastZxid: last, LogIntact: true, Log: log}).WithPending(true)
	}
	snapshot := disk("standalone-a", original, 9, 9)
	withoutHistory := disk("standalone-b", original, 9, 9)
	withoutHistory.Log = nil
	for name, c := range map[string]struct {
		a, b  *peermsg.Recovery
		links bool
	}{
		"two snapshots of one original":    {a: snapshot, b: disk("standalone-b", original, 9, 9), links: true},
		"an older snapshot":                {a: snapshot, b: disk("standalone-b", original, 5, 5), links: true},
		"a member":                         {a: snapshot, b: disk("cluster", original, 12, 12), links: true},
		"the winner has led":               {a: snapshot.WithPending(false), b: disk("standalone-b", original, 9, 9), links: true},
		"both have had a leader":           {a: snapshot.WithPending(false), b: disk("standalone-b", original, 9, 9).WithPending(false), links: true},
		"another standalone server":        {a: snapshot, b: disk("standalone-b", unrelated, 9, 9)},
		"it is late":                       {a: snapshot.WithPending(false), b: disk("standalone-b", unrelated, 9, 9)},
		"a disk that has committed none":   {a: snapshot, b: disk("backup", nil, 0, 5)},
		"an earlier release has recovered": {a: snapshot, b: withoutHistory},
		"two ensembles of one original":    {a: disk("one", original, 9, 9), b: disk("other", original, 9, 9)},
	} {
		hello := func(id wire.ServerID, r *peermsg.Recovery) peermsg.Hello {
			return peermsg.Hello{Server: id, ClusterID: node.ImportedClusterID, SplitBrainInfo: &peermsg.SplitBrainInfo{Recovery: r}}
		}
		for _, err := range []error{CheckRecovered(hello(1, c.a), hello(2, c.b)), CheckRecovered(hello(1, c.b), hello(2, c.a))} {
			if (err == nil) != c.links {
				t.Errorf("%s: got %v, want a link: %t", name, err, c.links)
			}
		}
		if tookPart := Adopt(c.b, c.a).FormerID != wire.Nobody; tookPart != c.links {
			t.Errorf("%s: after Adopt, the disk counts as compared: %t, want %t", name, tookPart, c.links)
		}
	}
}

func TestDiscardsRules_OnlyIfTheyDifferFromTheFile(t *testing.T) {
	for name, c := range map[string]struct {
		stored []string
		want   bool
	}{
		"a new server":        {},
		"the file's voters":   {stored: []string{ruleOf("a b c")}},
		"a lost sole voter":   {stored: []string{ruleOf("a")}, want: true},
		"a change is pending": {stored: []string{ruleOf("a"), ruleOf("a b c")}, want: true},
	} {
		if got := (Request{File: onHosts("a b c")}).DiscardsRules(Disk{Rules: c.stored}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
