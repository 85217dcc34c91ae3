package session

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/admission"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// The reader's goroutine has no supervisor, so a panic in it would end the server.
func TestReader_PassesOnEveryOperationWithAnyBody(t *testing.T) {
	bodies := [][]byte{nil, {0}, make([]byte, 40), bytes.Repeat([]byte{0xff}, 40), bytes.Repeat([]byte{0x7f}, 40)}
	input, sent := hello(), 0
	for op := int32(-20); op < 600; op++ {
		for _, body := range bodies {
			input = append(input, frame(append(binary.BigEndian.AppendUint32([]byte{0, 0, 0, 1}, uint32(op)), body...))...)
			sent++
		}
	}
	passed := 0
	for _, m := range play(input, func() int { return 12 }) {
		if m, ok := m.(*Frames); ok {
			passed += len(m.Frames)
		}
	}
	expectEqual(t, "requests", passed, sent)
}

func TestReader_ReadsAheadOnlyWithinItsBounds(t *testing.T) {
	for _, c := range []struct{ own, others, want int }{{want: 5}, {own: maxReadAhead}, {others: maxTotalReadAhead}} {
		server, client := pair(t)
		r := newReader(&Options{Conn: server, Settings: new(Settings)}, testWindow(10, testShared(100, 1<<20, 1<<25)), nil)
		write(t, client, make([]byte, 6))
		_, err := server.Read(make([]byte, 1)) // the segment has arrived
		require.NoError(t, err)
		r.setAhead(make([]byte, c.own))
		r.window.sharedLimits.readAheadBytes.Add(int64(c.others))
		r.readAhead()
		expectEqual(t, "bytes read ahead", len(r.ahead)-c.own, c.want)
	}
}

func TestSamplePath_PicksOnlyRequestsOfTheBatch(t *testing.T) {
	batch := framesOf(&wire.Multi{}, &wire.Multi{Ops: []wire.Request{&wire.Delete{Path: "/a"}}}).Frames
	picked := make(map[pathSample]bool)
	for range 1000 {
		picked[samplePath(batch, 4)] = true
	}
	if want := (pathSample{path: "/a", index: 1, stride: 4, bytes: frameBytes}); len(picked) != 2 || !picked[want] {
		t.Errorf("the samples are %v, want only the empty one and %v", picked, want)
	}
}

func TestReader_LiftsTheRateLimitOnlyOnceTheClientIsSilent(t *testing.T) {
	server, _ := pair(t)
	r := newReader(&Options{Conn: server, Stats: new(metrics.Connection), Settings: new(Settings)}, testWindow(10, testShared(100, 1, 4)), func(any) {})
	r.stats.Timeout.Store(3000)
	_, canTell := unreadBytes(r.raw)
	now := time.Now()
	for i, c := range []struct {
		after    time.Duration
		arrived  int
		isSilent bool
	}{
		{arrived: 1},
		{after: 2 * time.Second},
		{after: time.Second, isSilent: true},
		{arrived: 1},
		{after: time.Second, arrived: blockedBytes},
		{after: time.Hour}, // TCP may keep the client from sending
	} {
		now = now.Add(c.after)
		r.setAhead(append(r.ahead, make([]byte, c.arrived)...))
		expectEqual(t, fmt.Sprint("lifted at step ", i), r.onWait(now, true) == admission.WaiveLimit, c.isSilent && canTell)
	}
}
