package logreplay

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/actors/ensemble/importer"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestVerify_DescribesDataThatAStartAccepts(t *testing.T) {
	three := listing(1, 2, 3)
	for name, c := range map[string]struct {
		history                       steps
		hasStandaloneData, isUnserved bool
		voters                        ids // of the last reconfiguration
	}{
		"no data":                      {history: steps{three}},
		"a standalone server":          {history: steps{servedAlone, crashed}},
		"it is about to grow":          {history: steps{servedAlone, trimmed, three}, hasStandaloneData: true},
		"a member":                     {history: steps{memberOf(1, 2, 3), checkpointed, crashed, three}},
		"a standalone ZooKeeper's":     {history: steps{imported, three}, hasStandaloneData: true, isUnserved: true},
		"a ZooKeeper ensemble's":       {history: steps{memberOf(), imported, three}, isUnserved: true},
		"a leader's snapshot":          {history: steps{servedAlone, incomplete(""), three}},
		"a recovery":                   {history: steps{memberOf(), recoveredFor(1, 2, 3), three}, isUnserved: true},
		"the voters change afterwards": {history: steps{recoveredFor(1, 2), memberOf(1, 2), three}},
		"a reconfiguration":            {history: steps{memberOf(1), reconfigured(true, ids{1}, ids{1, 2}), three}, voters: ids{1, 2}},
		"one that may be committed":    {history: steps{memberOf(1), reconfigured(false, ids{1}, ids{1, 3}), three}, voters: ids{1, 3}},
		"a standalone file has none":   {history: steps{memberOf(1, 2), reconfigured(true, ids{1, 2}, ids{1})}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			before := d.Files()
			v, err := Verify(d.Config, false)
			d.Must(errors.Join(err, v.LatentCorruption))
			if v.LastZxid != d.LastZxid() || v.HasStandaloneData != c.hasStandaloneData || v.IsUnserved != c.isUnserved {
				t.Errorf("got %+v, want the zxid %v and %+v", v, d.LastZxid(), c)
			}
			if !slices.Equal(v.Membership.Voters(), c.voters) || (v.MembershipVersion == d.LastZxid()) != (c.voters != nil) && d.LastZxid() != 0 {
				t.Errorf("got the voters %v as of %v, want %v", v.Membership.Voters(), v.MembershipVersion, c.voters)
			}
			if v.ACLs == nil || len(v.NotVerified) > 0 {
				t.Errorf("got %+v, want small data to be verified fully", v)
			}
			if !maps.Equal(before, d.Files()) {
				t.Error("Verify has changed files")
			}
		})
	}
}

