package node

import (
	"testing"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// An original that starts just after its clones have elected a leader follows that leader, which fails because its log is
// shorter. Only the original can lead then.
func TestElection_StandaloneDataStayEligibleUntilALeaderChangesThem(t *testing.T) {
	standalone := zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 5}
	for name, c := range map[string]struct {
		end        zab.RoleEnded
		after      zab.DiskState
		ineligible bool
	}{
		"nothing has changed":    {after: standalone},
		"it accepted an epoch":   {after: zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 5, AcceptedEpoch: 1}},
		"it got quorum rules":    {after: zab.DiskState{LogIntact: true, LastZxid: 5, AcceptedEpoch: 1}, ineligible: true},
		"it got records":         {after: zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 6}, ineligible: true},
		"its log was truncated":  {after: zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 4}, ineligible: true},
		"it entered the epoch":   {after: zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 5, CurrentEpoch: 1, ClusterID: "e"}, ineligible: true},
		"its tree is not usable": {end: zab.RoleEnded{NeedSnapshot: true}, after: standalone, ineligible: true},
	} {
		s := start(t, 0)
		s.OnLogFlushed(standalone)
		for attempt, end := range []zab.RoleEnded{c.end, {}} {
			s.Elected(s.lastElectionID, other)
			if !s.NeedSnapshot() {
				t.Errorf("%s: attempt %d asks for no snapshot", name, attempt)
			}
			s.RoleEnded(end)
			out := s.OnLogFlushed(c.after)
			if got := out[len(out)-1].(StartElection).Ineligible; got != c.ineligible {
				t.Errorf("%s: after attempt %d, ineligible = %t, want %t", name, attempt, got, c.ineligible)
			}
			if got := s.NeedSnapshot(); got != c.ineligible {
				t.Errorf("%s: after attempt %d, needs a snapshot = %t, want %t", name, attempt, got, c.ineligible)
			}
		}
	}
}

func TestElection_FormerStandaloneServerIsEligibleOnceItHasServed(t *testing.T) {
	s := start(t, 0)
	s.OnLogFlushed(zab.DiskState{CountsByFile: true, LogIntact: true, LastZxid: 5})
	s.Elected(s.lastElectionID, other)
	s.OnRoleServing()
	s.RoleEnded(zab.RoleEnded{})
	out := s.OnLogFlushed(zab.DiskState{LogIntact: true, LastZxid: z(1, 1), CurrentEpoch: 1, ClusterID: "e"})
	if out[len(out)-1].(StartElection).Ineligible {
		t.Error("the server is ineligible")
	}
}

func TestStandaloneData_WithoutRunsAreReplacedUnlessTheLeadersLogIsIdentical(t *testing.T) {
	own := peermsg.LogFingerprint{Zxid: 3, FirstRecordHash: 1, LastRecordHash: 2}
	for name, c := range map[string]struct {
		leader   peermsg.SplitBrainInfo
		replaced bool
	}{
		"a longer log":       {leader: peermsg.SplitBrainInfo{LastZxid: 9}, replaced: true},
		"an identical clone": {leader: peermsg.SplitBrainInfo{StandaloneLog: own}},
	} {
		m, f := New(Options{Self: self}), facts(1, 2, self)
		f.LastZxid, f.StandaloneLog = 3, own
		m.OnLinkLineage(f, other, c.leader)
		m.OnLogFlushed(zab.DiskState{CountsByFile: true, LastZxid: 3, LogIntact: true})
		m.Elected(1, other)
		if m.NeedSnapshot() != c.replaced {
			t.Errorf("%s: NeedSnapshot = %t, want %t", name, !c.replaced, c.replaced)
		}
	}
}

// A server that has had no client since its import has no record to compare.
func TestStandaloneData_WithoutARecordAreKeptIfTheLeaderHasTheSameImport(t *testing.T) {
	importedAs := func(number uint64) peermsg.EpochHistory {
		return peermsg.EpochHistory{{Number: number}, {First: 2, Number: number}}
	}
	for name, c := range map[string]struct {
		last     wire.Zxid
		leader   peermsg.EpochHistory
		replaced bool
	}{
		"the same import":  {last: wire.MakeZxid(2, 0), leader: importedAs(7)},
		"another import":   {last: wire.MakeZxid(2, 0), leader: importedAs(8), replaced: true},
		"no import":        {last: wire.MakeZxid(2, 0), replaced: true},
		"a trimmed record": {last: wire.MakeZxid(2, 1), leader: importedAs(7), replaced: true},
	} {
		m, f := New(Options{Self: self}), facts(1, 2, self)
		f.LastZxid, f.History, f.StandaloneLog = c.last, importedAs(7), peermsg.LogFingerprint{Zxid: c.last}
		m.OnLinkLineage(f, other, peermsg.SplitBrainInfo{LastZxid: wire.MakeZxid(2, 9), EpochHistory: c.leader})
		m.OnLogFlushed(zab.DiskState{CountsByFile: true, AcceptedEpoch: 2, CurrentEpoch: 2, LastZxid: c.last, History: f.History, LogIntact: true})
		m.Elected(1, other)
		if m.NeedSnapshot() != c.replaced {
			t.Errorf("%s: NeedSnapshot = %t, want %t", name, !c.replaced, c.replaced)
		}
	}
}

