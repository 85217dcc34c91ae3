package zab

import (
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestEpoch_ForgottenAcceptanceLosesACommittedWrite is the counterexample to a leader that counts its own acceptance of an
// epoch before the fsync. Each schedule is safe as it is, and loses a write if the leader's disk reports that fsync early.
func TestEpoch_ForgottenAcceptanceLosesACommittedWrite(t *testing.T) {
	for name, c := range map[string]struct{ rollover, early bool }{
		"discovery":                {},
		"discovery, counted early": {early: true},
		"rollover":                 {rollover: true},
		"rollover, counted early":  {rollover: true, early: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newScriptedEnsemble(1, 2, 3, 4, 5)
			if c.rollover {
				e.lead(Options{Self: 1, RolloverCounter: 2})
				e.follow(1, 2, 3, 4, 5)
			} else {
				e.lead(Options{Self: 1})
			}
			e.servers[1].diskHangs = true
			e.servers[1].reportsEpochEarly = c.early

			// Server 5 proposes the next epoch. Server 4 accepts it, but server 2 has left by then.
			e.lead(Options{Self: 5})
			e.follow(5, 2)
			e.follow(1, 2)
			e.follow(5, 4)

			// Servers 2 and 3 accept the same epoch from server 1. If server 1 begins that epoch, server 4 can join it,
			// and the three followers commit a write without the leader's disk.
			e.follow(1, 3)
			if c.rollover {
				e.run(1, submit(2)) // reaches RolloverCounter
			}
			e.follow(1, 4)
			e.run(1, submit(1))

			// Server 1 restarts without the epoch, and completes the discovery of server 5. Server 4 restarts without its
			// commit point, and completes the synchronization.
			e.servers[1].diskHangs = false
			e.follow(5, 1, 4)

			second := e.servers[5].role.(*Leader)
			if lost := second.Serving() && second.LastProposed() < e.committed; lost != c.early {
				t.Errorf("committed up to %v; server 5 has records up to %v, serving = %v; want a lost write = %v",
					e.committed, second.LastProposed(), second.Serving(), c.early)
			}
		})
	}
}

// scriptedEnsemble connects leaders and followers, whose roles the test assigns. A server starts each role from its disk,
// as after a crash, and its former leader does not notice.
type scriptedEnsemble struct {
	servers   map[wire.ServerID]*scriptedServer
	queue     []func()
	lastJoin  peermsg.JoinAttemptID
	committed wire.Zxid // the highest zxid that any server has applied
}

type scriptedServer struct {
	role interface {
		Step(Event, []Effect) []Effect
	}
	disk              Position
	diskHangs         bool // writes never become durable
	reportsEpochEarly bool // the hung disk reports an accepted epoch as durable
}

func newScriptedEnsemble(voters ...wire.ServerID) *scriptedEnsemble {
	e := &scriptedEnsemble{servers: make(map[wire.ServerID]*scriptedServer)}
	for _, id := range voters {
		e.servers[id] = &scriptedServer{disk: history(5, 5)}
		e.servers[id].disk.Config.Voters = voters
	}
	return e
}

func (e *scriptedEnsemble) lead(o Options) {
	o.TenureID = uint64(o.Self)
	o.WindowBytes = 1 << 20
	o.CacheBytes = 1 << 20
	e.servers[o.Self].role = NewLeader(o, e.servers[o.Self].disk)
	e.run(o.Self, Start{})
}

func (e *scriptedEnsemble) follow(leader wire.ServerID, followers ...wire.ServerID) {
	for _, id := range followers {
		e.lastJoin++
		o := FollowerOptions{Self: id, Leader: leader, Voter: true, JoinID: e.lastJoin}
		e.servers[id].role = NewFollower(o, e.servers[id].disk, nil)
		e.run(id, Start{})
	}
}

// run delivers an event, and all events that result from it.
func (e *scriptedEnsemble) run(id wire.ServerID, event Event) {
	for e.enqueue(id, event); len(e.queue) > 0; e.queue = e.queue[1:] {
		e.queue[0]()
	}
}

func (e *scriptedEnsemble) enqueue(id wire.ServerID, event Event) {
	e.queue = append(e.queue, func() {
		s := e.servers[id]
		for _, f := range s.role.Step(Flush{}, s.role.Step(event, nil)) {
			switch f := f.(type) {
			case Send:
				e.enqueue(f.To, Received{From: id, Message: f.Message})
			case Commit:
				e.committed = max(e.committed, f.Records[len(f.Records)-1].Zxid)
			default:
				if done := s.write(f); done != nil {
					e.enqueue(id, done)
				}
			}
		}
	})
}

// write performs an effect on the disk, and returns the event that reports its completion, if any. It ignores TruncateLog,
// after which no script restarts a server.
func (s *scriptedServer) write(f Effect) Event {
	if s.diskHangs {
		if f, ok := f.(SetAcceptedEpoch); ok && s.reportsEpochEarly {
			return AcceptedEpochStored(f)
		}
		return nil
	}
	switch f := f.(type) {
	case SetAcceptedEpoch:
		s.disk.AcceptedEpoch = f.Epoch
		return AcceptedEpochStored(f)
	case SetCurrentEpoch:
		s.disk.CurrentEpoch = f.Epoch
		return CurrentEpochStored{f.Epoch}
	case SetEpochHistory:
		s.disk.History = f.History
	case Append:
		for _, r := range f.Batch.Records {
			earlier := slices.DeleteFunc(slices.Clone(s.disk.EpochEnds), func(z wire.Zxid) bool { return z.Epoch() == r.Zxid.Epoch() })
			s.disk.EpochEnds = slices.Insert(earlier, 0, r.Zxid)
		}
		s.disk.LastZxid = f.Batch.Last()
		s.disk.UnappliedBatches = append(s.disk.UnappliedBatches, f.Batch)
		return Logged{s.disk.LastZxid}
	}
	return nil
}
