package restore

import (
	"errors"
	"slices"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A recovery stores a server's whole log as an imported tree, like a restore. The tree has no sessions, no
// membership and no cluster id, so the file counts, and former members that are left out are non-members.
//
//	command -> pending -> first election, with all voters -> the others install the winner's snapshot and its Recovery
//
// The disk with the highest last zxid wins. Among disks of one history, it has every committed record that any of them has,
// because a record of epoch e follows the history with which a quorum has entered e. Ranking by the current epoch, as Zab
// does, would also be safe. But a loser could then have records that the winner lacks, and an imported tree cannot be
// truncated.
//
// Disks that were rolled back, and have served since, have another history. So the record of a recovery keeps the disk's
// history, and two disks link only if the winner is known to have what the loser has committed.

// maxOrigins is how many of the latest recoveries the data remember.
const maxOrigins = 16

// Disk is what the command has read from a stopped server.
type Disk struct {
	ServerID  wire.ServerID // the id with which it has last served
	ClusterID string
	LastZxid  wire.Zxid
	LogIntact bool
	Members   membership.Membership // the stored members; none if the server has run standalone
	Rules     []string              // the quorum rules by which it has last counted
	Recovery  *peermsg.Recovery
	Log       peermsg.RecoveredLog
}

// Request is what the operator asks for.
type Request struct {
	Self wire.ServerID
	File membership.Membership // empty for a standalone server
	Copy bool
	// Again asks for a new recovery of data that descend from one.
	Again bool
}

// Action is what the command does to a disk.
type Action int

// The actions. Only Recover changes the data.
const (
	Recover         Action = iota
	JoinEmpty              // the server has no data, and must not bootstrap
	AlreadyPending         // the same command has run, and the first election has not happened yet
	AlreadyComplete        // the data descend from a recovery, and the operator has not asked for another
)

// Decide returns what the command does.
//
// The command may stay in a start script, where it also runs after ordinary changes of the membership, and with files that
// a faulty template has written. No file tells those from a second disaster, so only the operator asks for a second recovery.
func (q Request) Decide(d Disk) Action {
	last := d.Recovery
	switch {
	case d.LastZxid == 0:
		return JoinEmpty
	case last == nil:
		return Recover
	case last.Pending && last.Rule == q.rule() && last.Copy == q.Copy:
		return AlreadyPending
	case last.Pending, q.Again, q.Copy && !last.Copy:
		return Recover
	}
	return AlreadyComplete
}

// DiscardsRules reports whether JoinEmpty also discards the server's stored quorum rules. A server stores its leader's rules
// before any data. So if the sole voter 1 is lost while it adds 2 and 3, the empty server 3 would go on waiting for server 1,
// and refuse the recovered server 2.
func (q Request) DiscardsRules(d Disk) bool {
	return len(d.Rules) > 0 && !slices.Equal(d.Rules, []string{q.rule()})
}

// ListsFormerQuorum reports whether the file has the ids of a quorum of the former voters.
func (q Request) ListsFormerQuorum(d Disk) bool {
	if len(d.Rules) == 0 {
		return true
	}
	former, err := quorum.Config{}.WithStoredRules(d.Rules)
	kept := map[wire.ServerID]bool{d.ServerID: len(q.File.Servers) == 0}
	for _, s := range q.File.Servers {
		kept[s.ID] = true
	}
	return err == nil && former.Quorum().IsQuorum(kept)
}

func (q Request) rule() string { return q.File.QuorumConfig().QuorumRuleText() }

// Record returns the Recovery to store with a disk's data.
func (q Request) Record(d Disk) *peermsg.Recovery {
	r := peermsg.Recovery{Origins: []string{d.ClusterID}, Zxid: d.LastZxid, FormerRules: d.Rules, FormerID: d.ServerID, Log: d.history()}
	if len(d.Rules) == 0 {
		r.FormerRules = quorum.Config{Voters: []wire.ServerID{d.ServerID}}.Rules()
	}
	if !d.LogIntact {
		r.FormerID = wire.Nobody
	}
	switch last := d.Recovery; {
	case last == nil:
	// No record follows the last recovery. Other disks may not have got as far as this one, and must still fit it.
	case last.Pending, last.Zxid == d.LastZxid:
		r = *last.WithPending(false)
		r.Zxid = min(r.Zxid, d.LastZxid) // a crash may have followed Adopt, and a standalone server has skipped ahead
	case !last.Copy:
		r.Origins = slices.Concat(last.Origins[max(0, len(last.Origins)+1-maxOrigins):], r.Origins)
	}
	r.Rule = q.rule()
	r.Copy = q.Copy
	return &r
}

// history returns who has written the disk, and what is committed. A standalone server commits a record by logging it.
func (d Disk) history() *peermsg.RecoveredLog {
	log := d.Log
	if log.LastRecordHash != 0 {
		log.CommittedZxid = d.LastZxid
	}
	return &log
}

// Adopt returns the Recovery that a server stores before it installs its leader's snapshot. own may be nil. The server
// keeps its former id, so that a repeated first election still knows which disks have been compared.
func Adopt(own, leaders *peermsg.Recovery) *peermsg.Recovery {
	r := leaders.WithPending(false)
	r.FormerID = wire.Nobody
	if own != nil && haveSameOrigin(own, r) {
		r.FormerID = own.FormerID
		if own.Log != nil && r.Log != nil { // until the snapshot is installed, the disk has only that much of the leader's log
			log := *r.Log
			log.CommittedZxid = min(log.CommittedZxid, own.Log.CommittedZxid)
			r.Log = &log
		}
	}
	return r
}

// OriginalsInFile returns the lines by which a copy would dial the ensemble that it was copied from.
func (q Request) OriginalsInFile(d Disk) (lines []membership.Server) {
	for _, s := range q.File.Servers {
		if s.ID != q.Self && slices.ContainsFunc(d.Members.Servers, s.SharesAddress) {
			lines = append(lines, s)
		}
	}
	return lines
}

// EpochAfterRecovery returns the accepted epoch of a recovered disk, given the highest that it knows, and the age of its
// last write. Clients may have seen later epochs on the lost servers. Elections are rarer than one a second.
func EpochAfterRecovery(highest wire.Epoch, age time.Duration) wire.Epoch {
	const margin, maxSeconds = 1 << 12, 1 << 22 // the bound keeps a wrong clock from using up the epochs
	return highest + margin + wire.Epoch(min(max(0, age/time.Second), maxSeconds))
}

// CheckFile refuses to start a pending recovery with other voters than the operator has confirmed. The first election
// would not wait for the same disks. r may be nil.
func CheckFile(r *peermsg.Recovery, file membership.Membership) error {
	if !r.IsPending() || r.Rule == file.QuorumConfig().QuorumRuleText() {
		return nil
	}
	return errors.New("the data were recovered for " + describeRule(r.Rule) + ", and zoo.cfg has changed since: " +
		"correct its server.N lines, or run 'troupe ensemble recover' again on each server that has data")
}

func describeRule(rule string) string {
	c, err := quorum.ParseRule(rule)
	if err != nil || len(c.Voters) == 0 {
		return "a standalone server"
	}
	return "the " + c.Describe()
}
