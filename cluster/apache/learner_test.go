package apache

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

const me = 201

// fixture is a Learner under test, with the effects that it has returned since the last call of want.
type fixture struct {
	*testing.T
	*Learner
	done []string
}

func begin(t *testing.T, o Options) *fixture {
	t.Helper()
	o.Self = me
	o.SessionPrefix = me
	o.NowMillis = 1_000
	s := &fixture{T: t, Learner: New(o)}
	s.show(s.Start())
	return s
}

func (s *fixture) show(x Effect) {
	switch x := x.(type) {
	case SendPacket:
		s.done = append(s.done, fmt.Sprintf("send %d %v", x.Kind, x.Zxid))
	case Append:
		s.done = append(s.done, fmt.Sprintf("append %v/%v", x.Zxid, x.Committed))
	case Commit:
		s.done = append(s.done, fmt.Sprintf("commit %v %v %v", x.Zxid, x.Session, uint32(x.SessionGeneration)))
	case Truncate:
		s.done = append(s.done, fmt.Sprintf("truncate %v", x.After))
	case Answer:
		s.done = append(s.done, strings.TrimPrefix(fmt.Sprintf("%T", x.Answer), "sessions."))
	case Cutover:
		s.done = append(s.done, fmt.Sprintf("cut %v %d", x.Zxid, len(x.UnansweredRequests)))
	case RoleEnded:
		s.done = append(s.done, fmt.Sprintf("over %t", x.NeedSnapshot))
	default:
		s.done = append(s.done, strings.TrimPrefix(fmt.Sprintf("%T", x), "apache."))
	}
}

func (s *fixture) tell(events ...Event) {
	for _, e := range events {
		for _, x := range s.Step(e) {
			s.show(x)
		}
	}
}

// want compares the effects since its last call.
func (s *fixture) want(what ...string) {
	s.Helper()
	if !slices.Equal(s.done, what) {
		s.Errorf("%q, not %q", s.done, what)
	}
	s.done = nil
}

func packet(k peermsg.PacketKind, z wire.Zxid) Received {
	return Received{Packet: &peermsg.Packet{Kind: k, Zxid: z}}
}

func txn(k peermsg.PacketKind, r schema.Record) Received {
	return Received{&peermsg.Packet{Kind: k, Zxid: r.Zxid}, &peermsg.ApacheTxn{Record: r}}
}

func opens(z wire.Zxid, id wire.SessionID) schema.Record {
	return schema.Record{Zxid: z, Op: wire.OpCreateSession, Session: id, Request: &wire.CreateSession{Timeout: 4000}}
}

func sets(z wire.Zxid, id wire.SessionID, cxid wire.Xid) schema.Record {
	return schema.Record{Zxid: z, Op: wire.OpSetData, Session: id, Cxid: cxid}
}

const z = wire.Zxid(2 << 32)

// servingLearner returns a learner that is synchronized and serving at zxid 0x200000005.
func servingLearner(t *testing.T, o Options) *fixture {
	t.Helper()
	o.LastZxid, o.CommittedZxid = z+5, z+5
	s := begin(t, o)
	s.tell(packet(peermsg.PacketLeaderInfo, z), packet(peermsg.PacketDiff, z+5), packet(peermsg.PacketNewLeader, z), packet(peermsg.PacketUpToDate, 0))
	if i := slices.Index(s.done, "Serve"); i != len(s.done)-1 || i < 0 {
		t.Fatalf("effects = %q, want Serve as the last one", s.done)
	}
	s.done = nil
	return s
}

