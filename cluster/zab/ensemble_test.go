package zab

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// testEnsemble plays the disks and links of five servers: see ensemble_transcript_test.go.
type testEnsemble struct {
	settings   ensemble
	servers    []*testServer
	leader     *testServer
	now        time.Duration
	roles      uint64 // how many roles have begun
	pending    []pendingIO
	shownTypes []string
	output     []string
}

type testServer struct {
	*testEnsemble
	id   wire.ServerID
	role interface {
		Step(Event, []Effect) []Effect
		RetainedState() RetainedState
	}
	hasEnded     bool
	joinAttempt  peermsg.JoinAttemptID
	stalls       []string
	disk         DiskState
	log          []schema.Entry // the durable records, including the purged ones
	purgedUpTo   wire.Zxid
	retained     RetainedState
	applied      wire.Zxid
	hasWrongTree bool
	needSnapshot bool
}

// ioQueue is a server's disk or driver, or one direction of a learner's link. Each keeps its order.
type ioQueue struct {
	owner *testServer
	name  string
}

type pendingIO struct {
	ioQueue
	typeName string
	complete func()
}

func (s *testServer) enqueue(queue string, what any, complete func()) {
	s.pending = append(s.pending, pendingIO{ioQueue{s, queue}, typeName(what), complete})
}

// settle completes all I/O that is not stalled, oldest first.
func (e *testEnsemble) settle() {
	for range 1000 {
		isStalled := make(map[ioQueue]bool)
		i := slices.IndexFunc(e.pending, func(p pendingIO) bool {
			isStalled[p.ioQueue] = isStalled[p.ioQueue] || slices.Contains(p.owner.stalls, p.typeName)
			return !isStalled[p.ioQueue]
		})
		if i < 0 {
			return
		}
		next := e.pending[i]
		e.pending = slices.Delete(e.pending, i, i+1)
		next.complete()
	}
	panic("the servers do not come to rest")
}

func (s *testServer) dropLink() {
	s.pending = slices.DeleteFunc(s.pending, func(p pendingIO) bool { return p.owner == s && p.name != "disk" })
}

func (s *testServer) disconnect() {
	s.dropLink()
	s.leader.step(PeerDisconnected{s.id})
	s.step(PeerDisconnected{s.leader.id})
}

// nextRole returns the position from which the server starts a role. Its disk must not be stalled.
func (s *testServer) nextRole() Position {
	s.dropLink()
	s.roles++
	s.hasEnded = false
	if s.role != nil {
		s.retained = s.role.RetainedState()
	}
	d := s.disk
	for _, entry := range slices.Backward(s.log) {
		d.LastZxid = max(d.LastZxid, entry.Zxid)
		d.EpochEnds = append(d.EpochEnds, entry.Zxid)
	}
	d.EpochEnds = slices.CompactFunc(d.EpochEnds, func(a, b wire.Zxid) bool { return a.Epoch() == b.Epoch() })
	p := Position{NeedSnapshot: s.needSnapshot}
	p.Load(d)
	p.RestoreRetainedState(s.retained)
	return p
}

func (s *testServer) lead() {
	p := s.nextRole()
	s.leader = s
	s.role = NewLeader(Options{Self: s.id, ReconfigEnabled: true, ClusterID: "e", TenureID: 100 + s.roles,
		QuorumTimeout: 2 * time.Second, InitTimeout: 10 * time.Second, SyncTimeout: 8 * time.Second, RolloverCounter: uint32(s.settings.RolloverAt),
		WindowBytes: cmp.Or(s.settings.Window, 1<<20), CacheBytes: cmp.Or(s.settings.Cache, 1<<20)}, p)
	s.step(Start{s.now})
}

func (s *testServer) follow() {
	p := s.nextRole()
	s.joinAttempt = peermsg.NewJoinAttemptID(s.id, s.leader.id, peermsg.JoinAttemptID(s.roles<<8))
	s.role = NewFollower(FollowerOptions{Self: s.id, Leader: s.leader.id, Voter: p.LatestConfig().IsVoter(s.id), JoinID: s.joinAttempt,
		InitTimeout: 10 * time.Second}, p, nil)
	s.step(Start{s.now})
}

