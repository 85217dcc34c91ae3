package apache

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/transcript"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// The inputs of the transcripts. A zxid is written as epoch:counter.
type (
	// Boot starts a learner that has applied 1:5, and has logged Unapplied more transactions. The sessions 7, 8 and 9 exist,
	// with timeouts of 16, 80 and 80 s. Serving completes a handshake in epoch 1, without showing it.
	Boot struct {
		Voter, Serving, Probe bool
		Unapplied             int
		Attached              []int // sessions with a connection, of generation 1:50
	}
	// Leader is a packet without a transaction.
	Leader struct{ Sends, Zxid, Data string }
	// Proposal is a proposed transaction. Op is setData by default, and Error is the code of a failed write.
	Proposal struct {
		Zxid, Session, Op, Config string
		Xid, Error                int
		Multi                     bool
	}
	// Committed is an INFORM whose transaction reaches the disk at once. Its Append is not shown.
	Committed Proposal
	Durable   struct{ Zxid string }
	// Snapshot has only session 4.
	Snapshot    struct{ Zxid string }
	Revalidated struct {
		Session int
		Valid   bool
	}
	Connect struct {
		Conn    int
		Session string
	}
	Write struct {
		Session, Xid int
		Op           string
	}
	Touch      struct{ Session int }
	ClientSync struct{}
	// Tick is a heartbeat for the time since the previous one.
	Tick   struct{}
	Status struct{}
)

func TestLearner_Transcripts(t *testing.T) {
	transcript.Run(t, func() transcript.Driver { return &driver{} }, Boot{}, Leader{}, Proposal{}, Committed{}, Durable{},
		Snapshot{}, Revalidated{}, Connect{}, Write{}, Touch{}, ClientSync{}, Tick{}, Status{})
}

// packetNames has the numbers of Apache's Leader.java.
var packetNames = map[peermsg.PacketKind]string{1: "REQUEST", 3: "ACK", 4: "COMMIT", 5: "PING", 6: "REVALIDATE", 7: "SYNC",
	10: "NEWLEADER", 11: "FOLLOWERINFO", 12: "UPTODATE", 13: "DIFF", 14: "TRUNC", 15: "SNAP", 16: "OBSERVERINFO", 17: "LEADERINFO", 18: "ACKEPOCH"}

var opNames = map[wire.OpCode]string{wire.OpSetData: "", wire.OpCreateSession: "createSession", wire.OpCloseSession: "closeSession",
	wire.OpError: "error", wire.OpMulti: "multi", wire.OpCreateContainer: "createContainer"}

func keyOf[K comparable](names map[K]string, name string) K {
	for key := range names {
		if names[key] == name {
			return key
		}
	}
	panic("unknown name " + name)
}

func parseZxid(text string) wire.Zxid {
	var epoch, counter uint64
	if _, err := fmt.Sscanf(cmp.Or(text, "0:0"), "%d:%d", &epoch, &counter); err != nil {
		panic(err)
	}
	return wire.Zxid(epoch<<32 | counter)
}

func epochAndCounter[N wire.Zxid | schema.SessionGeneration](n N) string {
	return fmt.Sprintf("%d:%d", uint64(n)>>32, uint32(n))
}

type driver struct {
	learner      *Learner
	sessionNames map[wire.SessionID]string // the sessions that the learner creates are new1, new2 and so on
	created      int
	generations  map[wire.SessionID]schema.SessionGeneration
	lastTick     time.Duration
}