// TestLearner_ServesOnceSynchronized: a learner serves clients once it has logged and applied everything that the
// leader had when it joined.
func TestLearner_ServesOnceSynchronized(t *testing.T) {
	s := begin(t, Options{AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: 1<<32 + 7, CommittedZxid: 1<<32 + 7})
	s.want("send 16 0x100000000")
	s.tell(packet(peermsg.PacketLeaderInfo, z))
	s.want("send 18 0x100000007")
	s.tell(packet(peermsg.PacketDiff, z+1), txn(peermsg.PacketProposal, sets(z+1, 9, 1)), packet(peermsg.PacketCommit, z+1))
	s.want("append 0x200000001/0x100000007")
	s.tell(packet(peermsg.PacketNewLeader, z))
	s.want() // no effect yet, because not all transactions are durable
	s.tell(packet(peermsg.PacketPing, z+1))
	s.want() // no PING reply, because the leader expects the ACK of NEWLEADER first
	s.tell(Logged{z + 1})
	// Committed without a session, because session 9 is local to another server.
	s.want("commit 0x200000001 0x0 0", "send 3 0x200000000")
	s.tell(txn(peermsg.PacketInform, sets(z+2, 0, 1)), packet(peermsg.PacketUpToDate, 0))
	s.want("append 0x200000002/0x200000002", "send 3 0x200000000")
	s.tell(Logged{z + 2})
	s.want("commit 0x200000002 0x0 0", "Serve")
	s.tell(packet(peermsg.PacketPing, z+2))
	s.want("send 5 0x200000002")
}

// TestLearner_RefusesDivergedHistory: a learner may remove transactions that the leader lacks, but no committed ones.
func TestLearner_RefusesDivergedHistory(t *testing.T) {
	tail := []*peermsg.ApacheTxn{{Record: sets(8, 0, 0)}}
	for _, c := range []struct {
		what Received
		want string
	}{
		{packet(peermsg.PacketSnap, 9), "over true"},
		{packet(peermsg.PacketTrunc, 6), "over true"},
		{packet(peermsg.PacketTrunc, 7), "truncate 0x7"},
		{packet(99, 0), "over false"},
	} {
		s := begin(t, Options{LastZxid: 8, CommittedZxid: 7, UnappliedTxns: tail})
		s.tell(packet(peermsg.PacketLeaderInfo, 1<<32))
		s.done = nil
		s.tell(c.what)
		s.want(c.want)
	}
	s := begin(t, Options{AcceptedEpoch: 3})
	s.done = nil
	s.tell(packet(peermsg.PacketLeaderInfo, z))
	s.want("over false")
}

// TestLearner_ServesClients: each reply goes to the connection that sent the request.
func TestLearner_ServesClients(t *testing.T) {
	s := servingLearner(t, Options{Sessions: map[wire.SessionID]int32{7: 4000}})
	s.tell(OpenSession{&sessions.Admit{Conn: 1, TimeoutMillis: 4000}}, OpenSession{&sessions.Admit{Conn: 2, Session: 7, TimeoutMillis: 4000}})
	fresh := s.waiting[0].id
	s.want("send 1 0xffffffffffffffff", "send 6 0x0")
	if uint64(fresh)>>56 != me {
		t.Errorf("session id %v does not start with this server's id", fresh)
	}
	s.tell(txn(peermsg.PacketInform, opens(z+6, fresh)), Logged{z + 6})
	s.want("append 0x200000006/0x200000006", "Attach", "commit 0x200000006 "+fresh.String()+" 11")
	valid := wire.NewEncoder(nil)
	valid.Int64(7)
	valid.Bool(true)
	s.tell(Received{Packet: &peermsg.Packet{Kind: peermsg.PacketRevalidate, Data: valid.Bytes()}})
	s.want("Attach")
	now := s.attached[7]
	s.tell(Submit{[]schema.Record{{Op: wire.OpSetData, Session: 7, Cxid: 5, SessionGeneration: now},
		{Op: wire.OpSetData, Session: 7, Cxid: 4, SessionGeneration: now - 1}}})
	s.want("send 1 0xffffffffffffffff") // only one write is forwarded; the other is from a superseded connection
	s.tell(Sync{"a sync"}, txn(peermsg.PacketInform, sets(z+7, 8, 5)), txn(peermsg.PacketInform, sets(z+8, 7, 5)), packet(peermsg.PacketSync, 0), Logged{z + 8})
	s.want("send 1 0xffffffffffffffff", "append 0x200000007/0x200000007", "append 0x200000008/0x200000008", "AwaitZxid",
		"commit 0x200000007 0x0 0", "commit 0x200000008 0x7 12")
	moved := schema.Record{Zxid: z + 9, Op: wire.OpError, Session: 7, Cxid: 6, Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.SessionMoved}}.Bytes()}
	s.tell(Submit{[]schema.Record{{Op: wire.OpSetData, Session: 7, Cxid: 6, SessionGeneration: now}}}, txn(peermsg.PacketInform, moved), Logged{z + 9})
	s.want("send 1 0xffffffffffffffff", "append 0x200000009/0x200000009", "SessionMoved", "commit 0x200000009 0x7 0")
}

