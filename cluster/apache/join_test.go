package apache

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func TestSyncOffer_OnlyASnapshotReplacesCommittedTransactions(t *testing.T) {
	const committed = 7
	for offer, want := range map[SyncOffer]bool{
		{peermsg.PacketSnap, 9}:  true,
		{peermsg.PacketTrunc, 6}: true,
		{peermsg.PacketTrunc, 7}: false,
		{peermsg.PacketTrunc, 8}: false,
		{peermsg.PacketDiff, 9}:  false,
	} {
		if got := offer.NeedsSnapshot(committed); got != want {
			t.Errorf("%+v needs a snapshot = %t, want %t", offer, got, want)
		}
	}
}

func TestOptions_JoinsTheNewEnsembleOnlyAfterACommittedCutover(t *testing.T) {
	logEndingWith := func(r schema.Record) Options {
		return Options{LastZxid: r.Zxid, UnappliedTxns: []*peermsg.ApacheTxn{{Record: r}}}
	}
	const last = wire.Zxid(8)
	marked := logEndingWith(opens(last, MarkerSessionID(me, MarkerCutover)))
	for _, c := range []struct {
		name string
		self Options
		peer peermsg.Migration
		want bool
	}{
		{"the new ensemble has a leader", Options{}, peermsg.Migration{Phase: peermsg.MigrationTakenOver}, true},
		{"this server's marker is committed", marked, peermsg.Migration{CutoverZxid: last}, true},
		{"the marker may be uncommitted", marked, peermsg.Migration{}, false},
		{"the marker of a later attempt is committed", marked, peermsg.Migration{CutoverZxid: z + 1}, false},
		{"the log ends with a write", logEndingWith(sets(last, 7, 1)), peermsg.Migration{CutoverZxid: last}, false},
		{"the log has no unapplied marker", Options{LastZxid: last}, peermsg.Migration{CutoverZxid: last}, false},
	} {
		if got := c.self.MayJoinNewEnsemble(c.peer); got != c.want {
			t.Errorf("%s: may join = %t, want %t", c.name, got, c.want)
		}
	}
}
