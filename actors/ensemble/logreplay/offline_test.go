package logreplay

import (
	"slices"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/cluster/apache"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func readOffline(d *datatest.Disk) *OfflineData {
	data, err := ReadOfflineData(d.Config, unlocked.New().Options(), zerolog.Nop())
	d.Must(err)
	return data
}

func TestReadOfflineData_HasEveryLoggedWrite(t *testing.T) {
	for name, c := range map[string]struct {
		history         steps
		clusterIDs      []string
		epoch           wire.Epoch
		unservedRestore string
		isStandalone    bool
	}{
		"a standalone server":    {history: steps{servedAlone, crashed}, isStandalone: true},
		"a trimmed log":          {history: steps{servedAlone, trimmed, servedAlone, crashed}, isStandalone: true},
		"many batches":           {history: steps{func(d *datatest.Disk) { d.Write(3 * batchSize) }, crashed}, isStandalone: true},
		"a member":               {history: steps{memberOf(1, 2, 3), checkpointed, crashed}, clusterIDs: []string{"ours"}, epoch: 1},
		"a leader's snapshot":    {history: steps{servedAlone, incomplete("")}},
		"a restore":              {history: steps{restored}, unservedRestore: "backup"},
		"a write has followed":   {history: steps{restored, crashed}},
		"a leader has served it": {history: steps{restored, func(d *datatest.Disk) { d.Join("ours") }}, clusterIDs: []string{"ours"}, epoch: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			got := readOffline(d)
			if missing := d.Missing(got.Tree); len(missing) > 0 || got.Tree.Digest() != d.Tree.Digest() {
				t.Errorf("the tree differs, and lacks %v", missing)
			}
			if !slices.Equal(got.ClusterIDs, c.clusterIDs) || got.AcceptedEpoch != c.epoch || got.CurrentEpoch != c.epoch ||
				got.UnservedRestore.ID != c.unservedRestore || (got.Fingerprint.Zxid != 0) != c.isStandalone {
				t.Errorf("got %+v, want %+v", got, c)
			}
		})
	}
	_, err := ReadOfflineData(datatest.New(t).Config, unlocked.New().Options(), zerolog.Nop())
	datatest.WantError(t, err, "there is no server data")
}

func TestFingerprint_TellsACloneFromAnotherServer(t *testing.T) {
	later := func(d *datatest.Disk) { d.Clock = 1 }
	original := readOffline(build(t, steps{servedAlone, servedAlone})).Fingerprint
	for name, c := range map[string]struct {
		history             steps
		sameFirst, sameLast bool
	}{
		"a clone":             {history: steps{servedAlone, servedAlone}, sameFirst: true, sameLast: true},
		"a trimmed clone":     {history: steps{servedAlone, servedAlone, trimmed}, sameLast: true},
		"a clone that served": {history: steps{servedAlone, later, servedAlone}, sameFirst: true},
		"another server":      {history: steps{later, servedAlone, servedAlone}},
	} {
		got := readOffline(build(t, c.history)).Fingerprint
		if got.Zxid != original.Zxid || (got.FirstRecordHash == original.FirstRecordHash) != c.sameFirst ||
			(got.LastRecordHash == original.LastRecordHash) != c.sameLast {
			t.Errorf("%s: got %+v beside %+v, want %+v", name, got, original, c)
		}
	}
}

func TestRecordHash_IsZeroForARecordThatTheLogLacks(t *testing.T) {
	data := open(t, build(t, steps{servedAlone, trimmed, memberOf(1)}))
	for z, has := range map[wire.Zxid]bool{3: false, 4: true, 5: false, wire.MakeZxid(1, 3): true, wire.MakeZxid(1, 4): false} {
		if hash, err := data.RecordHash(z); err != nil || (hash != 0) != has {
			t.Errorf("zxid %v: got %x and %v, want a hash: %t", z, hash, err, has)
		}
	}
}

func TestOpen_FindsTheCutoverOfALiveMigration(t *testing.T) {
	d := build(t, steps{imported, servedAlone})
	var e wire.Encoder
	e.EncodeRequest(&wire.CreateSession{Timeout: apache.MarkerSessionTimeoutMillis})
	d.Log(true, schema.Record{Op: wire.OpCreateSession, Session: apache.MarkerSessionID(1, apache.MarkerCutover), Body: e.Bytes()})
	cutover := d.LastZxid()
	memberOf(1, 2, 3)(d)
	if got := open(t, d); got.CutoverZxid != cutover || !got.Imported || got.ImportedZxid != cutover {
		t.Errorf("got %+v, want an import up to the cutover at %v", got, cutover)
	}
}

func TestDescribeNonMemberData_TellsWhatABootstrapMustKeep(t *testing.T) {
	for name, c := range map[string]struct {
		history steps
		hasLeft bool
		want    peermsg.NodeInfo
		refusal string
	}{
		"no data":               {},
		"a standalone server":   {history: steps{servedAlone}, want: peermsg.NodeInfo{HasData: true}},
		"an import":             {history: steps{imported}, want: peermsg.NodeInfo{DataImported: true, ImportZxid: 4}},
		"it has served since":   {history: steps{imported, servedAlone}, want: peermsg.NodeInfo{DataImported: true, HasData: true}},
		"a restore":             {history: steps{restored}, want: peermsg.NodeInfo{DataImported: true, Restore: peermsg.RestorePoint{ID: "backup"}}},
		"a pending recovery":    {history: steps{recoveredFor(1, 2)}, refusal: "first finish the recovery"},
		"a static member":       {history: steps{memberOf(1, 2, 3)}, refusal: "has not stored its membership"},
		"a member that is gone": {history: steps{memberOf(1, 2, 3)}, hasLeft: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, append(c.history, selfManaged))
			got, err := DescribeNonMemberData(d.Config, unlocked.New().Options(), c.hasLeft)
			datatest.WantError(t, err, c.refusal)
			isRight := got.HasData == c.want.HasData && got.DataImported == c.want.DataImported && got.ImportZxid == c.want.ImportZxid
			if err == nil && (!isRight || got.Restore.ID != c.want.Restore.ID) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if c.hasLeft {
				d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{HasLeft: true}))
			}
			datatest.WantError(t, CheckStandaloneData(d.Config), c.refusal)
		})
	}
}