// TestLearner_RevalidatesOpenSessions: before a learner serves, it asks the new leader to revalidate the sessions whose
// connections stayed open.
func TestLearner_RevalidatesOpenSessions(t *testing.T) {
	for _, valid := range []bool{true, false} {
		s := begin(t, Options{LastZxid: 5, CommittedZxid: 5, Sessions: map[wire.SessionID]int32{7: 4000},
			AttachedSessions: []peermsg.AttachedSession{{Session: 7, Generation: 3}}})
		s.tell(packet(peermsg.PacketLeaderInfo, 1<<32), packet(peermsg.PacketDiff, 5), packet(peermsg.PacketNewLeader, 1<<32))
		s.done = nil
		s.tell(packet(peermsg.PacketUpToDate, 0))
		s.want("send 3 0x100000000", "send 6 0x0")
		var e wire.Encoder
		e.Int64(7)
		e.Bool(valid)
		s.tell(Received{Packet: &peermsg.Packet{Kind: peermsg.PacketRevalidate, Data: e.Bytes()}})
		if valid {
			s.want("Serve")
		} else {
			s.want("SessionMoved", "Serve")
		}
	}
}

// TestLearner_CutoverHandsOverUnansweredRequests: transactions after the cutover are ignored, and unanswered requests
// are passed on to the new leader.
func TestLearner_CutoverHandsOverUnansweredRequests(t *testing.T) {
	s := servingLearner(t, Options{Sessions: map[wire.SessionID]int32{7: 4000}, AttachedSessions: nil})
	s.attached[7] = 1
	s.tell(CreateMarkerSession{MarkerCutover},
		Submit{[]schema.Record{{Op: wire.OpSetData, Session: 7, Cxid: 5, SessionGeneration: 1},
			{Op: wire.OpSetData, Session: 7, Cxid: 6, SessionGeneration: 1}}},
		Sync{"a sync"}, OpenSession{&sessions.Admit{Conn: 3, TimeoutMillis: 4000}})
	s.done = nil
	s.tell(txn(peermsg.PacketInform, sets(z+6, 7, 5)), txn(peermsg.PacketInform, opens(z+7, MarkerSessionID(202, MarkerCutover))),
		txn(peermsg.PacketInform, sets(z+8, 7, 6)))
	s.want("append 0x200000006/0x200000006", "append 0x200000007/0x200000007")
	s.tell(Logged{z + 7})
	s.want("commit 0x200000006 0x7 1", "commit 0x200000007 "+MarkerSessionID(202, MarkerCutover).String()+" 0", "cut 0x200000007 3")
	s.tell(txn(peermsg.PacketInform, sets(z+9, 7, 6)))
	s.want()
}

// TestLearner_CutsOverWhenReconfigRemovesAllOldServers: a reconfiguration that leaves only the servers that take over
// ends the old ensemble.
func TestLearner_CutsOverWhenReconfigRemovesAllOldServers(t *testing.T) {
	s := servingLearner(t, Options{IsVoter: true})
	reconfigures := func(at wire.Zxid, by wire.SessionID, servers ...wire.ServerID) Received {
		h := txn(peermsg.PacketProposal, schema.Record{Zxid: at, Session: by, Op: wire.OpError, Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.OK}}.Bytes()})
		h.Txn.ReconfigMembers = servers
		return h
	}
	s.tell(reconfigures(z+6, 7, me, 202), packet(peermsg.PacketCommit, z+6), Logged{z + 6}) // a client's reconfiguration is never the cutover
	s.want("append 0x200000006/0x200000005", "send 3 0x200000006", "commit 0x200000006 0x0 0")
	s.tell(reconfigures(z+7, MarkerSessionID(202, MarkerBecomeVoter), me, 202), Logged{z + 7}, txn(peermsg.PacketProposal, sets(z+8, 0, 1)))
	s.want("append 0x200000007/0x200000006", "send 3 0x200000007")
	s.tell(packet(peermsg.PacketCommitAndActivate, z+7))
	s.want("commit 0x200000007 "+MarkerSessionID(me, MarkerCutover).String()+" 0", "cut 0x200000007 0")
}

