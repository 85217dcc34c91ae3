package link

import (
	"testing"

	"troupe/cluster/silence"
)

// FuzzFrames: decoding never panics, and never returns more bytes than the frame has.
func FuzzFrames(f *testing.F) {
	f.Add(encodeFrameHeader(kindMessages, 1, 2))
	f.Add(append(encodeFrameHeader(kindMessages, 1, 2), 3, 1, 2, 3, 0))
	f.Add(appendHeartbeat(encodeFrameHeader(kindHeartbeat, 1, 2), silence.Heartbeat{Received: 300, SilentMillis: 5000, WantsReply: true, IsCutOff: true}))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _, _, payload, err := decodeFrame(b)
		if err != nil {
			return
		}
		total := 0
		_ = eachMessage(payload, func(m []byte) error { total += len(m) + 1; return nil })
		if total > len(payload) {
			t.Errorf("the messages have %d bytes, want at most the payload's %d", total, len(payload))
		}
		if h, err := readHeartbeat(payload); err == nil {
			if again, err := readHeartbeat(appendHeartbeat(nil, h)); err != nil || again != h {
				t.Errorf("heartbeat %x does not survive a round trip", payload)
			}
		}
		_ = isBytesValue(b)
	})
}

func TestUvarintSize_MatchesEncoding(t *testing.T) {
	for n, want := range map[uint64]int{0: 1, 127: 1, 128: 2, 1<<14 - 1: 2, 1 << 14: 3, fragmentSize: 3} {
		if got := uvarintSize(n); got != want {
			t.Errorf("uvarintSize(%d) = %d, want %d", n, got, want)
		}
	}
}
