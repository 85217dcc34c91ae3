package session

import (
	"bytes"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"troupe/wire"
)

// Wherever the buffer ends, the other requests stay intact, and data that look like a ping are not taken for one.
func TestForwardPing_RemovesOnlyThePing(t *testing.T) {
	before := requestFrame(1, &wire.SetData{Path: "/a", Data: pingFrame})
	after := requestFrame(2, &wire.Exists{Path: "/a"})
	input := slices.Concat(before, pingFrame, after)
	server, _ := pair(t)
	for split := range len(input) + 1 {
		forwarded := 0
		r := newReader(&Options{Conn: server, Settings: new(Settings)}, testWindow(10, testShared(100, 1<<20, 1<<25)), func(any) { forwarded++ })
		r.setBuffer(getBuffer(initialBuffer))
		r.filled = copy(r.buf, input[:split])
		r.setAhead(slices.Clone(input[split:]))
		r.forwardPing(time.Now())
		for len(r.ahead) > 0 {
			if err := r.read(); err != nil {
				t.Fatal(err)
			}
		}
		r.forwardPing(time.Now())
		left := r.window.sharedLimits.readAheadBytes.Load()
		if got := r.buf[:r.filled]; forwarded != 1 || left != 0 || !bytes.Equal(got, slices.Concat(before, after)) {
			t.Fatalf("split at %d: %d pings forwarded, %d bytes still accounted, input %q", split, forwarded, left, got)
		}
	}
}

// Credits bound the replies that wait for a client that does not read, so pings alone must not get past them.
func TestReader_PingsOfAOnceThrottledClientWaitForCredits(t *testing.T) {
	server, client := pair(t)
	window := testWindow(10, testShared(100, 1<<20, 1<<25))
	r := newReader(&Options{Conn: server, Settings: &Settings{MaxFrameBytes: testFrame}}, window, func(m any) {
		if _, is := m.(*Frames); is {
			t.Error("the actor got a ping without a credit")
		}
	})
	r.throttled = true
	window.Shut()
	write(t, client, pingFrame)
	if err := r.readRequests(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("readRequests = %v, want it to ask for a credit", err)
	}
}
