package members

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/actors/actortest/require"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/state"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func identityOf(t *testing.T, d *datatest.Disk) *dataIdentity {
	data, err := logreplay.Open(d.Config, persistence.Options{}, nil, zerolog.Nop())
	d.Must(err)
	t.Cleanup(func() { d.Must(data.Close()) })
	identity := &dataIdentity{o: Options{Config: d.Config, State: state.New()}, data: data, importedZxid: data.ImportedZxid}
	d.Must(identity.loadRestored())
	return identity
}

func recordRecovery(d *datatest.Disk) {
	var record metadata.RestoreRecord
	record.SetRecovery(&peermsg.Recovery{Origins: []string{"former"}, Zxid: d.LastZxid(), FormerID: 1})
	d.Must(metadata.SaveRestoreRecord(d.Config.DataDir, nil, record))
}

func TestDataIdentity_AnnouncesOnlyWhatTheDiskProves(t *testing.T) {
	type steps = []func(*datatest.Disk)
	write := func(d *datatest.Disk) { d.Write(2) }
	join := func(d *datatest.Disk) { d.Join("ours", 1, 2, 3) }
	imported := (*datatest.Disk).Import
	for name, c := range map[string]struct {
		history                steps
		clusterID              string
		hasData, onlyImported  bool
		isRecovered, isPending bool
	}{
		"a standalone server":     {history: steps{write}, hasData: true},
		"a member":                {history: steps{join, write}, clusterID: "ours", hasData: true},
		"before its first record": {history: steps{join}},
		"only a snapshot":         {history: steps{join, write, func(d *datatest.Disk) { d.ReceiveSnapshot("ours") }}, clusterID: "ours"},
		"an import":               {history: steps{write, imported}, clusterID: node.ImportedClusterID, hasData: true, onlyImported: true},
		"a pending recovery": {history: steps{write, imported, recordRecovery}, clusterID: node.ImportedClusterID, hasData: true, onlyImported: true,
			isRecovered: true, isPending: true},
		"a complete recovery":    {history: steps{write, imported, recordRecovery, join, write}, clusterID: "ours", hasData: true, isRecovered: true},
		"its data have not come": {history: steps{join, recordRecovery}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := datatest.New(t)
			for _, step := range c.history {
				step(d)
			}
			got := identityOf(t, d)
			summary := got.dataSummary()
			if got.ClusterID() != c.clusterID || (summary.LastZxid != 0) != c.hasData || got.hasOnlyImportedData() != c.onlyImported {
				t.Errorf("got the cluster %q, %+v, and only imported data: %t; want %+v", got.ClusterID(), summary, got.hasOnlyImportedData(), c)
			}
			if r := got.Recovery(); (r != nil) != c.isRecovered || r.IsPending() != c.isPending {
				t.Errorf("got the recovery %+v, want %+v", r, c)
			}
			// A leader without the record would replace a recovered disk by data that no election has compared with it.
			if err := got.AdoptRecovery(nil); (err != nil) != c.isPending {
				t.Errorf("under a leader that is not recovered: got %v, want a refusal: %t", err, c.isPending)
			}
			d.Must(got.AdoptRecovery(&peermsg.Recovery{Origins: []string{"former"}, Zxid: 99, FormerID: 2}))
			record, err := metadata.LoadRestoreRecord(d.Config.DataDir, nil)
			d.Must(err)
			if r := record.Recovery; r.Zxid != 99 || (r.FormerID == 1) != c.isRecovered {
				t.Errorf("stored %+v, want the leader's recovery, with this disk's former id if it has taken part", r)
			}
		})
	}
}

