package admission

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSharedReply_MemoryIsChargedOnlyToTheOldestConnection(t *testing.T) {
	const size = 1000
	c := newMemoryFixture(30).Controller
	a, b, last := open(c, "10.0.0.1"), open(c, "10.0.0.2"), open(c, "10.0.0.3")
	check := func(when string, want [3]int64) {
		t.Helper()
		if got := [3]int64{a.held[Replies].Bytes, b.held[Replies].Bytes, last.held[Replies].Bytes}; got != want {
			t.Errorf("%s: the connections are charged %v bytes, want %v", when, got, want)
		}
	}
	for _, n := range []*Conn{a, a, b, b, last} {
		n.HoldSharedReply("list", size)
	}
	a.ReportUsage(ResourceAmount{}, ResourceAmount{}, ResourceAmount{2, 1}, Restored{})
	check("all hold the list", [3]int64{size + 1, 0, 0})
	a.ReleaseSharedReply("list")
	check("the first has read one of two replies", [3]int64{size + 1, 0, 0})
	a.ReleaseSharedReply("list")
	check("the first has read both", [3]int64{1, size, 0})
	b.Close()
	check("the second is closed", [3]int64{1, 0, size})
	last.ReleaseSharedReply("list")
	check("all have read the list", [3]int64{1, 0, 0})
	if len(c.guard.sharedReplies) != 0 {
		t.Errorf("%d shared replies are left, want none", len(c.guard.sharedReplies))
	}
}

func TestSharedReply_OnlyDistinctUnreadChildListsCauseEviction(t *testing.T) {
	for _, distinct := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c, evicted := newMemoryFixture(30).Controller, false
			for i := range 40 {
				n, key := open(c, "10.0.0.1"), 0
				n.SetHooks(Hooks{Evict: func(error, bool) { evicted = true }})
				time.Sleep(checkInterval)
				if distinct {
					key = i
				}
				n.HoldSharedReply(key, 5e6)
			}
			if evicted != distinct {
				t.Errorf("40 unread lists of 5 %% of the memory, distinct = %t: evicted = %t, want %t", distinct, evicted, distinct)
			}
		})
	}
}

func TestSharedReply_AllowsOneLargeGetChildrenWhenZnodesFillMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, evicted := newMemoryFixture(90).Controller, false
		n := open(c, "10.0.0.1")
		n.SetHooks(Hooks{Evict: func(error, bool) { evicted = true }})
		time.Sleep(checkInterval)
		n.HoldSharedReply("first", 12e6)
		if evicted {
			t.Fatal("evicted for one list, want the client to be able to read it")
		}
		time.Sleep(checkInterval)
		n.HoldSharedReply("second", 12e6)
		if !evicted {
			t.Error("not evicted for a second unread list, want an eviction")
		}
	})
}
