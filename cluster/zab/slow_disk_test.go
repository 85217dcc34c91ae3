package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// servingThree returns the leader of voters 1 to 3 and observer 4.
func servingThree(t *testing.T) *leaderFixture {
	p := history(5, 5)
	p.Config.Observers = []wire.ServerID{4}
	r := lead(t, 3, p)
	r.l.o.SyncTimeout = time.Minute
	for id := range wire.ServerID(3) {
		m := info(id+2, p)
		r.joins(m, p)
	}
	return r.step(Flush{})
}

// withoutMemory makes writes wait whenever the leader's log lacks a record.
func (r *leaderFixture) withoutMemory() *leaderFixture {
	r.l.o.CacheBytes = 0
	r.l.o.WindowBytes = 1
	return r
}

func TestLeader_LetsOnlyOverdueLearnersApplyAheadOfTheirLogs(t *testing.T) {
	z := wire.MakeZxid(2, 1)
	r := servingThree(t).step(submit(1)).step(Flush{}).step(Logged{z}).acks(z, 2).step(Flush{})
	timer := firstEffect[FlushWithin](r.out)
	if _, sent := told[*peermsg.QuorumCommit](r.out, 3); sent || timer == nil || *timer != (FlushWithin{slowAckThreshold, SlowAckTimer}) {
		t.Fatalf("effects = %v, want a timer and no QuorumCommit yet", r.out)
	}
	r.step(Flush{Now: slowAckThreshold})
	for id, want := range map[wire.ServerID]bool{2: false, 3: true, 4: true} {
		if m, sent := told[*peermsg.QuorumCommit](r.out, id); sent != want || sent && m.Zxid != z {
			t.Errorf("QuorumCommit to server %d = %v, want one: %v", id, m, want)
		}
	}
	r.step(submit(1)).step(Flush{Now: slowAckThreshold}).step(Logged{z + 1}).step(Flush{Now: slowAckThreshold})
	if m, sent := told[*peermsg.QuorumCommit](r.out, 3); sent {
		t.Errorf("got %+v for a record that only the leader has", m)
	}
	if _, sent := told[*peermsg.QuorumCommit](r.acks(z+1, 2).step(Flush{Now: slowAckThreshold}).out, 3); !sent {
		t.Errorf("effects = %v, want a QuorumCommit at once for a learner that is still overdue", r.out)
	}
}

func TestLeader_BoundsHowFarALearnersLogLags(t *testing.T) {
	r := servingThree(t)
	r.l.o.WindowBytes = 1000
	var ahead wire.Zxid
	for range 100 {
		r.step(submit(1)).step(Flush{}).step(Logged{r.l.pipeline.proposed}).acks(r.l.pipeline.proposed, 2).step(Flush{Now: r.l.now + slowAckThreshold})
		if m, sent := told[*peermsg.QuorumCommit](r.out, 3); sent {
			ahead = m.Zxid
		}
	}
	if got, most := int(ahead.Counter()), 1000/recordOverhead; got == 0 || got > most {
		t.Errorf("a learner that acknowledges nothing may apply %d records, want 1 to %d", got, most)
	}
}

func TestFollower_AppliesAheadOfItsLogButDoesNotAck(t *testing.T) {
	f, step := newTestFollower(history(5, 5), true)
	z := wire.MakeZxid(1, 7)
	step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: records(z-1, 3).Entries}))
	out := step(fromLeader(&peermsg.QuorumCommit{JoinAttemptID: 9, Zxid: z}))
	if f.AppliedZxid() != z || firstEffect[Send](out) != nil {
		t.Fatalf("applied %v with effects %v, want %v and no message", f.AppliedZxid(), out, z)
	}
	out = step(Logged{z - 1})
	if ack, _ := told[*peermsg.Ack](out, 1); ack == nil || ack.Zxid != z-1 || firstEffect[Commit](out) != nil {
		t.Errorf("effects = %v, want only an Ack of %v", out, z-1)
	}
}

func TestQueue_ReconfigIsAppliedOnlyOnceLocallyDurable(t *testing.T) {
	old, next := wire.MakeZxid(1, 6), wire.MakeZxid(2, 1)
	q := batchQueue{records(old, 2), records(next, 3)}
	q[1].Records[0].Op = wire.OpChangeServers
	for _, c := range []struct{ committed, durable, want wire.Zxid }{
		{old, old - 1, old}, {next + 2, old - 1, old + 1}, {next + 1, next, next + 1}, {old, next, old},
	} {
		if got := q.applicableZxid(c.committed, c.durable); got != c.want {
			t.Errorf("applicableZxid(%v, %v) = %v, want %v", c.committed, c.durable, got, c.want)
		}
	}
}