func TestVerify_RefusesWhatAStartRefuses(t *testing.T) {
	snapshotOf := func(history ...func(*datatest.Disk)) func(*datatest.Disk) {
		return func(d *datatest.Disk) { d.TakeSnapshotOf(build(t, history)) }
	}
	later := func(d *datatest.Disk) { d.Clock = 1 }
	damagedMembership := func(d *datatest.Disk) { d.DamageFile(metadata.MembershipFile) }
	lostMembership := func(d *datatest.Disk) {
		d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: 1}))
		d.Write(1)
		d.Must(os.Remove(filepath.Join(d.Config.StateDir(), metadata.MembershipFile.Name)))
	}
	for name, c := range map[string]struct {
		history steps
		want    error
		quick   bool // the check of large data, which builds no tree, finds it too
	}{
		"a damaged log":      {history: steps{servedAlone, (*datatest.Disk).DamageLog}, want: persistence.ErrDamaged, quick: true},
		"a damaged snapshot": {history: steps{servedAlone, checkpointed, (*datatest.Disk).DamageSnapshot}, want: persistence.ErrDamaged, quick: true},
		"a log that ends early": {history: steps{servedAlone, func(d *datatest.Disk) { d.LoseWrites(1) }},
			want: persistence.ErrDamaged, quick: true},
		"an incomplete sole copy": {history: steps{servedAlone, incomplete("")}, want: persistence.ErrLogIncomplete},
		"another server's snapshot": {history: steps{servedAlone, started, snapshotOf(servedAlone, checkpointed, started)},
			want: persistence.ErrMismatch, quick: true},
		"a diverged clone's snapshot": {history: steps{servedAlone, snapshotOf(later, servedAlone, checkpointed)}, want: persistence.ErrMismatch},
		"a snapshot that is ahead": {history: steps{servedAlone, snapshotOf(servedAlone, servedAlone, checkpointed)},
			want: persistence.ErrDamaged, quick: true},
		"an equal snapshot without an id":   {history: steps{servedAlone, started, snapshotOf(servedAlone, checkpointed)}},
		"an equal log without an id":        {history: steps{servedAlone, snapshotOf(servedAlone, checkpointed, started)}},
		"its own snapshot":                  {history: steps{servedAlone, started, checkpointed, started}},
		"a self-managed server's damage":    {history: steps{servedAlone, selfManaged, damagedMembership}, want: persistence.ErrDamaged},
		"a self-managed server's lost file": {history: steps{memberOf(1, 2, 3), lostMembership, selfManaged}, want: persistence.ErrDamaged},
		"a static member needs none":        {history: steps{memberOf(1, 2, 3), listing(1, 2, 3), damagedMembership}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, c.history)
			if _, err := Verify(d.Config, true); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			data, err := recoverWithoutTree(d.Config, unlocked.New().Options(), nil, zerolog.Nop())
			if err == nil {
				d.Must(data.Close())
			}
			if (err != nil) != c.quick || c.quick && !errors.Is(err, c.want) {
				t.Errorf("without a tree: got %v, want %v: %t", err, c.want, c.quick)
			}
		})
	}
}

func TestVerify_RefusesOtherVotersThanThoseOfAPendingRecovery(t *testing.T) {
	for name, file := range map[string]func(*datatest.Disk){"more voters": listing(1, 2, 3), "standalone": listing(1)} {
		t.Run(name, func(t *testing.T) {
			_, err := Verify(build(t, steps{recoveredFor(1, 2), file}).Config, true)
			datatest.WantError(t, err, "recovered for the voters 1 2")
		})
	}
}

func TestVerify_SummarizesTheACLsOfUncommittedWritesToo(t *testing.T) {
	d := build(t, steps{servedAlone})
	var e wire.Encoder
	private := []wire.ACL{{Perms: wire.OpenACL[0].Perms, ID: wire.ID{Scheme: "digest", ID: "user:hash"}}}
	e.EncodeRequest(&wire.Create{Kind: wire.OpCreate, Path: "/private", ACL: private})
	d.Log(false, schema.Record{Op: wire.OpCreate, Session: 7, Body: e.Bytes()})
	v, err := Verify(d.Config, true)
	d.Must(err)
	if !v.ACLs.HasPrivateZnodes || !slices.Equal(v.ACLs.Root, wire.OpenACL) {
		t.Errorf("got %+v, want an open root and private znodes", v.ACLs)
	}
}

func TestVerify_TellsCorruptionFromFilesThatChange(t *testing.T) {
	damage := func(n int) error { return fmt.Errorf("%w: file %d", persistence.ErrDamaged, n) }
	one := damage(1)
	for name, c := range map[string]struct {
		failures   []error // of the attempts, the last of which must be the last that is made
		want       error
		unverified bool
	}{
		"a file that changed once":  {failures: []error{one, nil}},
		"a file that was removed":   {failures: []error{fs.ErrNotExist, nil}},
		"the same damage twice":     {failures: []error{damage(2), one, one}, want: one},
		"another error":             {failures: []error{fs.ErrPermission}, want: fs.ErrPermission},
		"files that always changed": {failures: []error{damage(1), damage(2), damage(3), damage(4), damage(5)}, unverified: true},
	} {
		for _, isLatent := range []bool{false, true} {
			attempts := 0
			v, err := repeatUntilStable(func() (VerifyResult, error) {
				attempts++
				if isLatent {
					return VerifyResult{LatentCorruption: c.failures[attempts-1]}, nil
				}
				return VerifyResult{}, c.failures[attempts-1]
			})
			if !errors.Is(errors.Join(err, v.LatentCorruption), c.want) || attempts != len(c.failures) || (len(v.NotVerified) > 0) != c.unverified {
				t.Errorf("%s, latent %t: got %+v and %v after %d attempts, want %+v", name, isLatent, v, err, attempts, c)
			}
		}
	}
}