func TestCheckEditedVoters_WarnsOfAnEditThatCannotTakeEffect(t *testing.T) {
	type ids = []wire.ServerID
	for name, c := range map[string]struct {
		stored, rules, file ids
		trusts, warns       bool
	}{
		"a majority stays":  {stored: ids{1, 2, 3, 4, 5}, file: ids{1, 2, 3}},
		"a minority stays":  {stored: ids{1, 2, 3, 4, 5}, file: ids{1, 2}, warns: true},
		"trustEmptyServers": {stored: ids{1, 2, 3, 4, 5}, file: ids{1, 2}, trusts: true, warns: true},
		"after a reconfig":  {stored: ids{1, 2, 3, 4, 5}, rules: ids{1, 2, 3}, file: ids{1, 2}},
		"a standalone file": {stored: ids{1, 2, 3}, file: ids{1}},
	} {
		d := datatest.New(t)
		if c.rules == nil {
			c.rules = c.stored
		}
		d.Join("ours", c.rules...)
		d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: 1, Config: d.Lines(c.stored...)}))
		d.Configure(d.Lines(c.file...))
		d.Config.TrustEmpty = c.trusts
		if got := CheckEditedVoters(d.Config); (got != "") != c.warns {
			t.Errorf("%s: got %q, want a warning: %t", name, got, c.warns)
		}
	}
}

func TestBaselineAtStart_FindsAChangedIDInTheFilesOfAnEarlierRelease(t *testing.T) {
	d := datatest.New(t)
	file := d.Members(1, 2, 3)
	for _, id := range []wire.ServerID{1, 2} {
		d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: id, Config: file.String()}))
		baseline, err := baselineAtStart(membership.Facts{Self: 1, File: file}, d.Config.DataDir, nil)
		d.Must(err)
		if got := baseline.DescribeChangedIDs(1, file); (got != "") != (id != 1) {
			t.Errorf("with the data of server %d: got %q", id, got)
		}
	}
}

// storedBy returns the membership file once the actor's writes have ended.
func storedBy(t *testing.T, a *membersActor) metadata.Membership {
	a.diskUsers.Wait()
	stored, err := metadata.MembershipOf(a.o.Config.DataDir, nil)
	require.NoError(t, err)
	return stored
}

func TestAbsentVoters_AreStoredUntilEachConnects(t *testing.T) {
	a := &membersActor{Ensemble: loadServer(t, threeVoters)}
	a.onVotersAbsent(&votersAbsent{[]wire.ServerID{3, 2}})
	for _, step := range []struct {
		connected wire.ServerID
		want      string
	}{{connected: 4, want: "2 3"}, {connected: 2, want: "3"}, {connected: 3}} {
		a.onWarningCleared(&warningCleared{step.connected})
		if got := storedBy(t, a).AbsentVoters; got != step.want {
			t.Errorf("after server %d has connected: stored %q, want %q", step.connected, got, step.want)
		}
	}
}

func TestHold_IsStoredForTheNextStartUntilItEnds(t *testing.T) {
	a := &membersActor{Ensemble: loadServer(t, threeVoters)}
	members := parseMembership(t, threeVoters)
	hold := membership.Start{Last: members, Self: 1, SelfManaged: true, File: members}.Hold()
	for _, current := range []*membership.Hold{hold, nil} {
		a.hold.current.Store(current)
		require.NoError(t, a.storeHold())
		next, err := a.readStart(a.data, storedBy(t, a))
		require.NoError(t, err)
		if isHeld := len(next.Held.Servers) == 3; isHeld != (current != nil) {
			t.Errorf("the next start holds %v, want the addresses %q", next.Held.Servers, current.Addresses())
		}
	}
}

func TestMetadataWriter_ReportsAFaultUntilARepeatedWriteSucceeds(t *testing.T) {
	a := &membersActor{Ensemble: loadServer(t, threeVoters)}
	obstacle := filepath.Join(a.o.Config.StateDir(), metadata.MembershipFile.Name)
	require.NoError(t, os.Mkdir(obstacle, 0o700))
	a.onVotersAbsent(&votersAbsent{[]wire.ServerID{2}})
	a.onVotersAbsent(&votersAbsent{[]wire.ServerID{3}})
	a.diskUsers.Wait()
	a.persistLostWrites()
	if a.repeatFailedWrites(); a.o.State.MetadataError() == nil {
		t.Error("no fault is reported while the file cannot be written")
	}
	require.NoError(t, os.Remove(obstacle))
	a.repeatFailedWrites()
	require.NoError(t, a.o.State.MetadataError())
	if got := storedBy(t, a).AbsentVoters; got != "2 3" {
		t.Errorf("stored the absent voters %q, want those of the last write", got)
	}
}
