package zab

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/transcript"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// The inputs of the transcripts. A set of servers has one digit for each, and "123+12345" is a joint rule.
type (
	// elect makes server 1 the leader. Its log ends at record 5, which may be an uncommitted change of the membership.
	elect struct{ File, Stored, ChangingTo string }
	// connect takes servers through discovery and synchronization together.
	connect struct {
		Servers, File string
		IgnoresRules  bool // as a self-managed server does
		LostLog       bool
		NotIntact     bool // the server has yet to mark its log as intact
	}
	disconnect struct{ Servers string }
	// fsync makes servers log and acknowledge all that is proposed.
	fsync struct{ Servers string }
	// answerProbe makes servers acknowledge the last VerifyLeader.
	answerProbe    struct{ Servers string }
	clientWrite    struct{}
	clientReconfig struct{}
	validated      struct {
		From, To        string
		Denied, Guarded bool
	}
	tick       struct{}
	damageDisk struct{ Servers string }
)

// The effects that the transcripts show.
type (
	sends struct {
		To    wire.ServerID
		Rules string
	}
	stores    struct{ Rules string }
	proposes  struct{ Records string }
	commits   struct{ Records string }
	validates struct{}
	probes    struct{ Server wire.ServerID }
	activates struct{ Voters string }
	dismisses struct{ Server wire.ServerID }
	serves    struct{}
	handsOver struct{}
	endsRole  struct{ Cause peermsg.LeaveCause }
)

func TestLeader_ChangesTheVotersAsInTheTranscripts(t *testing.T) {
	transcript.Run(t, func() transcript.Driver { return new(leaderDriver) },
		elect{}, connect{}, disconnect{}, fsync{}, answerProbe{}, clientWrite{}, clientReconfig{}, validated{}, tick{}, damageDisk{}, shutdown{})
}

// leaderDriver plays the learners and the disk of a leader.
type leaderDriver struct {
	leader *Leader
	now    time.Duration
	shown  []any
}

func (d *leaderDriver) Step(now time.Duration, input any) any {
	d.now = now
	d.shown = nil
	switch in := input.(type) {
	case elect:
		d.elect(in)
	case connect:
		d.connect(in)
	case disconnect:
		for _, id := range serverIDs(in.Servers) {
			d.step(PeerDisconnected{id})
		}
	case fsync:
		z := d.leader.pipeline.lastSealed()
		if strings.Contains(in.Servers, "1") {
			d.step(Logged{z})
		}
		d.receive(in.Servers, func(id peermsg.JoinAttemptID) peermsg.PeerMessage { return &peermsg.Ack{JoinAttemptID: id, Zxid: z} })
	case answerProbe:
		d.receive(in.Servers, func(id peermsg.JoinAttemptID) peermsg.PeerMessage {
			return &peermsg.VerifyLeaderAck{JoinAttemptID: id, Round: d.leader.readIndex.round}
		})
	case clientWrite:
		d.step(submit(1))
	case clientReconfig:
		d.step(Submit{Requests: []schema.Record{{Op: wire.OpReconfig}}})
	case validated:
		e := changeTo(serverLines(in.To))
		e.OldMembership = serverLines(in.From)
		e.Denied = in.Denied
		e.Guarded = in.Guarded
		d.step(e)
	case damageDisk:
		if strings.Contains(in.Servers, "1") {
			d.step(DiskFault{peermsg.DiskDamaged})
		}
		d.receive(in.Servers, func(id peermsg.JoinAttemptID) peermsg.PeerMessage {
			return &peermsg.FaultReport{JoinAttemptID: id, Faults: damagedDisk(wire.ServerID(id))}
		})
	case shutdown:
		d.step(Shutdown{Handover: in.Handover, Now: now})
	case tick:
		d.step(Tick{now})
	}
	d.step(Flush{now})
	return d.shown
}

func (d *leaderDriver) elect(in elect) {
	p := history(5, 5)
	if in.ChangingTo != "" {
		p = history(5, 4)
		p.UnappliedBatches = []*Batch{membershipChange(p.LastZxid, serverLines(in.File), serverLines(in.ChangingTo))}
	}
	var stored []string
	for _, voters := range strings.FieldsFunc(in.Stored, func(r rune) bool { return r == '+' }) {
		stored = append(stored, ruleText(voters))
	}
	var err error
	p.Config, err = quorum.Config{Voters: serverIDs(in.File)}.WithStoredRules(stored)
	mustBeValidRules(err)
	d.leader = NewLeader(Options{Self: 1, ReconfigEnabled: true, InitTimeout: time.Minute, QuorumTimeout: time.Second,
		SyncTimeout: time.Minute, WindowBytes: 1 << 20, CacheBytes: 1 << 20, ClusterID: "e"}, p)
	d.step(Start{d.now})
}