func (d *driver) Step(now time.Duration, input any) any {
	switch in := input.(type) {
	case Boot:
		return d.boot(in)
	case Leader:
		return d.tell(Received{Packet: &peermsg.Packet{Kind: keyOf(packetNames, in.Sends), Zxid: parseZxid(in.Zxid), Data: []byte(in.Data)}})
	case Proposal:
		return d.tell(d.txn(peermsg.PacketProposal, in))
	case Committed:
		return d.tell(d.txn(peermsg.PacketInform, Proposal(in)), Logged{parseZxid(in.Zxid)})[1:]
	case Durable:
		return d.tell(Logged{parseZxid(in.Zxid)})
	case Snapshot:
		d.learner.SnapshotLoaded(parseZxid(in.Zxid), map[wire.SessionID]int32{4: 4000})
	case Revalidated:
		var e wire.Encoder
		e.Int64(int64(in.Session))
		e.Bool(in.Valid)
		return d.tell(Received{Packet: &peermsg.Packet{Kind: peermsg.PacketRevalidate, Data: e.Bytes()}})
	case Connect:
		return d.tell(OpenSession{&sessions.Admit{Conn: uint64(in.Conn), Session: d.session(in.Session), TimeoutMillis: 4000}})
	case Write:
		id := wire.SessionID(in.Session)
		return d.tell(Submit{[]schema.Record{{Op: keyOf(opNames, in.Op), Session: id, Cxid: wire.Xid(in.Xid), SessionGeneration: d.generations[id]}}})
	case Touch:
		return d.tell(TouchSession{wire.SessionID(in.Session)})
	case ClientSync:
		return d.tell(Sync{"sync"})
	case Tick:
		elapsed := now - d.lastTick
		d.lastTick = now
		return d.tell(Heartbeat{elapsed})
	case Status:
		l := d.learner
		return []string{fmt.Sprintf("last=%s applied=%s idle=%t sawLocalSession=%t",
			epochAndCounter(l.LastZxid()), epochAndCounter(l.AppliedZxid()), l.Idle(), l.SawLocalSession())}
	}
	return nil
}

func (d *driver) boot(b Boot) []string {
	d.generations = make(map[wire.SessionID]schema.SessionGeneration)
	d.sessionNames = map[wire.SessionID]string{MarkerSessionID(me, MarkerCutover): "cutover",
		MarkerSessionID(me, MarkerBecomeVoter): "ownVoteMarker", MarkerSessionID(me+1, MarkerBecomeVoter): "peerVoteMarker"}
	for id := range 10 {
		d.sessionNames[wire.SessionID(id)] = strconv.Itoa(id)
	}
	applied := wire.MakeZxid(1, 5)
	o := Options{Self: me, SessionPrefix: me, PeerTimeout: time.Second, IsVoter: b.Voter, AcceptedEpoch: 1, CurrentEpoch: 1,
		LastZxid: applied, CommittedZxid: applied, Sessions: map[wire.SessionID]int32{7: 16_000, 8: 80_000, 9: 80_000}}
	for range b.Unapplied {
		o.LastZxid++
		o.UnappliedTxns = append(o.UnappliedTxns, &peermsg.ApacheTxn{Record: sets(o.LastZxid, 0, 0)})
	}
	for _, id := range b.Attached {
		attached := peermsg.AttachedSession{Session: wire.SessionID(id), Generation: 1<<32 | 50}
		d.generations[attached.Session] = attached.Generation
		o.AttachedSessions = append(o.AttachedSessions, attached)
	}
	if b.Probe {
		o.Probe = &Probe{Members: "server.9=a:1:2", Schemes: []string{"sasl"}}
	}
	d.learner = New(o)
	if !b.Serving {
		return []string{d.perform(d.learner.Start())}
	}
	epoch := wire.MakeZxid(1, 0)
	d.tell(packet(peermsg.PacketLeaderInfo, epoch), packet(peermsg.PacketDiff, o.LastZxid), packet(peermsg.PacketNewLeader, epoch),
		packet(peermsg.PacketUpToDate, 0))
	for _, id := range b.Attached {
		d.Step(0, Revalidated{Session: id, Valid: true})
	}
	return nil
}

func (d *driver) session(name string) wire.SessionID { return keyOf(d.sessionNames, cmp.Or(name, "0")) }

