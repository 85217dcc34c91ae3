package backlog

import (
	"testing"
	"time"
)

const interval = 125 * time.Millisecond

// link is a link whose true state the test knows. Its rates are in bytes per second.
type link struct {
	Estimator
	now           time.Duration
	queue         []int // the bytes of each frame that have yet to arrive
	arrivedFrames uint64
	confirmations []uint64 // on their way back
	receivedBytes uint64

	sendRate, receiveRate int
	returnTime            time.Duration // how long a confirmation takes
}

func (l *link) send(bytes int) {
	for ; bytes > 0; bytes -= MaxFrameBytes {
		l.OnSent(min(bytes, MaxFrameBytes))
		l.queue = append(l.queue, min(bytes, MaxFrameBytes))
	}
}

// run sends bytesPerTick and a heartbeat at each interval, and returns the last estimate.
func (l *link) run(d time.Duration, bytesPerTick int) (e Estimate) {
	const ticksPerSecond = int(time.Second / interval)
	for end := l.now + d; l.now < end; l.now += interval {
		l.send(bytesPerTick)
		l.send(20)
		e = l.Tick(l.now, interval, l.receivedBytes)
		for room := l.sendRate / ticksPerSecond; room > 0 && len(l.queue) > 0; {
			n := min(room, l.queue[0])
			room -= n
			if l.queue[0] -= n; l.queue[0] == 0 {
				l.queue = l.queue[1:]
				l.arrivedFrames++
			}
		}
		l.receivedBytes += uint64(l.receiveRate / ticksPerSecond)
		l.confirmations = append(l.confirmations, l.arrivedFrames)
		for ; len(l.confirmations) > int(l.returnTime/interval); l.confirmations = l.confirmations[1:] {
			l.OnConfirmed(l.confirmations[0])
		}
	}
	return e
}

func TestEstimator_MeasuresABurstWhateverCameBefore(t *testing.T) {
	for name, before := range map[string]struct {
		returnTime   time.Duration
		bytesPerTick int
	}{
		"nothing":                     {},
		"a fast link under load":      {bytesPerTick: 10 << 20},
		"a trickle to a distant peer": {returnTime: 3 * interval, bytesPerTick: 10_000},
	} {
		for _, rate := range []int{30_000, 300_000, 1_000_000} {
			l := link{sendRate: 1 << 30, returnTime: before.returnTime}
			l.run(time.Minute, before.bytesPerTick)
			l.sendRate = rate
			l.send(4 << 20)
			if e := l.run(3500*time.Millisecond, 0); e.Delay < 3*time.Second || e.SendRate < rate || e.SendRate > rate+MaxFrameBytes {
				t.Errorf("after %s: %+v, want a delay of over 3 s, and %d bytes/s or up to a frame more", name, e, rate)
			}
		}
	}
}

func TestEstimator_SeesABacklogOfThePeer(t *testing.T) {
	l := link{sendRate: 1 << 30, receiveRate: 64_000, returnTime: time.Minute}
	if e := l.run(3500*time.Millisecond, 0); e.Delay < 3*time.Second || e.IsQuiet || e.ReceiveRate != l.receiveRate {
		t.Errorf("got %+v, want a delay of over 3 s, and %d bytes/s received", e, l.receiveRate)
	}
	l.returnTime = 0
	if e := l.run(time.Second, 0); e.Delay != 0 {
		t.Errorf("got %+v after the backlog, want no delay", e)
	}
}

func TestEstimator_TakesDistanceForNoBacklogAndStaysSmall(t *testing.T) {
	l := link{sendRate: 1 << 30, receiveRate: 4000, returnTime: time.Second}
	if e := l.run(time.Hour, 500); e.Delay != 0 || len(l.samples)+len(l.unconfirmed) > 100 {
		t.Errorf("got %+v with %d samples and %d frames, want no delay and a few of each", e, len(l.samples), len(l.unconfirmed))
	}
}

func TestEstimator_MeasuresALinkThatKeepsUp(t *testing.T) {
	l := link{sendRate: 1 << 30, receiveRate: 800_000}
	if e := l.run(interval, 100_000); e != (Estimate{}) {
		t.Errorf("got %+v from one sample, want no estimate", e)
	}
	if e := l.run(time.Minute, 100_000); e.Delay != 0 || e.ReceiveRate != 800_000 || e.SendRate < 800_000 || e.SendRate > 900_000 {
		t.Errorf("got %+v, want no delay, and about 800 kB/s each way", e)
	}
}