func (d *leaderDriver) connect(in connect) {
	p := history(5, 4)
	d.receive(in.Servers, func(id peermsg.JoinAttemptID) peermsg.PeerMessage {
		m := info(wire.ServerID(id), p)
		m.LostLog = in.LostLog
		m.LogIntact = !in.LostLog && !in.NotIntact
		m.Listed = peermsg.ListedRule{Text: ruleText(in.File), SharesRules: !in.IgnoresRules}
		return m
	})
}

// receive delivers a message from each server. The server's id doubles as that of its attempt to join.
func (d *leaderDriver) receive(servers string, message func(peermsg.JoinAttemptID) peermsg.PeerMessage) {
	for _, id := range serverIDs(servers) {
		d.step(Received{From: id, Message: message(peermsg.JoinAttemptID(id)), Now: d.now})
	}
}

// step shows the effects of an event, and answers those that belong to discovery and synchronization.
func (d *leaderDriver) step(e Event) {
	effects := d.leader.Step(e, nil)
	for _, f := range effects {
		if shown := showEffect(f); shown != nil {
			d.shown = append(d.shown, shown)
		}
	}
	for _, f := range effects {
		switch f := f.(type) {
		case SetAcceptedEpoch:
			d.step(AcceptedEpochStored(f))
		case SetCurrentEpoch:
			d.step(CurrentEpochStored{f.Epoch})
		case Send:
			d.answer(f)
		}
	}
}

func (d *leaderDriver) answer(s Send) {
	p := history(5, 4)
	switch m := s.Message.(type) {
	case *peermsg.NewEpoch:
		d.step(Received{s.To, &peermsg.AckEpoch{JoinAttemptID: m.JoinAttemptID, Epoch: m.Epoch, NewlyAccepted: true, LogPosition: p.LogPosition()}, d.now})
	case *peermsg.NewLeader:
		n := d.leader.learners[s.To]
		d.step(Received{s.To, &peermsg.AckNewLeader{JoinAttemptID: m.JoinAttemptID, Zxid: n.syncPoint, LogIntact: n.info.LogIntact}, d.now})
	}
}

// showEffect returns an effect as the transcripts show it, or nil.
func showEffect(f Effect) any {
	switch f := f.(type) {
	case SetQuorumRules:
		return stores{showRules(f.Config.Rules())}
	case Append:
		return proposes{showRecords(f.Batch.Records)}
	case Commit:
		return commits{showRecords(f.Records)}
	case ValidateReconfig:
		return validates{}
	case ConfigChanged:
		return activates{showRules(f.Config.Rules())}
	case Serve:
		return serves{}
	case FlushWithin:
		if f.Timer == HandoverTimer {
			return handsOver{}
		}
	case RoleEnded:
		return endsRole{f.Cause}
	case Send:
		switch m := f.Message.(type) {
		case *peermsg.QuorumRules:
			return sends{f.To, showRules(m.Rules)}
		case *peermsg.VerifyLeader:
			return probes{f.To}
		case *peermsg.Leave:
			return dismisses{f.To}
		}
	}
	return nil
}

func showRules(rules []string) string {
	return strings.NewReplacer("server.", "", "=participant\n", "").Replace(strings.Join(rules, "+"))
}

func showRecords(records []schema.Record) string {
	names := map[wire.OpCode]string{wire.OpError: "barrier", wire.OpCloseSession: "write", wire.OpChangeServers: "change"}
	var shown []string
	for _, r := range records {
		name := names[r.Op]
		if r.Op == wire.OpReconfigured {
			result, err := schema.DecodeReconfigResult(r.Body)
			if err != nil {
				panic(err)
			}
			name = fmt.Sprintf("result (%v)", result.Err)
		}
		shown = append(shown, fmt.Sprint(r.Zxid.Counter(), " ", name))
	}
	return strings.Join(shown, ", ")
}

func serverIDs(digits string) (ids []wire.ServerID) {
	for _, digit := range digits {
		ids = append(ids, wire.ServerID(digit-'0'))
	}
	return ids
}

func ruleText(voters string) string { return quorum.Config{Voters: serverIDs(voters)}.QuorumRuleText() }

func serverLines(voters string) (lines string) {
	for _, id := range serverIDs(voters) {
		lines += fmt.Sprintf("server.%d=host%d:1:2:participant\n", id, id)
	}
	return lines
}
