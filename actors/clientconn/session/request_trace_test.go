package session

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// startTrace returns a function that stops the trace, and returns its lines.
func startTrace(t *testing.T, s *Session, f requesttrace.Filter) func() []string {
	id, err := s.o.Metrics.Traces.Start(f)
	require.NoError(t, err)
	return func() (lines []string) {
		batch, _ := s.o.Metrics.Traces.Stop(id)
		for _, l := range batch.Lines {
			if all := fmt.Sprintf("%+v", l); strings.Contains(all, "SECRET") || l.Session != "0x7" || l.Client == "" || l.Time.IsZero() {
				t.Errorf("got %s; want a time, the session, the client, and no secret", all)
			}
			lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(l.Users, l.Op, l.Path, l.Result, l.MissingPermission)), " "))
		}
		return lines
	}
}

func framesOf(requests ...wire.Request) *Frames {
	m := &Frames{ReceivedAt: time.Now()}
	for _, q := range requests {
		m.Frames = append(m.Frames, connection.Frame{Op: q.Op(), Request: q})
	}
	return m
}

func TestTrace_ShowsWhatItsFilterSelects(t *testing.T) {
	const (
		early    = "[] getData /a ok"
		auth     = "[digest:bob] auth ok"
		fired    = "[digest:bob] watchFired /a ok"
		denied   = "[digest:bob] getData /b NoAuth READ"
		withheld = "[digest:bob] watchFired /b NoAuth READ"
		lost     = "[digest:bob] setData /a ConnectionLoss"
		end      = "[digest:bob] disconnect ConnectionLoss"
	)
	for filter, want := range map[requesttrace.Filter][]string{
		{}:                      {early, auth, fired, denied, withheld, lost, end},
		{Client: "bob"}:         {auth, fired, denied, withheld, lost, end},
		{OnlyErrors: true}:      {denied, withheld, lost, end},
		{Subtree: "/a"}:         {early, fired, lost},
		{Subtree: "/b"}:         {denied, withheld},
		{Session: 8}:            nil,
		{SlowerThan: time.Hour}: nil,
	} {
		var s *Session
		_, asked, tell := resumedWithLimits(t, testShared(100, 1<<20, 1<<25), func(started *Session) {
			s = started
			s.o.Auth = &Authenticator{}
		})
		tell(framesOf(&wire.GetData{Path: "/a"}))
		must[*responder.Requests](t, asked)
		stop := startTrace(t, s, filter)
		tell(&responder.Deliver{Replies: []wire.Reply{{Body: &wire.DataReply{Data: []byte("SECRET")}}}})
		tell(framesOf(&wire.Auth{Scheme: "digest", Auth: []byte("bob:SECRET")}, &wire.Ping{}))
		tell(framesOf(&wire.GetData{Path: "/b"}, &wire.SetData{Path: "/a", Data: []byte("SECRET")}))
		tell(&responder.Deliver{
			Replies: []wire.Reply{{}, {}, {Xid: wire.XidWatchEvent, Body: &wire.WatchEvent{Path: "/a"}},
				{Err: wire.NoAuth}},
			TraceNotes: &responder.TraceNotes{Failures: []responder.Failure{{From: 3, To: 4}}, Withheld: []responder.WithheldEvent{{Path: "/b"}}}})
		tell(&Close{Reason: disconnects.NewError(badRequest, "error", "SECRET")})
		for hasEnded := false; !hasEnded; {
			_, hasEnded = must[any](t, asked).(*Ended)
		}
		if got := stop(); !slices.Equal(got, want) {
			t.Errorf("%+v shows\n\t%q, want\n\t%q", filter, got, want)
		}
	}
}

