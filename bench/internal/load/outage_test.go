//go:build integration

package load

import (
	"io"
	"os"
	"syscall"
	"testing"
	"time"

	"troupe/wire/probe"
)

func TestOutageDetector_TellsAFailoverFromAnOutage(t *testing.T) {
	states := map[rune]availability{'.': available, 'l': leaderless, 'u': unreachable}
	for eachSecond, want := range map[string]bool{
		"........":     false,
		".lllll.lllll": false,
		".u.u.ulu.":    false,
		".uu.":         true,
		".llllll.":     true,
		".lululu.":     true,
	} {
		var d outageDetector
		got := false
		for i, state := range eachSecond {
			got = got || d.observe(time.Unix(int64(i), 0), states[state]) != nil
		}
		if got != want {
			t.Errorf("%s: outage = %t, want %t", eachSecond, got, want)
		}
	}
}

func TestAvailabilityOf(t *testing.T) {
	for name, c := range map[string]struct {
		answer        string
		err           error
		loadHasErrors bool
		want          availability
	}{
		"serving":                 {"Mode: follower\n", nil, true, available},
		"srvr is disabled":        {"srvr is not executed because it is not in the whitelist.\n", nil, true, available},
		"at maxClientCnxns":       {"", syscall.ECONNRESET, false, available},
		"proxy without a backend": {"", io.EOF, true, leaderless},
		"looking":                 {probe.NotServingText, nil, false, leaderless},
		"read-only":               {"Zxid: 0x1\nMode: read-only\nNode count: 5\n", nil, true, leaderless},
		"killed":                  {"", syscall.ECONNREFUSED, true, unreachable},
		"hung":                    {"", os.ErrDeadlineExceeded, false, unreachable},
	} {
		if got := availabilityOf(c.answer, c.err, c.loadHasErrors); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