func TestEstimator_DelayLastsUntilTheHeartbeatIsConfirmed(t *testing.T) {
	// A faulty peer may confirm more frames than were sent.
	for confirmed, want := range map[uint64]time.Duration{0: time.Second - interval, 1: 0, 99: 0} {
		var e Estimator
		e.OnSent(20)
		e.Tick(0, interval, 0)
		e.OnSent(20)
		e.OnConfirmed(confirmed)
		if got := e.Tick(time.Second, interval, 1<<20).Delay; got != want {
			t.Errorf("%d frames are confirmed: delay = %v, want %v", confirmed, got, want)
		}
	}
}

func TestEstimator_SeesALinkThatIsTooSlowForItsHeartbeats(t *testing.T) {
	l := link{sendRate: 64} // of the 160 bytes/s that the heartbeats need
	if e := l.run(4*time.Second, 0); e.Delay != 0 {
		t.Errorf("got %+v while the delay could be distance, want no delay", e)
	}
	l.run(time.Second, 0) // the first late confirmations could be the end of an outage
	for range 10 {
		if e := l.run(2*time.Second, 0); e.Delay < 3*time.Second || !e.IsQuiet {
			t.Fatalf("got %+v after %v, want a quiet link with a delay of over 3 s", e, l.now)
		}
	}
	l.sendRate = 1 << 30
	if e := l.run(time.Second, 0); e.Delay != 0 {
		t.Errorf("got %+v after the link has recovered, want no delay", e)
	}
}

// With a long peerTimeout, the link to a paused server stays up for seconds.
func TestEstimator_TakesAPauseOfAnIdlePeerForNoBacklog(t *testing.T) {
	l := link{sendRate: 1 << 30, returnTime: 2 * interval}
	for _, rate := range []int{1 << 30, 0, 1 << 30} {
		l.sendRate = rate
		for range 10 * time.Second / interval {
			if e := l.run(interval, 0); e.Delay != 0 {
				t.Fatalf("got %+v after %v, want no delay", e, l.now)
			}
		}
	}
}

// A long peerTimeout is meant to ride out an outage. After it, the peer's old heartbeats may arrive first, and confirm the
// last frames from before the outage, while TCP has yet to retransmit this end's frames. A peer that resumes after a
// pause does the same if it sends before it reads.
func TestEstimator_TakesTheEndOfAnOutageForNoBacklog(t *testing.T) {
	const interval = time.Second
	// The frames that the peer has confirmed at each heartbeat, during an outage that follows the second heartbeat.
	for name, confirmed := range map[string][]uint64{
		"one direction recovers first":      {0, 1, 1, 1, 1, 1, 1, 2, 2, 2, 10},
		"TCP retransmits one segment first": {0, 1, 1, 1, 1, 1, 1, 2, 3, 3, 10},
	} {
		var e Estimator
		var sent uint64
		for outage := range 5 {
			before := sent
			for _, frames := range confirmed {
				e.OnSent(20)
				sent++
				e.OnConfirmed(before + frames)
				if got := e.Tick(time.Duration(sent)*interval, interval, 0); got.Delay != 0 {
					t.Errorf("%s, outage %d: got %+v at heartbeat %d, want no delay", name, outage, got, sent-before)
				}
			}
		}
	}
}

// A peer that hangs must not count as alive because its link was slow before.
func TestEstimator_LeavesASlowLinkToItsTimeoutOnceItDeliversNothing(t *testing.T) {
	l := link{sendRate: 64}
	l.run(10*time.Second, 0)
	l.sendRate = 0
	if e := l.run(2*time.Second, 0); e.Delay == 0 {
		t.Errorf("got %+v between two frames, want a delay", e)
	}
	if e := l.run(time.Second, 0); e.Delay != 0 {
		t.Errorf("got %+v after 3 s without a confirmation, want no delay", e)
	}
}

func TestEstimator_AnOutageIsNoBacklogAfterARestart(t *testing.T) {
	l := link{sendRate: 1 << 30}
	l.run(time.Minute, 10_000)
	l.sendRate = 0
	if e := l.run(5*time.Second, 10_000); e.Delay < 4*time.Second {
		t.Fatalf("during the outage: %+v, want a delay", e)
	}
	l.Restart()
	l.sendRate = 1 << 30
	if e := l.run(interval, 10_000); e.Delay > interval {
		t.Errorf("after the outage: %+v, want no delay", e)
	}
}
