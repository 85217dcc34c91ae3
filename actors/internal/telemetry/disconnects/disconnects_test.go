package disconnects

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/wait"
)

func from(address string, port int) netip.AddrPort {
	return netip.AddrPortFrom(netip.MustParseAddr(address), uint16(port))
}

// TestLog_RateLimitsToOneLinePerAddressAndReason: the first disconnect in an interval is logged at once, and the next
// line counts the suppressed ones.
func TestLog_RateLimitsToOneLinePerAddressAndReason(t *testing.T) {
	var out logtest.Buffer
	l := New(nil, zerolog.New(&out))
	for i := range 5 {
		l.Add(from("10.0.0.1", 100+i), NewError("too long", "bytes", i))
		l.Add(from("::ffff:10.0.0.2", 100+i), NewError("too long", "bytes", i))
	}
	l.Add(from("10.0.0.1", 200), NewError("wrong password"))
	got := out.Entries(t)
	if len(got) != 3 || got[0]["client"] != "10.0.0.1:100" || got[0]["bytes"] != 0.0 || got[0]["message"] != "too long" ||
		got[1]["client"] != "10.0.0.2:100" || got[2]["message"] != "wrong password" {
		t.Fatalf("lines = %v, want one per address and reason", got)
	}
	one := key{netip.MustParseAddr("10.0.0.1"), "too long"}
	l.expire(one)
	got = out.Entries(t)
	if last := got[len(got)-1]; len(got) != 4 || last["client"] != "10.0.0.1:104" || last["bytes"] != 4.0 || last["more_from_this_address"] != 3.0 {
		t.Fatalf("lines = %v, want a fourth that counts 3 more events", got)
	}
	l.Add(from("10.0.0.1", 300), NewError("too long"))
	l.expire(one)
	if len(out.Entries(t)) != 5 || l.tracked[one] == nil {
		t.Errorf("log after an interval with one event = %v, want one new line, and the address still tracked", out.Entries(t)[4:])
	}
	l.expire(one)
	if len(out.Entries(t)) != 5 || l.tracked[one] != nil {
		t.Error("after an interval without events, want no new line, and the address forgotten")
	}
	l.Close()
	got = out.Entries(t)
	if len(got) != 6 || got[5]["client"] != "10.0.0.2:104" {
		t.Errorf("log after Close = %v, want one line for 10.0.0.2:104", got[5:])
	}
}

// TestLog_FlushesAtEndOfInterval checks that suppressed events are logged when the interval ends, even if no further
// event arrives.
func TestLog_FlushesAtEndOfInterval(t *testing.T) {
	var out logtest.Buffer
	l := New(nil, zerolog.New(&out))
	l.interval = 20 * time.Millisecond
	for range 10 {
		l.Add(from("10.0.0.1", 1), NewError("too long"))
	}
	wait.Until(t, "all ten events are logged, and their address is forgotten", func() bool {
		told := 0
		for _, line := range out.Entries(t) {
			more, _ := line["more_from_this_address"].(float64)
			told += 1 + int(more)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		return told == 10 && len(l.tracked) == 0
	})
}

// TestLog_IsBoundedWithManyAddresses: memory and the number of lines are limited.
func TestLog_IsBoundedWithManyAddresses(t *testing.T) {
	var out logtest.Buffer
	l := New(nil, zerolog.New(&out))
	const many = 20_000
	for i := range many {
		l.Add(from(fmt.Sprintf("2001:db8::%x:%x", i>>8, i&0xff), 1), NewError(Reason([]string{"too long", "malformed"}[i%2])))
	}
	if n := len(l.tracked); n > maxTracked+2 {
		t.Errorf("%d entries are kept, want at most %d", n, maxTracked+2)
	}
	if n := len(out.Entries(t)); n > maxTracked+2 {
		t.Errorf("%d lines were logged, want at most %d", n, maxTracked+2)
	}
	l.Close()
	told := 0
	for _, line := range out.Entries(t) {
		more, _ := line["more_from_any_address"].(float64)
		told += 1 + int(more)
	}
	if told != many {
		t.Errorf("the log accounts for %d events, want %d", told, many)
	}
}

func TestLog_WritesEachKeyOnce(t *testing.T) {
	var out logtest.Buffer
	l := New(nil, zerolog.New(&out))
	defer l.Close()
	l.Add(from("10.0.0.1", 1), NewError("evicted", "session", "0x1", "code", "client_memory_evicted", "session", "0x1"))
	if got := out.Entries(t)[0]; got["code"] != "client_memory_evicted" || got["session"] != "0x1" {
		t.Errorf("line = %v, want the code and the session", got)
	}
}
