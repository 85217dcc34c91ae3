//go:build integration

package clients

import (
	"testing"
	"time"

	"troupe/wire"
)

func TestRequestLog_LongestOutageSpansUnacknowledgedRequests(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	a := RequestLog{{EndedAt: at(1), Answered: true}, {EndedAt: at(3), Answered: true}, {EndedAt: at(5)},
		{EndedAt: at(6), Answered: true, Code: wire.NoNode}, {EndedAt: at(8), Answered: true}, {}}
	for window, want := range map[[2]int64]time.Duration{{0, 4}: 2, {0, 9}: 5, {4, 9}: 4, {4, 7}: 3, {0, 20}: 12} {
		if got := a.LongestOutage(at(window[0]), at(window[1])); got != want*time.Second {
			t.Errorf("between seconds %v: %v, want %d s", window, got, want)
		}
	}
}