// An election between two imports would drop the writes that one of them had before its import.
func TestCompareLineage_ImportsDifferOnlyBetweenTwoStandaloneLogs(t *testing.T) {
	imported := peermsg.SplitBrainInfo{EpochHistory: peermsg.EpochHistory{{Number: 7}, {First: 2, Number: 7}},
		StandaloneLog: peermsg.LogFingerprint{Zxid: z(2, 5), LastRecordHash: 1}}
	plain := peermsg.SplitBrainInfo{StandaloneLog: peermsg.LogFingerprint{Zxid: 5, LastRecordHash: 2}}
	another := peermsg.EpochHistory{{Number: 8}, {First: 2, Number: 8}}
	grown := another.AppendAfter(z(2, 0), peermsg.LeaderTenure{First: 3, Number: 9})
	noRecord := peermsg.LogFingerprint{Zxid: z(2, 0)}
	for name, c := range map[string]struct {
		peer peermsg.SplitBrainInfo
		want LineageVerdict
	}{
		"a clone":                          {imported, Compatible},
		"no import":                        {plain, StandaloneDataMismatch},
		"an empty server":                  {peermsg.SplitBrainInfo{}, Compatible},
		"a clone without a record":         {peermsg.SplitBrainInfo{EpochHistory: imported.EpochHistory, StandaloneLog: noRecord}, Compatible},
		"another import without a record":  {peermsg.SplitBrainInfo{EpochHistory: another, StandaloneLog: noRecord}, StandaloneDataMismatch},
		"another import on release 0.10.0": {peermsg.SplitBrainInfo{EpochHistory: another, LastZxid: z(2, 1)}, StandaloneDataMismatch},
		"an import that has never served":  {peermsg.SplitBrainInfo{EpochHistory: another, LastZxid: z(2, 0)}, Compatible},
		"a leader's snapshot":              {peermsg.SplitBrainInfo{EpochHistory: grown, StandaloneLog: noRecord}, Compatible},
		"a member":                         {peermsg.SplitBrainInfo{EpochHistory: another, LastZxid: z(2, 1), ClusterID: "e"}, Compatible},
	} {
		if own, peers := CompareLineage(imported, c.peer), CompareLineage(c.peer, imported); own != c.want || peers != c.want {
			t.Errorf("%s: the verdicts are %d and %d, want %d", name, own, peers, c.want)
		}
	}
}

// A leader with a dynamic configuration sends no quorum rules, so its snapshot of the import's epoch looks like standalone data.
func TestLateClone_AsksForTheSnapshotOnlyOnce(t *testing.T) {
	importedAs := func(number uint64) peermsg.EpochHistory {
		return peermsg.EpochHistory{{Number: number}, {First: 2, Number: number}}
	}
	grown := func(number uint64) peermsg.EpochHistory {
		return importedAs(number).AppendAfter(z(2, 9), peermsg.LeaderTenure{First: 3, Number: 9})
	}
	for name, c := range map[string]struct {
		history, leaders peermsg.EpochHistory
		trimmed          wire.Zxid
		replaced         bool
	}{
		"the leader's snapshot":           {history: grown(7), leaders: grown(7), trimmed: z(2, 5)},
		"a clone that has trimmed all":    {history: importedAs(7), leaders: grown(7), trimmed: z(2, 5), replaced: true},
		"a clone with a leader's history": {history: grown(7), leaders: grown(7), trimmed: z(2, 0), replaced: true},
		"a snapshot of another import":    {history: grown(8), leaders: grown(7), trimmed: z(2, 5), replaced: true},
	} {
		m, f := New(Options{Self: self}), facts(1, 2, self)
		f.LastZxid = z(2, 5)
		f.TrimmedZxid = c.trimmed
		f.History = c.history
		f.StandaloneLog = peermsg.LogFingerprint{Zxid: f.LastZxid}
		m.OnLinkLineage(f, other, peermsg.SplitBrainInfo{LastZxid: z(3, 1), EpochHistory: c.leaders})
		m.OnLogFlushed(zab.DiskState{CountsByFile: true, AcceptedEpoch: 3, CurrentEpoch: 2, LastZxid: f.LastZxid, History: c.history, LogIntact: true})
		m.Elected(1, other)
		if m.NeedSnapshot() != c.replaced {
			t.Errorf("%s: NeedSnapshot = %t, want %t", name, !c.replaced, c.replaced)
		}
	}
}
