package backup

import (
	"context"
	"errors"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// targetIdentity is what the server that a restore writes to has recorded about the history of its data.
type targetIdentity struct {
	clusterID string
	ancestors []string // cluster ids of the ensembles that the data were restored from, oldest first
	history   peermsg.EpochHistory
	committed Zxid
	// readTxn returns the WAL's first transaction at or after a zxid; nil if the WAL does not reach it, or cannot be read.
	readTxn func(Zxid) *TxnID
}

// kinship says how a timeline relates to the target's data. Higher is closer.
type kinship int

const (
	kinNone       kinship = iota // the timeline is of another cluster id
	kinForked                    // it has the target's cluster id, and a leader that the target never had
	kinRolledBack                // the target has gone on without the timeline's last transactions
	kinSame                      // it has the target's cluster id, and nothing tells them apart
	kinProven                    // its last transaction is in the target's WAL
)

func (t *targetIdentity) kinship(m *Manifest) kinship {
	sameID := m.ClusterID != "" && m.ClusterID == t.clusterID
	if !sameID && slices.Contains(m.Ancestors, t.clusterID) {
		return kinNone // restored from the target, so its last transaction may still be one of the target's
	}
	var logged *TxnID
	if m.LastTxn != nil {
		logged = t.readTxn(m.LastTxn.Zxid)
	}
	committed, end, theirs := wire.Zxid(t.committed), wire.Zxid(m.Zxid), m.history()
	standalone := strings.HasPrefix(t.clusterID, wal.StandaloneIDPrefix)
	switch {
	case logged != nil && *logged == *m.LastTxn:
		return kinProven
	case !sameID:
		return kinNone
	case theirs.WasDiscardedByLaterLeader(committed), t.history.DivergesAt(theirs, min(committed.Epoch(), end.Epoch())):
		return kinForked
	case logged != nil, t.history.WasDiscardedByLaterLeader(end):
		return kinRolledBack
	case standalone && committed < end: // only a member of an ensemble can lag behind a backup
		return kinRolledBack
	}
	return kinSame
}

// withLog opens the WAL of a server, which may be running, without changing its files.
func withLog(cfg *config.Config, use func(*wal.Log) error) error {
	o := unlocked.New().Options()
	info, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return err
	}
	if !info.HasData {
		return errNoServerData
	}
	state, log, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return err
	}
	return errors.Join(use(log), log.Close(), state.Close())
}

var errNoServerData = errors.New("the server has no data")

// identityOnDisk reads a server's identity from its files. It returns nil if the server has no data, or if they cannot be
// read, which the restore reports.
func identityOnDisk(cfg *config.Config) *targetIdentity {
	t := new(targetIdentity)
	err := withLog(cfg, func(log *wal.Log) (err error) {
		_, current := log.Epochs()
		t.clusterID, err = log.LineageID()
		t.history = log.EpochHistory().ValidUpToEpoch(max(current, log.LastZxid().Epoch()))
		t.committed = Zxid(log.CommittedZxid())
		if log.ClusterID() == "" { // a standalone server commits whatever it has logged
			t.committed = max(t.committed, Zxid(log.LastZxid()))
		}
		return err
	})
	record, recordErr := metadata.LoadRestoreRecord(cfg.DataDir, nil)
	if errors.Join(err, recordErr) != nil {
		return nil
	}
	t.ancestors = record.Ancestors
	t.readTxn = func(z Zxid) *TxnID {
		found, _ := firstTxnInLog(cfg, z) // an unreadable WAL proves nothing, like a trimmed one
		return found
	}
	return t
}

// firstTxnInLog returns the first transaction at or after a zxid in a server's WAL, or nil if the WAL does not reach it.
func firstTxnInLog(cfg *config.Config, z Zxid) (found *TxnID, err error) {
	err = withLog(cfg, func(log *wal.Log) error {
		entries, err := log.Read(wire.Zxid(z), 1)
		if err != nil || len(entries) == 0 {
			return err
		}
		r, err := schema.UnpackRecord(entries[0].Data)
		if err == nil {
			found = &TxnID{Zxid(r.Zxid), r.Time}
		}
		return err
	})
	if errors.Is(err, persistence.ErrLogTrimmed) {
		return nil, nil
	}
	return found, err
}

// withRunningIdentity passes the identity of a running ensemble to the callback. If no admin server tells it, the files of
// cfg's server may. The identity is nil if neither does.
func withRunningIdentity(ctx context.Context, cfg *config.Config, o Options, use func(*targetIdentity)) {
	servers, err := newSources(cfg, &o)
	t := &run{Options: o, servers: servers}
	defer t.close()
	if err == nil {
		err = t.tryEachServer(ctx, func(context.Context) error { return nil })
	}
	switch {
	case err != nil && cfg == nil:
		use(nil)
	case IsAuthError(err) && o.Auth != "":
		o.Auth = "" // retry without the user's credentials, as the server's own OS user
		withRunningIdentity(ctx, cfg, o, use)
	case err != nil:
		use(identityOnDisk(cfg))
	default:
		use(t.identity(ctx))
	}
}

// identity returns the identity of the server that has responded last.
func (t *run) identity(ctx context.Context) *targetIdentity {
	b := t.barrier
	readTxn := func(z Zxid) *TxnID {
		if z > Zxid(b.Zxid) {
			return nil
		}
		body, err := t.transactions(ctx, z, 0)
		if err != nil {
			return nil
		}
		defer body.Close()
		r, _, err := readRecord(body, 0)
		if err != nil {
			return nil
		}
		return &TxnID{Zxid(r.Zxid), r.Time}
	}
	return &targetIdentity{clusterID: b.ClusterID, ancestors: b.Ancestors, history: b.history(), committed: Zxid(b.Zxid), readTxn: readTxn}
}

// RunningClusterID returns the cluster id of the running ensemble of cfg, or "" if neither its admin servers nor the
// server's files tell it.
func RunningClusterID(ctx context.Context, cfg *config.Config, o Options) (id string) {
	withRunningIdentity(ctx, cfg, o, func(t *targetIdentity) {
		if t != nil {
			id = t.clusterID
		}
	})
	return id
}