func TestTrace_BeginsWhileALargeRequestIsOutstanding(t *testing.T) {
	s := attached(t, nil)
	large := framesOf(&wire.SetData{Path: "/a"})
	large.LargeBytes = 1 << 20
	s.count(large)
	startTrace(t, s, requesttrace.Filter{Session: 8})
	s.selectingTraces()
	stop := startTrace(t, s, requesttrace.Filter{})
	s.count(large)
	s.count(framesOf(&wire.Delete{Path: "/b"}, &wire.Delete{Path: "/dropped"}))
	s.dropOutstanding(1)
	s.noteHeard(time.Now())
	s.closeReason = io.EOF
	s.reportEnd()
	s.reportEnd()
	want := []string{"[] setData ConnectionLoss", "[] setData /a ConnectionLoss", "[] delete /b ConnectionLoss", "[] disconnect ok"}
	if got := stop(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTrace_ShowsTheOutcomeOfAConnectWithoutThePassword(t *testing.T) {
	for response, want := range map[*wire.ConnectResponse]string{
		{Session: 7, Password: []byte("SECRET")}: "[] connect ok",
		{}:                                       "[] connect SessionExpired",
		{Protocol: wire.ProtocolRefused}:         "[] connect ConnectionLoss",
	} {
		s := New(attached(t, nil).o)
		stop := startTrace(t, s, requesttrace.Filter{})
		s.lifecycle = lifecycle{requested: 7, heardAt: time.Now()}
		s.reportConnect(response)
		if response.Session == 0 {
			s.reportEnd()
		}
		if got := stop(); !slices.Equal(got, []string{want}) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFailures_AreCountedByOperationAndCode(t *testing.T) {
	s := attached(t, nil)
	s.count(framesOf(&wire.GetData{}, &wire.GetData{}, &wire.GetData{}, &wire.Delete{}))
	replies := []wire.Reply{{Xid: wire.XidWatchEvent, Body: &wire.WatchEvent{}}}
	for _, code := range []wire.ErrorCode{wire.OK, wire.NoNode, wire.NoAuth, wire.NoAuth} {
		replies = append(replies, wire.Reply{Err: code})
	}
	s.countFailures(replies)
	var got []string
	s.o.Metrics.Failures.Each(func(op, code string, n int64) { got = append(got, fmt.Sprintf("%s %s %d", op, code, n)) })
	if want := []string{"delete NoAuth 1", "getData NoNode 1", "getData NoAuth 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTrace_CountsWhatExceedsItsBudget(t *testing.T) {
	const requests = 3000
	s := attached(t, nil)
	id, err := s.o.Metrics.Traces.Start(requesttrace.Filter{})
	require.NoError(t, err)
	s.count(framesOf(slices.Repeat([]wire.Request{&wire.GetData{}}, requests)...))
	s.traceDelivery(s.selectingTraces()[0], &responder.Deliver{Replies: make([]wire.Reply, requests+1)}, time.Now()) // the last has no request
	if b, _ := s.o.Metrics.Traces.Stop(id); b.Total != requests || len(b.Lines) >= requests || s.selectingTraces() != nil {
		t.Errorf("got %d lines of %d; want a part of %d, and no trace afterwards", len(b.Lines), b.Total, requests)
	}
}

func TestTrace_TellsANewSessionFromAResumedOne(t *testing.T) {
	for session, want := range map[wire.SessionID]string{0: "new session, timeout 4s", 7: "resumed session, timeout 4s"} {
		withFixture(t, func(f *fixture) {
			id, err := f.Metrics.Traces.Start(requesttrace.Filter{})
			require.NoError(f.T, err)
			f.connectWith(wire.ConnectRequest{Session: session, Timeout: 4000})
			batch, _ := f.Metrics.Traces.Stop(id)
			expectEqual(f.T, "the detail", batch.Lines[0].Detail, want)
		})
	}
}

func TestFailures_AreCountedInADeliveryWithEventsAndSuccesses(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.send(getDataFrame(1), getDataFrame(2))
		m := deliverReplies(1, 2)
		m.Replies[0].Err = wire.NoAuth
		f.tell(&responder.Deliver{Replies: append(deliverEvent().Replies, m.Replies...)})
		f.expectReplies("-1 Ok, 1 NoAuth, 2 Ok")
		got := ""
		f.Metrics.Failures.Each(func(op, code string, n int64) { got += fmt.Sprintln(op, code, n) })
		expectEqual(f.T, "failures", got, "getData NoAuth 1\n")
	})
}