// TestLearner_CutoverWaitsForAQuorum: a new leader sends the reconfiguration in its log as committed before a quorum
// has it. That leader may fail, and the next leader may lack the record.
func TestLearner_CutoverWaitsForAQuorum(t *testing.T) {
	s := begin(t, Options{IsVoter: true, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: 1<<32 + 7, CommittedZxid: 1<<32 + 7})
	end := txn(peermsg.PacketProposal, schema.Record{Zxid: 1<<32 + 8, Op: wire.OpError, Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.OK}}.Bytes()})
	end.Txn.Session = MarkerSessionID(202, MarkerBecomeVoter)
	end.Txn.ReconfigMembers = []wire.ServerID{me, 202}
	s.tell(packet(peermsg.PacketLeaderInfo, z), packet(peermsg.PacketDiff, 1<<32+8), end, packet(peermsg.PacketCommit, 1<<32+8))
	s.done = nil
	s.tell(packet(peermsg.PacketNewLeader, z), Logged{1<<32 + 8})
	s.want("send 3 0x200000000")
	s.tell(packet(peermsg.PacketUpToDate, 0))
	s.want("send 3 0x200000000", "send 3 0x100000008", "commit 0x100000008 "+MarkerSessionID(me, MarkerCutover).String()+" 0", "cut 0x100000008 0")
}

// TestLearner_ReconnectsAsVoterWhenTheTakeoverAsksForIt: a learner that receives the voter marker session reconnects as a
// follower, and then requests the reconfiguration.
func TestLearner_ReconnectsAsVoterWhenTheTakeoverAsksForIt(t *testing.T) {
	s := servingLearner(t, Options{})
	s.tell(CreateMarkerSession{MarkerBecomeVoter}, txn(peermsg.PacketInform, opens(z+6, MarkerSessionID(202, MarkerBecomeVoter))), Logged{z + 6})
	s.want("send 1 0xffffffffffffffff", "append 0x200000006/0x200000006",
		"commit 0x200000006 "+MarkerSessionID(202, MarkerBecomeVoter).String()+" 0", "RejoinAsVoter")
	mine := MarkerSessionID(me, MarkerBecomeVoter)
	s = servingLearner(t, Options{IsVoter: true, Sessions: map[wire.SessionID]int32{mine: MarkerSessionTimeoutMillis}})
	s.tell(txn(peermsg.PacketInform, opens(z+6, mine)), Logged{z + 6})
	s.want("append 0x200000006/0x200000006", "send 3 0x200000006", "commit 0x200000006 "+mine.String()+" 0", "VoteMarkerCreated")
	s.tell(Reconfigure{"server.201=a:1:2:participant;3"})
	s.want("send 6 0x0", "send 1 0xffffffffffffffff")
	for at, code := range []wire.ErrorCode{wire.OK, wire.ReconfigDisabled} {
		r := schema.Record{Zxid: z + 7 + wire.Zxid(at), Op: wire.OpError, Session: mine, Cxid: 1,
			Body: schema.FailedWrite{Codes: []wire.ErrorCode{code}}.Bytes()}
		s.tell(txn(peermsg.PacketProposal, r), packet(peermsg.PacketCommit, r.Zxid))
		s.done = nil
		s.tell(Logged{r.Zxid})
	}
	s.want("send 3 0x200000008", "commit 0x200000008 "+mine.String()+" 0", "ReconfigDenied")
}

func TestMarkerSessionID_EncodesServerAndKind(t *testing.T) {
	for id, want := range map[wire.SessionID]bool{MarkerSessionID(1, MarkerCutover): true, MarkerSessionID(254, MarkerCutover): true,
		MarkerSessionID(1, MarkerBecomeVoter): false, 0x100005295a90000: false, 0: false} {
		if IsMarkerSession(id, MarkerCutover) != want {
			t.Errorf("IsMarkerSession(%v) = %v, want %v", id, !want, want)
		}
	}
}