func TestVerify_LeavesOnlyAPendingImportToTheImporter(t *testing.T) {
	for name, c := range map[string]struct {
		history    steps
		isVerified bool
	}{
		"ZooKeeper's files":      {history: steps{servedAlone, wiped, besideZooKeeper}},
		"a ZooKeeper to copy":    {history: steps{following}},
		"nothing to import":      {isVerified: true},
		"an import that is done": {history: steps{imported, following}, isVerified: true},
	} {
		if v, err := Verify(build(t, c.history).Config, true); err != nil || (v.ACLs != nil) != c.isVerified {
			t.Errorf("%s: got %+v and %v, want a verified tree: %t", name, v, err, c.isVerified)
		}
	}
}

func TestVerify_RefusesADamagedMembershipBeforeAnImport(t *testing.T) {
	d := build(t, steps{servedAlone, wiped, besideZooKeeper, selfManaged})
	d.Must(os.MkdirAll(d.Config.StateDir(), 0o700))
	d.DamageFile(metadata.MembershipFile)
	if _, err := Verify(d.Config, true); !errors.Is(err, persistence.ErrDamaged) {
		t.Errorf("got %v, want damage", err)
	}
}

func TestVerify_ReportsALiveCopyAndTheSpaceThatAStartNeeds(t *testing.T) {
	d := build(t, steps{memberOf(1, 2, 3), copiedLive, listing(1, 2, 3)})
	v, err := Verify(d.Config, true)
	if err != nil || v.IncompleteCopyZxid != d.LastZxid() || v.LastZxid != d.LastZxid()-2 || v.DataBytes <= 0 || v.LogBytes <= 0 {
		t.Errorf("got %+v and %v, want a copy that lacks two writes up to %v, and bytes for both directories", v, err, d.LastZxid())
	}
}

func TestVerify_BuildsALargeTreeOnlyOnRequest(t *testing.T) {
	d := build(t, steps{memberOf(1, 2, 3), checkpointed, listing(1, 2, 3)})
	padding := filepath.Join(d.Dirs().Snapshot, "padding") // counts as part of the snapshot
	d.Must(errors.Join(os.WriteFile(padding, nil, 0o600), os.Truncate(padding, maxQuickSnapshotBytes)))
	for _, full := range []bool{false, true} {
		v, err := Verify(d.Config, full)
		if err != nil || v.LastZxid != d.LastZxid() || (v.ACLs != nil) != full || (len(v.NotVerified) == 0) != full {
			t.Errorf("full = %t: got %+v and %v, want a tree only then, and else a list of what is not verified", full, v, err)
		}
	}
}

func TestOpenOrImport_ImportsZooKeepersFilesOnce(t *testing.T) {
	d := build(t, steps{servedAlone, (*datatest.Disk).Wipe, listing(1, 2, 3)})
	_, err := importer.Export(d.Config.DataDir, d.Tree, 0, 0)
	d.Must(err)
	if v, err := Verify(d.Config, true); err != nil || v.LastZxid != 0 {
		t.Errorf("before the import: got %+v and %v, want nothing to verify", v, err)
	}
	for start := range 2 {
		data, err := OpenOrImport(d.Config, persistence.Options{}, nil, zerolog.Nop())
		d.Must(err)
		if !data.Imported || data.ImportedZxid != d.LastZxid() || data.OwnImportZxid != d.LastZxid() || len(d.Missing(data.Tree)) > 0 {
			t.Errorf("start %d: got %+v, which lacks %v; want an import up to %v", start, data, d.Missing(data.Tree), d.LastZxid())
		}
		other := build(t, steps{func(d *datatest.Disk) { d.Clock = 1 }, servedAlone})
		if err := data.checkImported(other.Tree); !errors.Is(err, persistence.ErrDamaged) {
			t.Errorf("another tree at the same zxid: got %v, want damage", err)
		}
		d.Must(data.Close())
	}
}
