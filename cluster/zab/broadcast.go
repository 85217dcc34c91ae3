package zab

import (
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// onSubmit assigns zxids to requests. Requests are queued until a quorum has an intact log, during a reconfiguration,
// and during an epoch rollover.
func (l *Leader) onSubmit(e Submit, out []Effect) []Effect {
	if len(e.Requests) == 0 || l.phase != broadcasting {
		return out
	}
	if l.initializing || l.change != nil || l.config.Next != nil || len(l.stalled) > 0 { // queue behind earlier requests to keep FIFO order
		l.stalled = append(l.stalled, e)
		return out
	}
	if l.proposed.Epoch() == l.epoch && l.proposed.Counter() >= 1<<32-1-uint32(len(e.Requests)) {
		l.stalled = append(l.stalled, e)
		if l.rolloverEpoch == 0 {
			return l.beginRollover(out)
		}
		return out
	}
	l.begin()
	l.raiseClusterVersion()
	for i, r := range e.Requests {
		r.Time = e.Now
		if l.reconfigures(&r) {
			l.change = &change{request: r, since: l.now}
			l.stalled = append(l.stalled, Submit{e.Requests[i+1:], e.Now})
			return l.requestVerdict(out)
		}
		if isFinalizeRequest(&r) {
			l.finalize()
		}
		if r.Op == wire.OpReconfig && l.o.Standalone {
			r = refused(r, wire.Unimplemented)
		}
		l.assign(r)
	}
	if l.proposed.Counter() >= l.o.LastCounter && l.rolloverEpoch == 0 {
		return l.beginRollover(out)
	}
	return out
}

// assign gives a record the next zxid and adds it to the pending batch. Each epoch counts from 1.
func (l *Leader) assign(r schema.Record) {
	z := l.proposed + 1
	if l.proposed.Epoch() != l.epoch {
		z = wire.MakeZxid(l.epoch, 1)
	}
	l.put(r, z)
}

func (l *Leader) put(r schema.Record, z wire.Zxid) {
	l.proposed = z
	r.Zxid, r.ClusterVersion, r.Flags = l.proposed, l.eval, l.flags()|r.Flags&schema.ConnectionFlags(l.eval)
	l.pendingBatch.Records = append(l.pendingBatch.Records, r)
	l.noteEnd(l.proposed)
}

// onFlush sends what was proposed since the last Flush to this server's log and to the learners,
// and tells the learners what is committed.
func (l *Leader) onFlush(out []Effect) []Effect {
	l.raiseClusterVersion() // do not wait for a request: by then, a member that is serving now may be down again
	if !l.pipelineFull() && !l.applyBacklogFull() && !l.waitForGroupCommit(&out) {
		out = l.seal(out)
	}
	for _, id := range l.order {
		out = l.feed(l.learners[id], out)
	}
	out = l.watchDisk(out)
	if l.learnerLost { // report at once, or a follower might still tell operators that it is safe to stop
		out = l.sendProgressReport(out)
	}
	if l.phase == retiring && l.committed == l.proposed && l.applied == l.proposed && (l.followed() || l.now-l.retired > drainTimeout) {
		return l.over(RoleEnded{Why: "handed over"}, out)
	}
	return out
}

// drainTimeout is how long a leader that shuts down waits for learners to receive its last records, so that their clients
// get their replies.
const drainTimeout = 500 * time.Millisecond

// followed reports whether every serving learner has acknowledged all committed records and has been sent their commit.
func (l *Leader) followed() bool {
	for _, n := range l.learners {
		if n.stage == serving && (n.acked < l.committed || n.told < l.committed) {
			return false
		}
	}
	return true
}

// applyBacklogFull reports whether the pending batch should wait because too many records are held in memory that are
// not both applied and durable. This bounds how far the leader's log lags when followers with faster disks commit
// without it.
func (l *Leader) applyBacklogFull() bool {
	l.window.shrink(l.o.KeepBytes, min(l.applied, l.own))
	return l.window.bytes > l.o.KeepBytes+l.o.WindowBytes
}

// waitForGroupCommit reports whether the pending batch should wait for more requests even though no batch is in flight:
// see commitDelay.
func (l *Leader) waitForGroupCommit(out *[]Effect) bool {
	if len(l.inFlight) > 0 || l.phase != broadcasting {
		return false
	}
	n := 0
	if l.pendingBatch != nil {
		n = len(l.pendingBatch.Records)
	}
	d := l.delay.wait(n, l.now)
	if d > 0 && n > 0 && !l.delay.told {
		l.delay.told = true
		*out = append(*out, FlushWithin{Delay: d, Timer: CommitDelayTimer})
	}
	return d > 0
}

const (
	// someRecords and manyRecords are the sizes at which the pending batch is sent although one batch, or more than
	// one, is in flight.
	someRecords = 256
	manyRecords = 1024
	// batchBytes is the approximate size limit of a batch, which a learner receives as one message.
	batchBytes = 4 << 20
)

// seal closes the pending batch and appends it to the log, split into batches of about batchBytes.
func (l *Leader) seal(out []Effect) []Effect {
	if l.pendingBatch == nil {
		return out
	}
	all := l.pendingBatch.Records
	l.pendingBatch = nil
	l.delay.went(len(all), l.now)
	for len(all) > 0 {
		n, size := 0, 0
		for ; n < len(all) && size < batchBytes; n++ {
			size += len(all[n].Body) + peermsg.RecordOverhead
			for _, id := range all[n].Auth {
				size += len(id.ID)
			}
		}
		out = l.pack(&Batch{Records: all[:n:n]}, size, out)
		all = all[n:]
	}
	return out
}

// pack encodes a batch and gives it to this server's log.
func (l *Leader) pack(b *Batch, size int, out []Effect) []Effect {
	packed := make([]byte, 0, size)
	b.Entries = make([]schema.Entry, len(b.Records))
	for i := range b.Records {
		from := len(packed)
		packed = l.packer.Record(packed, &b.Records[i])
		b.Entries[i] = schema.Entry{Zxid: b.Records[i].Zxid, Data: slices.Clip(packed[from:])}
	}
	l.tail = append(l.tail, b)
	l.inFlight = append(l.inFlight, b.Last())
	if l.standalone() {
		l.window = window{low: l.proposed}
	} else {
		l.window.add(b)
		l.window.shrink(l.o.KeepBytes, min(l.applied, l.own))
	}
	return append(out, Append{b})
}

// standalone reports whether there is no other voter and no learner, so that no server will need records
// from this one's memory.
func (l *Leader) standalone() bool { return len(l.config.AllVoters()) == 1 && len(l.learners) == 0 }

func (l *Leader) onAck(n *learner, z wire.Zxid, out []Effect) []Effect {
	n.acknowledge(z, l.now)
	return l.advance(out)
}

// advance moves the commit point to the last zxid that a quorum has acknowledged, and applies the committed records.
func (l *Leader) advance(out []Effect) []Effect {
	if l.phase < broadcasting {
		return out
	}
	l.committed = max(l.committed, l.quorum.Committed(l.acks()))
	for len(l.inFlight) > 0 && l.inFlight[0] <= l.committed {
		l.inFlight = l.inFlight[1:]
	}
	return l.reconfigure(l.apply(out))
}

// acks returns the last zxid that each voter has acknowledged.
func (l *Leader) acks() map[wire.ServerID]wire.Zxid {
	clear(l.acked)
	l.acked[l.o.Self] = l.own
	for id, n := range l.learners {
		if n.voter && n.stage == serving {
			l.acked[id] = n.acked
		}
	}
	return l.acked
}

// decided returns the zxid up to which everything is committed as soon as this learner has it. A
// Commit applies only to what is durable in the learner's log, so it can be sent in advance. In an ensemble
// of three, a follower then needs only the leader's log and its own, and does not wait for its ack
// to reach the leader and for a commit to come back.
func (l *Leader) decided(n *learner) wire.Zxid {
	if !n.voter || n.stage != serving {
		return l.committed
	}
	acks := l.acks()
	acks[n.id] = ^wire.Zxid(0)
	return max(l.committed, min(l.quorum.Committed(acks), n.cursor))
}

func (l *Leader) apply(out []Effect) []Effect {
	upTo := l.tail.applicable(l.committed, l.own)
	if upTo <= l.applied {
		return out
	}
	l.applied = upTo
	for _, b := range l.tail.take(upTo) {
		out = l.state.commit(b, out)
	}
	return out
}

// release handles the requests that had to wait.
func (l *Leader) release(out []Effect) []Effect {
	stalled := l.stalled
	l.stalled = nil
	for _, e := range stalled {
		out = l.Step(e, out)
	}
	return out
}

func (l *Leader) onRetire(out []Effect) []Effect {
	if l.phase != broadcasting {
		return l.over(RoleEnded{Why: "stopped"}, out)
	}
	l.phase, l.retired = retiring, l.now
	return l.onFlush(out)
}