// TestLearner_DetectsWritesAtOldServers: a learner distinguishes a client's write at an old server from a write that a
// new server has forwarded, and from the old ensemble's own transactions.
func TestLearner_DetectsWritesAtOldServers(t *testing.T) {
	const client = 0x100005295a90000
	const own = wire.SessionID((202 - 256) << 56)
	forwardedOpen := opens(0, own)
	forwardedOpen.Cxid = forwardedBit
	for _, c := range []struct {
		name string
		schema.Record
		foreignWrite bool
	}{
		{"a write at an old server", sets(0, client, 5), true},
		{"a write that fails there",
			schema.Record{Op: wire.OpError, Session: client, Cxid: 5, Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.NoNode}}.Bytes()}, true},
		{"a new session there", opens(0, client), true},
		{"a write at a new server", sets(0, client, 5|forwardedBit), false},
		{"a new session at a new server", forwardedOpen, false},
		{"a new session at an old server with the prefix of a new one", opens(0, own), true},
		{"the end of a session", schema.Record{Op: wire.OpCloseSession, Session: client}, false},
		{"a container that is empty", schema.Record{Op: wire.OpDelete}, false},
		{"the beginning of a takeover", opens(0, MarkerSessionID(202, MarkerBecomeVoter)), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := servingLearner(t, Options{})
			c.Zxid = z + 6
			s.tell(txn(peermsg.PacketInform, c.Record), Logged{z + 6})
			if o := s.OldClientWrite(); (o.Zxid != 0) != c.foreignWrite ||
				c.foreignWrite && (o.Session != c.Session || !strings.Contains(o.String(), fmt.Sprint("server ", uint64(c.Session)>>56))) {
				t.Errorf("foreign write = %v, want detected = %v, with the client's session and server", o, c.foreignWrite)
			}
		})
	}
}

// TestLearner_MarksForwardedWritesInTheirXid: a forwarded write carries forwardedBit, and its record has the client's
// original xid again.
func TestLearner_MarksForwardedWritesInTheirXid(t *testing.T) {
	s := servingLearner(t, Options{Sessions: map[wire.SessionID]int32{7: 4000}})
	s.attached[7] = 1
	request := s.Step(Submit{[]schema.Record{{Op: wire.OpSetData, Session: 7, Cxid: 5, SessionGeneration: 1}}})[0].(SendPacket)
	d := wire.NewDecoder(request.Data)
	d.Int64()
	sent := wire.Xid(d.Int32())
	if sent == 5 || sent&^forwardedBit != 5 {
		t.Errorf("the request was forwarded with xid %d, want 5 with the forwarding bit set", sent)
	}
	s.Step(txn(peermsg.PacketInform, sets(z+6, 7, sent)))
	for _, x := range s.Step(Logged{z + 6}) {
		if c, ok := x.(Commit); !ok || c.Cxid != 5 || c.SessionGeneration != 1 {
			t.Errorf("effect = %+v, want a Commit with the client's xid 5 and generation 1", x)
		}
	}
	if !s.Idle() {
		t.Error("the write is still pending after its commit")
	}
}

// TestLearner_DropsPendingWritesOfAMovedSession: writes of a session that has moved to another server have no answer,
// and a takeover must not wait for one.
func TestLearner_DropsPendingWritesOfAMovedSession(t *testing.T) {
	s := servingLearner(t, Options{Sessions: map[wire.SessionID]int32{7: 4000}})
	s.attached[7] = 1
	s.tell(Submit{[]schema.Record{{Op: wire.OpSetData, Session: 7, Cxid: 5, SessionGeneration: 1},
		{Op: wire.OpSetData, Session: 7, Cxid: 6, SessionGeneration: 1}}},
		txn(peermsg.PacketInform,
			schema.Record{Zxid: z + 6, Op: wire.OpError, Session: 7, Cxid: 5 | forwardedBit,
				Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.SessionMoved}}.Bytes()}),
		txn(peermsg.PacketInform,
			schema.Record{Zxid: z + 7, Op: wire.OpError, Session: 7, Cxid: 6 | forwardedBit,
				Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.SessionMoved}}.Bytes()}),
		Logged{z + 7})
	if !s.Idle() {
		t.Error("a write is still pending after its session moved")
	}
}

