package health

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestMergeKeptCopies_ConvergesOnTheLatestReports(t *testing.T) {
	var all []peermsg.KeptCopy
	for i := range maxKeptCopies + 1 {
		all = append(all, peermsg.KeptCopy{Server: 1, Directory: strings.Repeat("d", i), KeptAt: int64(i)})
	}
	closed := slices.Clone(all[1:3])
	closed[0].Acknowledged = true
	closed[1].Deleted = true
	merged := MergeKeptCopies(all, closed)
	if !slices.Equal(merged, MergeKeptCopies(closed, all)) || len(merged) != maxKeptCopies || merged[0] != all[maxKeptCopies] {
		t.Errorf("got %+v, want the latest %d in either order of the merge", merged, maxKeptCopies)
	}
	if got := len(CopiesToWarnOf(merged)); got != maxKeptCopies-2 {
		t.Errorf("%d copies are warned of, want all but the acknowledged and the deleted one", got)
	}
}

// Servers usually have the same dataDir.
func TestMergeKeptCopies_HasOneReportForEachServerAndDirectory(t *testing.T) {
	reports := []peermsg.KeptCopy{{Server: 1, Directory: "/a"}, {Server: 2, Directory: "/a"}}
	if merged := MergeKeptCopies(reports, reports); !slices.Equal(merged, reports) {
		t.Errorf("got %+v, want %+v", merged, reports)
	}
}

func TestAddKeptCopies_ReportsAMembersCopyWithItsCauseAndACommand(t *testing.T) {
	r := Report{Members: []Member{{ID: 1}, {ID: 2, ClientAddress: "zk2:2181"}}}
	r.AddKeptCopies([]peermsg.KeptCopy{
		{Server: 1, Directory: "/a", Cause: peermsg.CopyStandalone, Zxid: 5},
		{Server: 2, Directory: "/reported-as-lost", Cause: peermsg.CopyDiverged},
		{Server: 3, Directory: "/of-a-former-member"},
	}, func(word string) string { return "'" + word + "'" })
	if len(r.Problems) != 1 || !strings.Contains(r.Problems[0], "standalone up to zxid 0x5") || !strings.Contains(r.Problems[0], "troupe compare '/a' 'zk2:2181'") {
		t.Errorf("problems = %q, want one of /a", r.Problems)
	}
}

func TestAddKeptCopies_DegradesTheHealthIfACopyMayHoldCommittedWrites(t *testing.T) {
	longer := peermsg.CopyContent{Cause: peermsg.CopyLongerImport, Zxid: 0x100000009, EnsembleImportZxid: 0x100000005}
	laterEpoch := peermsg.CopyContent{Cause: peermsg.CopyLongerImport, Zxid: 0x200000001, EnsembleImportZxid: 0x100000005}
	for name, c := range map[string]struct {
		content      peermsg.CopyContent
		ranZooKeeper bool
		want         Status
	}{
		"later files":                         {content: longer, want: Degraded},
		"the tail of ZooKeeper's last leader": {content: longer, ranZooKeeper: true, want: Healthy},
		"ZooKeeper has had another quorum":    {content: laterEpoch, ranZooKeeper: true, want: Degraded},
		"an unknown history":                  {content: peermsg.CopyContent{Cause: peermsg.CopyUnproven}, want: Degraded},
		"a wrong tree":                        {content: peermsg.CopyContent{Cause: peermsg.CopyDigestMismatch}, want: Healthy},
	} {
		copies := []peermsg.KeptCopy{{Server: 1, CopyContent: c.content}}
		MarkUncommittedTails(copies, func(wire.ServerID) bool { return c.ranZooKeeper })
		r := Report{Status: Healthy, Members: []Member{{ID: 1}}}
		if r.AddKeptCopies(copies, strconv.Quote); r.Status != c.want || len(r.Problems)+len(r.Warnings) != 1 {
			t.Errorf("%s: got %+v, want %s and one report", name, r, c.want)
		}
	}
}
