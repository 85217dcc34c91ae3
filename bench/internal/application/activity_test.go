//go:build integration

package application

import (
	"slices"
	"testing"
	"time"

	"troupe/wire"
)

// traffic plays the requests of the sessions 1 to 3.
type traffic struct {
	*Activity
	zxid wire.Zxid
}

func newTraffic() *traffic {
	t := &traffic{Activity: NewActivity(NewJournal(time.Now()))}
	for id := range wire.SessionID(3) {
		t.OnSession(id+1, Opened)
	}
	return t
}

func (t *traffic) send(id wire.SessionID, r wire.Request, code wire.ErrorCode) {
	t.zxid++
	t.OnExchange(Exchange{Session: id, Request: r, Header: wire.ReplyHeader{Zxid: t.zxid, Err: code}})
}

func ephemeralCreate(path string) *wire.Create {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Mode: wire.ModeEphemeral}
}

func queuedCreate(path string) *wire.Create {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Mode: wire.ModeEphemeralSequential}
}

func TestActivity_TellsTheLeaderFromOlderRegistrations(t *testing.T) {
	for name, electSession2 := range map[string]func(*traffic){
		"a queue": func(c *traffic) {
			c.send(1, queuedCreate("/q/c-1"), wire.OK)
			c.send(2, queuedCreate("/q/b-2"), wire.OK)
			c.send(3, queuedCreate("/q/a-3"), wire.OK)
			c.send(1, &wire.Delete{Path: "/q/c-1"}, wire.OK)
		},
		"a refused create": func(c *traffic) {
			c.send(2, ephemeralCreate("/members/boss"), wire.OK)
			c.send(3, ephemeralCreate("/members/boss"), wire.NodeExists)
		},
		"a refused multi": func(c *traffic) {
			multi := &wire.Multi{Ops: []wire.Request{ephemeralCreate("/members/boss")}}
			c.OnExchange(Exchange{Session: 2, Request: multi, Header: wire.ReplyHeader{Zxid: 9},
				Reply: &wire.MultiReply{Results: []wire.Result{{Op: wire.OpCreate}}}})
			c.OnExchange(Exchange{Session: 3, Request: multi, Reply: &wire.MultiReply{Results: []wire.Result{{Op: wire.OpError, Err: wire.NodeExists}}}})
		},
		"a telling name": func(c *traffic) { c.send(2, ephemeralCreate("/members/Leader"), wire.OK) },
		"an only child":  func(c *traffic) { c.send(2, ephemeralCreate("/boss"), wire.OK) },
		"the oldest":     func(c *traffic) { c.OnSession(1, Expired) },
	} {
		c := newTraffic()
		for i, member := range []string{"/members/c", "/members/b", "/members/a"} {
			c.send(wire.SessionID(i+1), ephemeralCreate(member), wire.OK)
		}
		c.send(3, ephemeralCreate("/members/a"), wire.NodeExists) // its own retry
		electSession2(c)
		if got := c.Claims(); got[0].Session != 2 || !c.UsesEphemerals() {
			t.Errorf("%s: got %+v, want session 2 first", name, got)
		}
	}
}

func TestActivity_FindsTheReaderOfAnotherSessionsWrites(t *testing.T) {
	c := newTraffic()
	c.send(1, &wire.SetData{Path: "/a"}, wire.OK)
	c.send(1, &wire.Create{Kind: wire.OpCreate, Path: "/jobs/1"}, wire.OK)
	for range 5 {
		c.send(1, &wire.GetData{Path: "/a"}, wire.OK)
		c.send(2, &wire.GetData{Path: "/jobs"}, wire.OK)
		c.send(3, &wire.GetData{Path: "/a"}, wire.OK)
	}
	c.zxid = 0 // a lagging server answers
	c.send(3, &wire.GetChildren{Path: "/jobs"}, wire.OK)
	want := []Reader{{Session: 3, SharedReads: 2, surplus: 6}, {Session: 2, surplus: 5}, {Session: 1, surplus: 3}}
	if got := c.Readers(); !slices.Equal(got, want) || len(c.journal.Entries()) != 1 {
		t.Errorf("got %+v and %v, want %+v and one stale read", got, c.journal.Entries(), want)
	}
}

func TestActivity_SuspectsAnOrphanOnlyAfterABlindRetry(t *testing.T) {
	c := newTraffic()
	c.zxid = 10
	c.OnExchange(Exchange{Session: 1, Request: queuedCreate("/q/1"), Header: wire.ReplyHeader{Zxid: c.zxid}, IsLost: true})
	c.send(2, queuedCreate("/q/2"), wire.OK)
	c.send(1, queuedCreate("/other/1"), wire.OK)
	before := c.SuspectsOrphan()
	c.send(1, queuedCreate("/q/3"), wire.OK)
	if before || !c.SuspectsOrphan() {
		t.Errorf("got %t before the retry, and %t after it", before, c.SuspectsOrphan())
	}
	c.zxid = 0
	c.send(3, queuedCreate("/q/0"), wire.OK)
	if c.SuspectsOrphan() {
		t.Error("an orphan behind the leader stalls nothing yet")
	}
}

func TestMonitor_LosesTheFirstCreatesOfSomeNewSessions(t *testing.T) {
	m := NewMonitor(NewJournal(time.Now()))
	m.onConnect(Session{ID: 1}, 1, false)
	m.LoseFirstCreates(1, false)
	m.onConnect(Session{ID: 2}, 1, false)
	m.onConnect(Session{ID: 3}, 1, false)
	for _, c := range []struct {
		name    string
		session wire.SessionID
		create  *wire.Create
		isLost  bool
	}{
		{"an old session", 1, queuedCreate("/q/"), false},
		{"a persistent znode", 2, &wire.Create{Path: "/q"}, false},
		{"a registration", 2, ephemeralCreate("/members/a"), true},
		{"an election", 2, queuedCreate("/q/a-"), true},
		{"its retry", 2, queuedCreate("/q/b-"), false},
		{"a third parent", 2, queuedCreate("/r/"), true},
		{"a fourth parent", 2, queuedCreate("/s/"), false},
		{"one session too many", 3, queuedCreate("/q/"), false},
	} {
		if isLost := !m.onApplied(c.session, write{request: c.create}, nil); isLost != c.isLost {
			t.Errorf("%s: lost = %t, want %t", c.name, isLost, c.isLost)
		}
	}
	if first, second := m.TakeLostCreates(), m.TakeLostCreates(); len(first) != 3 || len(second) != 0 {
		t.Errorf("got the losses %v and then %v, want three and none", first, second)
	}
}