func (d *driver) txn(kind peermsg.PacketKind, p Proposal) Received {
	r := schema.Record{Zxid: parseZxid(p.Zxid), Op: keyOf(opNames, p.Op), Session: d.session(p.Session), Cxid: wire.Xid(p.Xid) | forwardedBit}
	switch r.Op {
	case wire.OpCreateSession:
		r.Request = &wire.CreateSession{Timeout: 4000}
	case wire.OpError:
		r.Body = schema.FailedWrite{Codes: []wire.ErrorCode{wire.ErrorCode(p.Error)}, Multi: p.Multi}.Bytes()
	}
	received := txn(kind, r)
	received.Txn.ReconfigData = p.Config
	return received
}

func (d *driver) tell(events ...Event) (lines []string) {
	for _, e := range events {
		for _, effect := range d.learner.Step(e) {
			lines = append(lines, d.perform(effect))
		}
	}
	return lines
}

// perform returns the transcript's line for an effect.
func (d *driver) perform(effect any) string {
	switch x := effect.(type) {
	case SendPacket:
		return packetNames[x.Kind] + d.receive(x.Packet)
	case Append:
		return fmt.Sprintf("Append %s, committed up to %s", epochAndCounter(x.Zxid), epochAndCounter(x.Committed))
	case Commit:
		line := "Commit " + epochAndCounter(x.Zxid)
		if x.Session != 0 {
			line += " session=" + d.sessionNames[x.Session]
		}
		if x.SessionGeneration != 0 {
			line += fmt.Sprintf(", reply to xid=%d generation=%s", x.Cxid, epochAndCounter(x.SessionGeneration))
		}
		return line
	case Truncate:
		return "Truncate after " + epochAndCounter(x.After)
	case Answer:
		return d.perform(x.Answer)
	case sessions.Attach:
		d.generations[x.Session] = x.Generation
		return fmt.Sprintf("Attach conn=%d session=%s generation=%s new=%t", x.Conn, d.sessionNames[x.Session], epochAndCounter(x.Generation), x.IsNew)
	case sessions.SessionMoved:
		return fmt.Sprintf("SessionMoved session=%s generation=%s", d.sessionNames[x.Session], epochAndCounter(x.Generation))
	case sessions.AwaitZxid:
		return "AwaitZxid " + epochAndCounter(x.Zxid)
	case Cutover:
		line := "Cutover " + epochAndCounter(x.Zxid) + " with the sessions"
		for _, id := range sorted(x.Sessions) {
			line += " " + d.sessionNames[id]
		}
		for _, request := range x.UnansweredRequests {
			if r, isWrite := request.(*schema.Record); isWrite {
				request = fmt.Sprintf("session=%s xid=%d", d.sessionNames[r.Session], r.Cxid)
			}
			line += fmt.Sprint(", resubmit ", request)
		}
		return line
	}
	_, line, _ := strings.Cut(fmt.Sprintf("%T%+v", effect, effect), ".")
	return line
}

// receive decodes a packet as the leader does.
func (d *driver) receive(p peermsg.Packet) (text string) {
	data := wire.NewDecoder(p.Data)
	switch p.Kind {
	case peermsg.PacketAckEpoch:
		return fmt.Sprintf(" %s currentEpoch=%d", epochAndCounter(p.Zxid), data.Int32())
	case peermsg.PacketPing, peermsg.PacketRevalidate:
		const entrySize = 12
		for range len(p.Data) / entrySize {
			text += fmt.Sprintf(" session=%s timeout=%d", d.sessionNames[wire.SessionID(data.Int64())], data.Int32())
		}
		return text
	case peermsg.PacketRequest:
		if p.Auth == nil {
			return " with null identities, which the leader rejects"
		}
		id := wire.SessionID(data.Int64())
		if d.sessionNames[id] == "" {
			d.created++
			d.sessionNames[id] = fmt.Sprint("new", d.created)
		}
		return fmt.Sprintf(" session=%s xid=%d %v", d.sessionNames[id], wire.Xid(data.Int32())&^forwardedBit, wire.OpCode(data.Int32()))
	}
	return " " + epochAndCounter(p.Zxid)
}
