package follower

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/data/tree"
	"troupe/actors/protoactor"
	"troupe/cluster/fair"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// commit sends committed records to the tree actor. Heavy commits are timed, so that the leader can pace large writes:
// see fair.WriteScheduler.
func (f *Follower) commit(c actor.Context, records []schema.Record) {
	f.clients.OnCommitted(records)
	m := &tree.Commit{Records: records}
	if fair.IsHeavy(records) {
		m.ReplyTo = c.Self()
		f.heavyCommitTimes = append(f.heavyCommitTimes, f.now())
	}
	protoactor.SendNext(c, f.o.Tree, m)
}

// onApplied reports the latency of the oldest heavy commit to the leader.
func (f *Follower) onApplied(c actor.Context) {
	m := &peermsg.ApplyLatency{Nanos: uint64(f.now() - f.heavyCommitTimes[0])}
	f.heavyCommitTimes = f.heavyCommitTimes[1:]
	f.send(c, m)
}