// check panics, so that -update cannot record a violation as the expected output.
func (s *testServer) check(holds bool, violation string, subject any) {
	if !holds {
		panic(fmt.Sprintf("server %d %s: %s, after %q", s.id, violation, describe(subject), s.output))
	}
}

func (s *testServer) step(e Event) {
	if s.role == nil {
		return
	}
	for _, f := range s.role.Step(Flush{}, s.role.Step(e, nil)) {
		s.check(!s.hasEnded, "acts after its role has ended", f)
		s.report(f)
		s.perform(f)
	}
}

func (s *testServer) perform(f Effect) {
	switch f := f.(type) {
	case Send:
		s.send(s.servers[f.To-1], f.Message)
	case SetAcceptedEpoch, SetCurrentEpoch, SetEpochHistory, Append, TruncateLog, ReadLog:
		s.enqueue("disk", f, func() { s.accessDisk(f) })
	case Commit:
		s.check(f.Records[0].Zxid > s.applied, "applies a record twice", f.Records[0])
		s.applied = f.Records[len(f.Records)-1].Zxid
	case SendSnapshot:
		s.send(s.servers[f.Peer-1], &peermsg.SnapshotBegin{JoinAttemptID: f.JoinID}) // the transfer never ends
	case SendDigest:
		s.send(s.leader, &peermsg.Digest{JoinAttemptID: s.joinAttempt, Zxid: f.Zxid, Value: s.digest()})
	case ValidateReconfig:
		change := schema.MembershipChange{NewMembership: string(f.Request.Body)}
		for _, id := range s.role.RetainedState().Config.Voters {
			change.OldMembership += serverLines(fmt.Sprint(id))
		}
		s.enqueue("driver", f, func() { s.step(ReconfigValidated{MembershipChange: change}) })
	case RoleEnded:
		s.hasEnded = true
		s.needSnapshot = f.NeedSnapshot
	}
}

func (s *testServer) send(to *testServer, m peermsg.PeerMessage) {
	deliver := func() { to.step(Received{s.id, m, s.now}) }
	if _, leads := s.role.(*Leader); leads {
		to.enqueue("from the leader", m, deliver)
	} else {
		s.enqueue("to the leader", m, deliver)
	}
}

func (s *testServer) accessDisk(f Effect) {
	switch f := f.(type) {
	case SetAcceptedEpoch:
		s.check(f.Epoch > s.disk.AcceptedEpoch, "accepts an epoch that is not new", f)
		s.disk.AcceptedEpoch = f.Epoch
		s.step(AcceptedEpochStored(f))
	case SetCurrentEpoch:
		s.disk.CurrentEpoch = f.Epoch
		s.disk.ClusterID = f.ClusterID
		s.disk.LogIntact = s.disk.LogIntact || f.LogIntact
		s.step(CurrentEpochStored{f.Epoch})
	case SetEpochHistory:
		s.disk.History = f.History
	case Append:
		s.log = append(s.log, f.Batch.Entries...)
		s.step(Logged{f.Batch.Last()})
	case TruncateLog:
		s.log = slices.DeleteFunc(s.log, func(entry schema.Entry) bool { return entry.Zxid > f.After })
	case ReadLog:
		read := LogRead{Peer: f.Peer, JoinID: f.JoinID, Trimmed: f.After < s.purgedUpTo}
		if !read.Trimmed {
			read.Entries = slices.DeleteFunc(slices.Clone(s.log), func(entry schema.Entry) bool { return entry.Zxid <= f.After })
		}
		s.step(read)
	}
}

// digest is the same for all correct trees at one zxid, and differs for each wrong one.
func (s *testServer) digest() uint64 {
	if s.hasWrongTree {
		return uint64(s.id)
	}
	return uint64(s.applied)
}