// TestLeader_TransfersLeadershipOnlyIfItsDiskStaysSlower runs a lone writer for 30 s. Each disk syncs all waiting
// records at once, and writes wait for the leader's.
func TestLeader_TransfersLeadershipOnlyIfItsDiskStaysSlower(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		latency  [3]time.Duration // disk write latency of servers 1 to 3
		until    time.Duration    // when the leader's disk recovers
		transfer bool
	}{
		"the leader's disk":           {[3]time.Duration{4000 * ms, 20 * ms, 10 * ms}, time.Hour, true},
		"moderately":                  {[3]time.Duration{300 * ms, 20 * ms, 10 * ms}, time.Hour, true},
		"too little to matter":        {[3]time.Duration{100 * ms, 10 * ms, 10 * ms}, time.Hour, false},
		"for three seconds":           {[3]time.Duration{1000 * ms, 10 * ms, 10 * ms}, 3 * time.Second, false},
		"all disks":                   {[3]time.Duration{1000 * ms, 1000 * ms, 1000 * ms}, time.Hour, false},
		"all disks, out of step":      {[3]time.Duration{1020 * ms, 1000 * ms, 990 * ms}, time.Hour, false},
		"a disk that quorums need":    {[3]time.Duration{1000 * ms, 1000 * ms, 10 * ms}, time.Hour, false},
		"only the disk of a follower": {[3]time.Duration{10 * ms, 4000 * ms, 10 * ms}, time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := servingThree(t).withoutMemory()
			var writing [3]wire.Zxid
			var done [3]time.Duration
			for now := time.Duration(0); now < 30*time.Second; now += 10 * ms {
				if now >= c.until {
					c.latency[0] = 10 * ms
				}
				for i, z := range writing {
					if z != 0 && done[i] <= now && i == 0 {
						r.step(Logged{z})
					} else if z != 0 && done[i] <= now {
						r.acks(z, wire.ServerID(i+1))
					}
				}
				if r.l.pipeline.committed == r.l.pipeline.proposed {
					r.step(submit(1))
				}
				r.step(Flush{Now: now})
				if now%(500*ms) == 0 {
					r.step(Tick{now})
				}
				if down := firstEffect[StepDown](r.out); down != nil {
					if !c.transfer || now < slowDiskTimeout || now > 2*slowDiskTimeout || down.To == 4 || firstEffect[SlowDisk](r.out) == nil {
						t.Errorf("effects after %v = %v; want a transfer to a voter: %v", now, r.out, c.transfer)
					}
					return
				}
				for i := range writing {
					if done[i] <= now && writing[i] < r.l.pipeline.lastSealed() {
						writing[i], done[i] = r.l.pipeline.lastSealed(), now+c.latency[i]
					}
				}
			}
			if c.transfer {
				t.Error("leadership has stayed, want a transfer")
			}
		})
	}
}

func TestLeader_NotifiesTheWritersServerOfACommitBeforeItsAck(t *testing.T) {
	z := wire.MakeZxid(2, 1)
	r := servingThree(t).step(submit(1)).step(Forwarded{3}).step(Flush{}).step(Logged{z}).step(Flush{})
	if m, sent := told[*peermsg.QuorumCommit](r.out, 3); sent {
		t.Fatalf("got %+v for a record that only the leader has", m)
	}
	if m, sent := told[*peermsg.QuorumCommit](r.acks(z, 2).step(Flush{}).out, 3); !sent || m.Zxid != z {
		t.Errorf("effects = %v, want a QuorumCommit of %v", r.out, z)
	}
}

func TestLeader_StepsDownWithoutWaitingForItsSlowDisksBacklog(t *testing.T) {
	r := servingThree(t)
	r.l.o.CacheBytes, r.l.o.WindowBytes = 0, 1000
	r.step(submit(100)).step(Flush{}).acks(r.l.pipeline.proposed, 2, 3)
	r.step(submit(1)).step(Flush{})
	if firstEffect[Append](r.out) != nil {
		t.Fatalf("effects = %v, want no Append while the log lags by more than the bound", r.out)
	}
	r.step(Shutdown{}).acks(r.l.pipeline.proposed, 2, 3).step(Flush{Now: 2 * drainTimeout})
	if firstEffect[RoleEnded](r.out) == nil {
		t.Errorf("effects = %v, want RoleEnded", r.out)
	}
}

// Timed from the end of the first write, the second would seem to have cost the quorum nothing.
func TestLeader_DoesNotTimeAWriteThatTheOtherDisksBeganEarlier(t *testing.T) {
	r := servingThree(t).step(PeerDisconnected{4}).step(submit(1)).step(Flush{})
	r.acks(r.l.LastProposed(), 2, 3).step(submit(1)).step(Flush{})
	r.step(Flush{3 * time.Second}).acks(r.l.LastProposed(), 2, 3).step(Logged{wire.MakeZxid(2, 1)}).withoutMemory()
	for now := 3 * time.Second; now < 12*time.Second; now += time.Second / 10 {
		wantEffect[StepDown](t, r.step(Tick{now}).out, false)
	}
}

// Once a minute, a write takes the leader's disk 300 ms. The seventeenth makes that five seconds.
func TestLeader_DoesNotCountIdleTimeAsSlow(t *testing.T) {
	r := servingThree(t).withoutMemory()
	for write := 1; write <= 17; write++ {
		begin := time.Duration(write) * time.Minute
		end := begin + 300*time.Millisecond
		r.step(Tick{begin}).step(submit(1)).step(Flush{begin}).acks(r.l.LastProposed(), 2, 3, 4).step(Flush{begin})
		r.step(Flush{end}).step(Tick{end})
		if got, want := firstEffect[StepDown](r.out) != nil, write == 17; got != want {
			t.Fatalf("after write %d: steps down = %v, want %v", write, got, want)
		}
		r.step(Logged{r.l.LastProposed()}).step(Flush{end})
	}
}
