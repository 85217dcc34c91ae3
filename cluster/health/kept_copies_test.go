package health

import (
	"slices"
	"strings"
	"testing"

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

func TestAddKeptCopies_WarnsOfAMembersCopyWithItsCauseAndACommand(t *testing.T) {
	r := Report{Members: []Member{{ID: 1}, {ID: 2, ClientAddress: "zk2:2181"}}}
	r.AddKeptCopies([]peermsg.KeptCopy{
		{Server: 1, Directory: "/a", CopyContent: peermsg.CopyContent{Cause: peermsg.CopyStandalone, Zxid: 5}},
		{Server: 2, Directory: "/reported-as-lost", CopyContent: peermsg.CopyContent{Cause: peermsg.CopyDiverged}},
		{Server: 3, Directory: "/of-a-former-member"},
	}, func(word string) string { return "'" + word + "'" })
	if len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "standalone up to zxid 0x5") || !strings.Contains(r.Warnings[0], "troupe compare '/a' 'zk2:2181'") {
		t.Errorf("warnings = %q, want one of /a", r.Warnings)
	}
}
