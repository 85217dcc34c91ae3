package session

import (
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/telemetry/disconnects"
)

// TestSlowUploads_SlowestClientIsDisconnectedFirst: a request may take any time as long as it arrives at the speed that the slow pool requires.
// Of slower ones, the one that is most overdue is disconnected first.
func TestSlowUploads_SlowestClientIsDisconnectedFirst(t *testing.T) {
	now, cut := time.Now(), ""
	s := newArrivals()
	enter := func(name string) *upload {
		return s.track(&s.slow, &upload{size: 1 << 20, disconnect: func() { cut += name }}, now)
	}
	slow, trickle := enter("slow "), enter("trickle ")
	enter("silent ")
	for second := 1; second <= 50; second++ { // the slow client averages 20 KB/s, and pauses for 2 of every 10 seconds
		now = now.Add(time.Second)
		if second%10 < 8 {
			s.progress(slow, second*20_000, now)
		}
		s.progress(trickle, second, now)
		now = now.Add(time.Millisecond)
		if second < 3 {
			s.reclaimMemory(&s.slow, now)
			if cut != "" {
				t.Fatalf("%sdisconnected after %d seconds, want no disconnection before 3", cut, second)
			}
		}
	}
	for range 3 {
		s.reclaimMemory(&s.slow, now)
	}
	if cut != "silent trickle " {
		t.Errorf("disconnected uploads = %q, want silent, then trickle", cut)
	}
	s.untrack(slow)
	s.reclaimMemory(&s.slow, now.Add(time.Hour))
	if cut != "silent trickle " {
		t.Errorf("disconnected uploads = %q, want the completed upload to be kept", cut)
	}
}

// TestSlowUploads_YieldTheirMemoryToFastUploads: when the memory pool for fast uploads is full, slow uploads move to
// the pool for slow ones. Their clients are disconnected only if they have stalled.
func TestSlowUploads_YieldTheirMemoryToFastUploads(t *testing.T) {
	now, cut := time.Now(), ""
	all := testShared(1, 1, 4000) // a quarter of the 4000 bytes is for fast uploads
	s, w := all.uploads, testWindow(1, all)
	if s.poolFor(time.Millisecond) != &s.fast || s.poolFor(rateSampleBytes*time.Second/20_000) != &s.slow {
		t.Error("poolFor: want the quick pool for a sample that took 1 ms, and the slow pool at 20 KB/s")
	}
	enter := func(name string, p *uploadPool, size int) *upload {
		grant, ok := w.TryAcquire(p.lane, size)
		if !ok {
			t.Fatalf("the pool has no capacity for upload %s", name)
		}
		return s.track(p, &upload{conn: w.Conn, grant: grant, size: size, disconnect: func() { cut += name }}, now)
	}
	first := enter("first ", &s.fast, 2000)
	now = now.Add(stallTimeout + time.Second)
	s.progress(first, 1, now)
	now = now.Add(time.Second)
	s.reclaimMemory(&s.fast, now)
	if cut != "" || first.pool != &s.slow || all.LaneUsage(s.fast.lane) != 0 || all.LaneUsage(s.slow.lane) != 2000 {
		t.Fatalf("%q is cut off; %d and %d bytes are held, want 0 and 2000", cut, all.LaneUsage(s.fast.lane), all.LaneUsage(s.slow.lane))
	}
	enter("last ", &s.slow, 2000) // now the slow pool is full
	second := enter("second ", &s.fast, 2000)
	now = now.Add(stallTimeout - time.Second)
	s.progress(first, 1_000_000, now)
	s.progress(second, 1, now)
	now = now.Add(2 * time.Second)
	s.reclaimMemory(&s.fast, now)
	if cut != "last " {
		t.Errorf("disconnected uploads = %q, want only the last, to make room in the slow pool", cut)
	}
	now = now.Add(stallTimeout)
	s.progress(first, 2_000_000, now)
	s.reclaimMemory(&s.fast, now)
	if cut != "last second " {
		t.Errorf("disconnected uploads = %q, want the last and the stalled second one", cut)
	}
}

// TestReader_DisconnectsAStalledLargeFrame: a client whose large frame has stalled is disconnected when another frame
// needs the memory.
func TestReader_DisconnectsAStalledLargeFrame(t *testing.T) {
	all := testShared(1000, 1<<20, 40_000)
	frame := setDataFrame(100_000)
	first, firstTold, _ := listen(t, all)
	write(t, first, append(hello(), frame[:70_000]...))
	wait.Receive(t, firstTold)
	wait.Until(t, "the frame has reserved its memory", func() bool {
		all.uploads.mu.Lock()
		defer all.uploads.mu.Unlock()
		return len(all.uploads.fast.uploads) > 0
	})
	testWindow(1, all).Acquire(all.uploads.slow.lane, 40_000, nil)
	all.uploads.mu.Lock()
	for a := range all.uploads.fast.uploads {
		a.deadline, a.lastReceived = a.deadline.Add(-3*stallTimeout), a.lastReceived.Add(-3*stallTimeout)
	}
	all.uploads.mu.Unlock()

	second, secondTold, _ := listen(t, all)
	write(t, second, append(hello(), frame...))
	wait.Receive(t, secondTold)
	if m := frames(t, secondTold); m.LargeBytes != len(frame) {
		t.Errorf("LargeBytes = %d, want %d", m.LargeBytes, len(frame))
	}
	for {
		if b, ok := wait.Receive(t, firstTold).(*ReadFailed); ok {
			var cut *disconnects.Error
			if !errors.As(b.Err, &cut) || cut.Reason != reasonUploadTooSlow {
				t.Errorf("read error = %v, want the disconnect reason reasonUploadTooSlow", b.Err)
			}
			break
		}
	}
	wait.Until(t, "the frame's memory is released", func() bool { return all.LaneUsage(all.uploads.fast.lane) == 0 })
}
