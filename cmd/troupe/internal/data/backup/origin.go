package backup

import (
	"slices"

	"troupe/wire"
	"troupe/wire/schema"
)

// Origin is the state in an earlier timeline from which a timeline's ensemble was restored. It describes a timeline to the
// operator, and tells which writes a restore discards. It never selects a timeline.
type Origin struct {
	Timeline int  `json:"timeline"`
	Zxid     Zxid `json:"zxid"`
}

// recordOrigin notes in a timeline's manifest from which state of an earlier one the server says that it was restored.
func (l timeline) recordOrigin(all []timeline, b *barrier) {
	if l.m.Origin != nil || b.Origin.Zxid == 0 || b.Unconfirmed != "" {
		return
	}
	earlier := keep(withData(all), func(other timeline) bool { return other.number < l.number })
	for _, source := range earlier {
		txn, _ := source.txnAt(Zxid(b.Origin.Zxid)) // the next backup tries an unreadable file again
		if txn == nil {
			continue
		}
		isUndatedTxnOfSource := txn.Time == 0 && source.m.ClusterID == b.Origin.ClusterID
		if txn.Time != b.Origin.TxnMillis && !isUndatedTxnOfSource {
			continue
		}
		l.m.Origin = &Origin{Timeline: source.number, Zxid: txn.Zxid}
		if len(withClusterID(earlier, b.ClusterID)) == 0 { // otherwise it has branched off since the restore
			l.m.Parent = source.number
		}
		return
	}
}

// txnAt returns the timeline's transaction with a zxid, or nil if it has none.
func (l timeline) txnAt(z Zxid) (found *TxnID, err error) {
	for _, s := range l.m.Snapshots {
		if s.Zxid == z {
			return &TxnID{z, s.LastTxnMillis}, nil
		}
	}
	i := slices.IndexFunc(l.m.Logs, func(f LogFile) bool { return f.AfterZxid < z && z <= f.LastZxid })
	if i < 0 {
		return nil, nil
	}
	err = l.m.Logs[i].forEachRecord(l.dir, wire.Zxid(z)-1, func(r *schema.Record) error {
		if Zxid(r.Zxid) == z {
			found = &TxnID{z, r.Time}
		}
		return errStopReading
	})
	return found, err
}

// lastInheritedBy returns the last zxid of the target's data that a timeline has inherited through restores, or 0.
func (t *targetIdentity) lastInheritedBy(l timeline, all []timeline) Zxid {
	for _, source := range slices.Backward(all) {
		origin := l.m.Origin
		if origin == nil || origin.Timeline != source.number {
			continue
		}
		if t.kinship(source.m) >= kinSame {
			return origin.Zxid
		}
		l = source
	}
	return 0
}
