package origin

import (
	"cmp"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Kind is where a server's data come from.
type Kind uint8

// The kinds of origin.
const (
	Unknown    Kind = iota // the server has not reported its log
	Empty                  // it has no record, and has never entered an epoch
	Partial                // its log may lack records that it has acknowledged
	Standalone             // it has committed all its records alone, and its file now lists an ensemble
	Imported               // it has a backup or ZooKeeper's data, which no leader has served
	Recovered              // it has the data of 'troupe ensemble recover', which no leader has chosen or replaced
	Member                 // a leader has synchronized it; its log is empty if the ensemble has had no write
)

// Origin is a server's log position, and where that log comes from.
type Origin struct {
	Kind Kind
	peermsg.LogPosition
	// FromStandalone means that another voter may have committed later records alone. The data are the Imported files of a
	// standalone ZooKeeper, or those of a Member that began as a clone, and has only a part of its original's log.
	FromStandalone bool
}

// Stored is what a server's disk and file say about its log, apart from the position.
type Stored struct {
	ClusterID string
	History   peermsg.EpochHistory
	// CountsByFile is true if the server has static server.N lines, and no leader has given it quorum rules.
	CountsByFile      bool
	AcceptedNoEpoch   bool // neither from a leader nor by an import
	RecoveryIsPending bool
}

// Of returns the origin of a log. A peer's Stored is as old as its handshake, whereas the position is current.
func Of(p peermsg.LogPosition, s Stored) Origin {
	o := Origin{Kind: Member, LogPosition: p}
	enteredEpoch := p.LogIntact || p.CurrentEpoch != 0
	switch {
	case p.LastZxid == 0 && enteredEpoch && !p.LostLog:
	case p.LastZxid == 0:
		o.Kind = Empty
	case p.LostLog:
		o.Kind = Partial
	case !p.LogIntact && s.RecoveryIsPending:
		o.Kind = Recovered
	case !p.LogIntact:
		o.Kind = Imported
		o.FromStandalone = IsStandaloneImport(s.History, p.LastZxid)
	case s.isStandalone(p):
		o.Kind = Standalone
	default:
		o.FromStandalone = s.isUnfinishedClone(p)
	}
	return o
}

// isStandalone reports whether an intact log has never had a leader other than its own server.
//
// A leader's snapshot has no cluster id either. It follows the leader's quorum rules, or else comes from a release that
// sends no history. A standalone log is in epoch 0, or has the history that its import gave it.
func (s Stored) isStandalone(p peermsg.LogPosition) bool {
	mayHaveHadLeader := !s.CountsByFile && !s.AcceptedNoEpoch
	if s.ClusterID != "" || mayHaveHadLeader || p.CurrentEpoch != p.LastZxid.Epoch() {
		return false
	}
	return p.CurrentEpoch == 0 || len(s.History) > 0
}

// isUnfinishedClone reports whether a log has joined no ensemble yet, and ends before the standalone log from which its first
// leader has continued. Suppose that the original ends at 0x80, and sends its checkpoint at 0x7f to two clones. They are a quorum
// of intact logs, and yet only the original has the acknowledged write 0x80.
func (s Stored) isUnfinishedClone(p peermsg.LogPosition) bool {
	kept, isKnown := s.History.LastKeptUpTo(p.CurrentEpoch)
	return s.ClusterID == "" && isKnown && p.LastZxid < kept
}

// Announced is what a peer's handshake says about its log.
type Announced struct {
	stored   Stored
	lastZxid wire.Zxid
	isImport bool
}

// FromHello reads a handshake of any release.
func FromHello(h peermsg.Hello) Announced {
	a := Announced{lastZxid: h.StoredData.LastZxid, stored: Stored{
		ClusterID:         cmp.Or(h.ClusterID, h.StoredData.ClusterID),
		CountsByFile:      !h.File.HasStoredRules && h.ConfigVersion == 0,
		RecoveryIsPending: h.Recovery().IsPending(),
	}}
	a.isImport = h.ClusterID != "" && h.ClusterID != h.StoredData.ClusterID // an import announces an id that it has not stored
	if l := h.SplitBrainInfo; l != nil {                                    // the releases without it have no self-managed ensembles
		a.stored.History = l.EpochHistory
		a.stored.CountsByFile = a.stored.CountsByFile && h.StaticMembership
	}
	return a
}

// At returns the origin of a peer that has reported a position since its handshake.
func (a Announced) At(p peermsg.LogPosition) Origin {
	s := a.stored
	s.CountsByFile = s.CountsByFile && p.LastZxid == a.lastZxid // only a leader changes the log of a running member
	return Of(p, s)
}

// IsImportAt reports whether the peer had only imported or recovered data at its handshake, and those end at a zxid.
func (a Announced) IsImportAt(last wire.Zxid) bool { return a.isImport && a.lastZxid == last }

// IsStandalone reports whether the peer had standalone data at its handshake.
func (a Announced) IsStandalone() bool {
	return a.At(peermsg.LogPosition{CurrentEpoch: a.lastZxid.Epoch(), LastZxid: a.lastZxid, LogIntact: true}).Kind == Standalone
}

// hasData reports whether a server has logged a record.
func (o Origin) hasData() bool { return o.LastZxid != 0 }
