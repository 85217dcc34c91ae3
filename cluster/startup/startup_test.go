package startup

import (
	"fmt"
	"strings"
	"testing"

	"troupe/cluster/apache"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

var (
	cutoverZxid = wire.MakeZxid(1, 6)
	markerID    = apache.MarkerSessionID(1, apache.MarkerCutover)
	follows     = Config{HasStaticPeers: true, Follows: true}
	hasData     = Directory{HasData: true}
)

// copyBeforeCutover is the log of a server that has applied all but the last transaction before the cutover.
func copyBeforeCutover() Log {
	return Log{Imported: true, Intact: true, Position: apache.Options{AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: cutoverZxid - 1, CommittedZxid: cutoverZxid - 2}}
}

func copyWithLoggedMarker() Log {
	l := copyBeforeCutover()
	l.MarkerZxid = cutoverZxid
	l.Position.LastZxid = cutoverZxid
	l.Position.UnappliedTxns = []*peermsg.ApacheTxn{{Zxid: cutoverZxid, Op: wire.OpCreateSession, Session: markerID}}
	return l
}

func copyDuringFirstSync() Log {
	return Log{Imported: true, Intact: true, MarkerZxid: cutoverZxid,
		Position: apache.Options{AcceptedEpoch: 3, CurrentEpoch: 1, LastZxid: wire.MakeZxid(3, 1), Sessions: map[wire.SessionID]int32{markerID: 1}}}
}

func copyWithMarkerInCheckpoint() Log {
	l := copyDuringFirstSync()
	l.MarkerZxid = 0
	return l
}

func synchronizedLog(clusterID string, last wire.Zxid) Log {
	return Log{ClusterID: clusterID, Intact: true, Position: apache.Options{AcceptedEpoch: 3, CurrentEpoch: 3, LastZxid: last}}
}

// trace returns all steps of a start. The old leader makes the given offers in turn, and then the new ensemble takes over.
func trace(f Facts, offers []apache.SyncOffer) string {
	var all []string
	for p := Begin(f); ; p = p.Then(f) {
		for _, step := range p.Steps {
			text := strings.TrimSuffix(strings.TrimPrefix(fmt.Sprintf("%T%v", step, step), "startup."), "{}")
			if find, ok := step.(FindOldLeader); ok {
				text = fmt.Sprintf("FindOldLeader{%v %v}", find.Position.LastZxid, find.After)
				f.NoOldLeader = len(offers) == 0
				if !f.NoOldLeader {
					f.Offer = offers[0]
					offers = offers[1:]
				}
			}
			all = append(all, text)
		}
		if p.Then == nil {
			return strings.Join(all, " ")
		}
	}
}

// The order of the writes decides what a power loss leaves, and earlier releases must be able to start from that.
func TestBegin_PlansEachKindOfStart(t *testing.T) {
	const (
		open   = "LoadMigration InspectDirectory OpenData{false} "
		member = "LoadMembership PrepareToServe StartPeer"
		follow = "LoadMembership PrepareToServe FollowOldLeader"
	)
	diff := apache.SyncOffer{Kind: peermsg.PacketDiff}
	snap := apache.SyncOffer{Kind: peermsg.PacketSnap}
	for _, c := range []struct {
		name   string
		facts  Facts
		offers []apache.SyncOffer
		want   string
	}{
		{name: "standalone", facts: Facts{Config: Config{Standalone: true, TrustEmptyServers: true}},
			want: "LoadMigration FindImportedFiles OpenData{true} CheckStandalone PrepareToServe StartPeer"},
		{name: "not a member yet", facts: Facts{Config: Config{NeedsBootstrap: true}}, want: "QuarantineUnusedData Bootstrap"},
		{name: "forced recovery", facts: Facts{Config: Config{HasStaticPeers: true, TrustEmptyServers: true}},
			want: "QuarantineUnusedData LoadMigration FindImportedFiles OpenData{true} LoadMembership PrepareToServe BeginForcedRecovery StartPeer"},
		{name: "replica restarts after the cutover", facts: Facts{Config: follows, TakenOver: true, Log: copyWithLoggedMarker()},
			want: "OpenData{true} " + member},
		{name: "follow beside ZooKeeper's files", facts: Facts{Config: follows, Directory: Directory{ZooKeeperFiles: UnreadableZooKeeperFiles}},
			want: "LoadMigration InspectDirectory Refuse{1}"},
		{name: "follow with another ensemble's data", facts: Facts{Config: follows, Directory: hasData, Log: Log{ClusterID: "other"}},
			want: open + "Refuse{2}"},
		{name: "trustCopiedData without data", facts: Facts{Config: Config{TrustCopiedData: true}}, want: "InspectDirectory LoadMigration FindImportedFiles Refuse{3}"},
		{name: "trustCopiedData", facts: Facts{Config: Config{TrustCopiedData: true}, Directory: hasData, Log: copyBeforeCutover()},
			want: "InspectDirectory LoadMigration FindImportedFiles OpenData{true} " + member},
		{name: "offline import", facts: Facts{Directory: Directory{true, ReadableZooKeeperFiles}, Log: copyBeforeCutover()},
			want: "LoadMigration FindImportedFiles OpenData{true} InspectDirectory " + member},
		{name: "restored backup", facts: Facts{Directory: hasData, Log: Log{Imported: true, Unverified: true}},
			want: "LoadMigration FindImportedFiles OpenData{true} InspectDirectory " + member},
		{name: "restored backup with follow", facts: Facts{Config: follows, Directory: hasData, Log: Log{Imported: true, Unverified: true}, HasSnapshot: true},
			offers: []apache.SyncOffer{snap}, want: open + "ReportCutover{0x0} WarnFollowObsolete{false} " + member},
		{name: "follow removed just after the cutover", facts: Facts{Directory: hasData, Log: copyDuringFirstSync()},
			want: "LoadMigration FindImportedFiles OpenData{true} InspectDirectory " + member},
		{name: "trustEmptyServers with an intact log", facts: Facts{Config: Config{TrustEmptyServers: true}, Log: Log{Intact: true}},
			want: "LoadMigration FindImportedFiles OpenData{true} " + member},
		{name: "follow kept after the first write",
			facts: Facts{Config: follows, Directory: hasData, Log: synchronizedLog("zookeeper-a", wire.MakeZxid(3, 1))},
			want:  open + "ReportCutover{0x0} WarnFollowObsolete{false} " + member},
		{name: "follow kept, with records but no cluster id", facts: Facts{Config: follows, Directory: hasData, Log: synchronizedLog("", cutoverZxid)},
			want: open + "StoreMigration{{false 0x100000006 false}} ReportCutover{0x100000006} WarnFollowObsolete{true} " + member},
		{name: "a DIFF for an empty server is not applied to data", facts: Facts{Config: follows, Directory: hasData, Log: copyBeforeCutover()},
			offers: []apache.SyncOffer{{Kind: peermsg.PacketTrunc, Zxid: 1}, diff, diff},
			want:   open + "FindOldLeader{0x100000005 0s} FindOldLeader{0x0 0s} FindOldLeader{0x100000005 100ms} " + follow},
		{name: "follow removed too early", facts: Facts{Directory: hasData, Log: copyBeforeCutover()},
			want: "LoadMigration FindImportedFiles OpenData{true} InspectDirectory FindOldLeader{0x100000005 0s} WarnJoiningNewEnsemble " +
				"CloseData RemoveImport ReportCutover{0x0} OpenData{false} " + member},
		{name: "follow removed after a split brain", facts: Facts{Migration: Migration{CutoverZxid: cutoverZxid, SplitBrain: true}},
			want: "LoadMigration FindImportedFiles StoreMigration{{false 0x100000006 false}} OpenData{true} " + member},
		{name: "empty old leader", facts: Facts{Config: follows, HasSnapshot: true}, offers: []apache.SyncOffer{diff, snap},
			want: "LoadMigration InspectDirectory FindOldLeader{0x0 0s} FindOldLeader{0x0 100ms} CopySnapshot StoreSnapshot OpenData{false} " + follow},
		{name: "unusable snapshot", facts: Facts{Config: follows}, offers: []apache.SyncOffer{snap},
			want: "LoadMigration InspectDirectory FindOldLeader{0x0 0s} CopySnapshot FindOldLeader{0x0 0s} WarnJoiningNewEnsemble " +
				"DiscardPartialImport ReportCutover{0x0} OpenData{false} " + member},
		{name: "catching up", facts: Facts{Config: follows, Directory: hasData, Log: copyBeforeCutover()}, offers: []apache.SyncOffer{diff},
			want: open + "FindOldLeader{0x100000005 0s} " + follow},
		{name: "old leader lacks committed transactions", facts: Facts{Config: follows, Directory: hasData, Log: copyBeforeCutover(), HasSnapshot: true},
			offers: []apache.SyncOffer{{Kind: peermsg.PacketTrunc, Zxid: 1}, snap},
			want:   open + "FindOldLeader{0x100000005 0s} FindOldLeader{0x0 0s} CopySnapshot CloseData RemoveImport StoreSnapshot OpenData{false} " + follow},
		{name: "missed the cutover's commit", facts: Facts{Config: follows, Directory: hasData, Log: copyWithLoggedMarker(), Migration: Migration{IsVoter: true}},
			want: open + "FindOldLeader{0x100000006 0s} WarnJoiningNewEnsemble SetCommitted{0x100000006} SetAcceptedEpoch{2} SetCurrentEpoch{2} " +
				"CloseData StoreMigration{{false 0x100000006 false}} ReportCutover{0x100000006} OpenData{false} " + member},
		{name: "stored the cutover", facts: Facts{Config: follows, Directory: hasData, Log: copyWithLoggedMarker(), Migration: Migration{CutoverZxid: cutoverZxid}},
			want: open + "WarnJoiningNewEnsemble SetCommitted{0x100000006} SetAcceptedEpoch{2} SetCurrentEpoch{2} CloseData " +
				"ReportCutover{0x100000006} OpenData{false} " + member},
		{name: "only the stored zxid tells the cutover",
			facts: Facts{Config: follows, Directory: hasData, Log: copyWithMarkerInCheckpoint(), Migration: Migration{CutoverZxid: cutoverZxid}},
			want:  open + "ReportCutover{0x100000006} SetAcceptedEpoch{3} SetCurrentEpoch{2} WarnFollowObsolete{true} " + member},
		{name: "during the first synchronization", facts: Facts{Config: follows, Directory: hasData, Log: copyDuringFirstSync()},
			want: open + "StoreMigration{{false 0x100000006 false}} ReportCutover{0x100000006} SetAcceptedEpoch{3} SetCurrentEpoch{2} " +
				"WarnFollowObsolete{true} " + member},
	} {
		if got := trace(c.facts, c.offers); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// The old ensemble may have no quorum without this server's vote.
func TestBegin_AVoterOfTheOldEnsembleVotesAgainAfterARestart(t *testing.T) {
	for _, directory := range []Directory{{}, hasData} {
		f := Facts{Config: follows, Directory: directory, Log: copyBeforeCutover(), Migration: Migration{IsVoter: true}}
		var find FindOldLeader
		for p, found := Begin(f), false; !found; p = p.Then(f) {
			find, found = p.Steps[0].(FindOldLeader)
		}
		if !find.Position.IsVoter {
			t.Errorf("%+v: the server joins as an observer", directory)
		}
	}
}

// tree is a recovered tree with one session.
type tree struct {
	imported bool
	applied  wire.Zxid
	version  uint8
	session  wire.SessionID
}

func (t tree) IsImported() bool        { return t.imported }
func (t tree) ImportedZxid() wire.Zxid { return 0 }
func (t tree) AppliedZxid() wire.Zxid  { return t.applied }
func (t tree) ClusterVersion() uint8   { return t.version }
func (t tree) Sessions(f func(wire.SessionID, schema.Session, int)) {
	f(t.session, schema.Session{}, 0)
}

func TestOrigin_ALiveMigrationImportsUpToItsCutover(t *testing.T) {
	const migrated = schema.ClusterVersionOfMigratedTxns
	copied := func(recovered tree) ImportTraces {
		return ImportTraces{RecordedZxid: 2, CheckpointZxid: 6, Tree: recovered}
	}
	for name, c := range map[string]struct {
		traces   ImportTraces
		imported bool
		last     wire.Zxid
	}{
		"no import":                     {ImportTraces{Tree: tree{}}, false, 0},
		"only the log tells":            {ImportTraces{LogImported: true, Tree: tree{}}, true, 0},
		"a leader's snapshot":           {ImportTraces{Tree: tree{imported: true}}, true, 0},
		"the marker is in the log":      {ImportTraces{RecordedZxid: 2, MarkerZxid: 6, Tree: tree{}}, true, 6},
		"a checkpoint at the cutover":   {copied(tree{applied: 6, version: migrated, session: markerID}), true, 6},
		"a checkpoint before it":        {copied(tree{applied: 6, version: migrated, session: 7}), true, 2},
		"records follow the checkpoint": {copied(tree{applied: 7, version: migrated, session: markerID}), true, 2},
		"the cluster version has risen": {copied(tree{applied: 6, version: migrated + 1, session: markerID}), true, 2},
	} {
		if imported, last := c.traces.Origin(); imported != c.imported || last != c.last {
			t.Errorf("%s: Origin = %t, %v; want %t, %v", name, imported, last, c.imported, c.last)
		}
	}
}