// TestBallot_FollowsServerWithLatestWrites: old servers vote for themselves first, then for the most recent log. The
// ballot follows the best vote, and starts over in a later round.
func TestBallot_FollowsServerWithLatestWrites(t *testing.T) {
	var b Ballot
	if v := b.CurrentVote(); v.ElectionEpoch != 0 || v.Zxid != noZxid {
		t.Errorf("vote before any was received = %+v, want the round 0 placeholder", v)
	}
	first, later, again := ElectionVote{Leader: 2, Zxid: 5, ElectionEpoch: 1, PeerEpoch: 1},
		ElectionVote{Leader: 1, Zxid: 6, ElectionEpoch: 1, PeerEpoch: 1}, ElectionVote{Leader: 3, Zxid: 4, ElectionEpoch: 2, PeerEpoch: 1}
	for i, c := range []struct {
		heard   ElectionVote
		changed bool
		vote    ElectionVote
	}{{first, true, first}, {first, false, first}, {later, true, later}, {first, false, later}, {again, true, again}} {
		if changed := b.Received(c.heard); changed != c.changed || b.CurrentVote() != c.vote {
			t.Errorf("vote %d: changed = %t, ballot = %+v; want %t, %+v", i, changed, b.CurrentVote(), c.changed, c.vote)
		}
	}
}

// Version 3.4, which sends no membership, drops the connection of a learner that forwards a later operation.
func TestLearner_ForwardsOnlyWhatTheLeaderKnows(t *testing.T) {
	for _, c := range []struct {
		hasMembership bool
		op, want      wire.OpCode
	}{
		{false, wire.OpCreate, wire.OpCreate},
		{false, wire.OpCreateContainer, wire.OpMulti},
		{true, wire.OpCreateContainer, wire.OpCreateContainer},
		{true, wire.OpRemoveRecursive, wire.OpMulti},
	} {
		l := New(Options{})
		l.hasMembership = c.hasMembership
		const sessionAndXid = 12
		sent := l.Step(Submit{[]schema.Record{{Op: c.op}}})[0].(SendPacket)
		if got := wire.OpCode(wire.NewDecoder(sent.Data[sessionAndXid:]).Int32()); got != c.want {
			t.Errorf("with a membership = %t, %v is forwarded as %v, want %v", c.hasMembership, c.op, got, c.want)
		}
	}
}

func TestLearner_LetsNoClientReconfigureTheOldEnsemble(t *testing.T) {
	l := New(Options{})
	l.hasMembership = true
	var e wire.Encoder
	e.EncodeRequest(&wire.Reconfig{Leaving: "1", ConfigID: -1})
	const header = 16
	sent := l.Step(Submit{[]schema.Record{{Op: wire.OpReconfig, Body: e.Bytes()}}})[0].(SendPacket)
	q, err := wire.DecodeRequest(wire.OpReconfig, sent.Data[header:])
	if r, _ := q.(*wire.Reconfig); err != nil || r.Leaving != "" || r.ConfigID >= -1 {
		t.Errorf("the leader gets %+v (%v), want a request with a version that it never has", q, err)
	}
}

// A restarted server has only the record's bytes, and servers of different releases must log the same ones.
func TestLearner_LogsTheCutoverReconfigAsASessionCreation(t *testing.T) {
	reconfig := txn(peermsg.PacketProposal, schema.Record{Zxid: z + 6, Session: MarkerSessionID(202, MarkerBecomeVoter), Cxid: 1,
		Op: wire.OpError, Body: schema.FailedWrite{Codes: []wire.ErrorCode{wire.OK}}.Bytes()})
	reconfig.Txn.ReconfigMembers = []wire.ServerID{me, 202}
	logged := servingLearner(t, Options{IsVoter: true}).Step(reconfig)[0].(Append)
	var want wire.Encoder
	want.Int32(60_000)
	want.Buffer(make([]byte, 16))
	if !IsCutoverMarker(&logged.Record) || logged.Cxid != 0 || !slices.Equal(logged.Body, want.Bytes()) {
		t.Errorf("logged %+v, want a cutover marker with xid 0 and the body %v", logged.Record, want.Bytes())
	}
}
