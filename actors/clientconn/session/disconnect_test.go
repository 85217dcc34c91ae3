package session

import (
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/security/sasl"
	"troupe/actors/telemetry/expiries"
	"troupe/wire"
)

func TestDisconnect_BadFrameEndsTheConnectionAfterTheRequestsBeforeIt(t *testing.T) {
	oversized := func(q wire.Request) []byte { return append([]byte{0, 0x10, 0, 1}, requestFrame(2, q)[4:]...) }
	for log, input := range map[string][]byte{
		`"session":"0x7","length":-1`:       {0xff, 0xff, 0xff, 0xff},
		`"no request header","bytes":0`:     frame(nil),
		`"no request header","bytes":7`:     frame(make([]byte, 7)),
		`"jute.maxbuffer":1048576,"message`: {0, 0x10, 0, 1},
		`"operation":"setData","path":"/a"`: oversized(&wire.SetData{Path: "/a", Data: []byte("SECRET")}),
		`"operation":"auth","message`:       oversized(&wire.Auth{Scheme: "SECRET", Auth: []byte("SECRET")}),
		`/a/a..."`:                          oversized(&wire.SetData{Path: strings.Repeat("/a", 101)}),
	} {
		withFixture(t, func(f *fixture) {
			f.connect()
			f.send(getDataFrame(1), input)
			f.expectMessages("tree Requests, " + ended)
			f.expectReplies("closed")
			f.expectLog(log)
		})
	}
}

func TestDisconnect_FailedAuthenticationIsDelayedAndDropsLaterRequests(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.Auth.NewSASLServer = func() sasl.Server { return sasl.NewDigestServer(nil) }
		f.connect()
		f.send(requestFrame(1, &wire.Sasl{Token: []byte{}}))
		f.expectMessages("tree Requests")
		f.tell(deliverReplies(1))
		f.expectReplies("1 Ok")
		f.send(requestFrame(2, &wire.Sasl{Token: []byte("SECRET")}), getDataFrame(3))
		f.send(setDataFrame(1))
		f.pass(time.Second - 1)
		f.expectMessages("")
		f.pass(1)
		items := f.expectMessages("tree Requests")[0].(*responder.Requests).Items
		expectEqual(f.T, "requests for the tree", len(items), 1)
		expectEqual(f.T, "the result", items[0].Precomputed.Err, wire.AuthFailed)
		f.send(setDataFrame(1))
		f.tell(deliverReplies(2))
		expectEqual(f.T, "outstanding requests", f.Stats.Outstanding.Load(), 0)
		expectEqual(f.T, "capacity", f.SharedLimits.LaneUsage(admission.LaneWrites), 0)
		expectEqual(f.T, "the latency in the metrics", f.Stats.Latency.Stats().Max, 0)
		f.tell(&responder.Ended{})
		f.expectReplies("2 Ok, closed")
		f.expectMessages(ended)
		f.expectLog("authentication failed")
	})
}

func TestDisconnect_WritesKeepTheirCapacityUntilTheLeaderIsDone(t *testing.T) {
	for _, done := range []any{&tree.Drained{}, &LeaderLost{}, &Close{}} {
		withFixture(t, func(f *fixture) {
			f.connect()
			f.send(setDataFrame(1))
			f.hangUp()
			f.tell(deliverEvent())
			f.expectMessages("tree Detach, role Submit, role Drain")
			expectEqual(f.T, "capacity", f.SharedLimits.LaneUsage(admission.LaneWrites), 1)
			f.tell(done)
			f.expectMessages("gateway Ended")
			expectEqual(f.T, "capacity at the end", f.SharedLimits.LaneUsage(admission.LaneWrites), 0)
		})
	}
}

func TestDisconnect_RequestsOfAClientThatHasHungUpAreCarriedOut(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.send(getDataFrame(1), requestFrame(2, &wire.Sync{Path: "/"}), setDataFrame(1))
		f.hangUp()
		f.tell(deliverReplies(1))
		f.expectMessages("tree Requests, role Sync")
		f.tell(&responder.Deliver{Replies: deliverReplies(2).Replies, AnsweredSyncs: 1})
		f.expectMessages("tree Detach, role Submit, role Drain")
	})
}

func TestDisconnect_HalfClosedClientGetsItsLastReplies(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.contend()
		f.send(getDataFrame(1), requestFrame(2, &wire.CloseSession{}))
		f.expectMessages("tree Requests, role Submit")
		f.tell(deliverData(1, 400_000), &ReadFailed{io.EOF}, deliverReplies(2), &responder.Ended{Cause: responder.EndSessionClosed})
		f.expectReplies("1 Ok, 2 Ok, closed")
		f.expectMessages(ended)
	})
}

func TestDisconnect_ClientThatDoesNotReadHasItsTimeoutAndAtLeast30Seconds(t *testing.T) {
	for timeout, limit := range map[int32]time.Duration{4000: 30 * time.Second, 60_000: time.Minute} {
		withFixture(t, func(f *fixture) {
			f.connectWith(wire.ConnectRequest{Timeout: timeout})
			f.tell(deliverEvent())
			f.pass(limit - 1)
			f.expectMessages("")
			f.pass(1)
			f.expectMessages(ended)
			f.expectLog("does not read its replies")
		})
	}
}

func TestDisconnect_EvictionEndsTheSessionOnlyIfAsked(t *testing.T) {
	for endSession, want := range map[bool]string{false: ended, true: "tree Detach, role Submit, gateway Ended"} {
		withFixture(t, func(f *fixture) {
			f.connect()
			f.tell(&evicted{reason: errors.New("leak"), endSession: endSession})
			f.expectMessages(want)
			f.expectReplies("closed")
		})
	}
}

func TestDisconnect_IsRecordedToExplainALaterExpiry(t *testing.T) {
	tell := func(m ...any) func(*fixture) { return func(f *fixture) { f.tell(m...) } }
	expired := &responder.Ended{Cause: responder.EndSessionExpired}
	for name, c := range map[string]struct {
		silence    time.Duration
		end        func(*fixture)
		state      expiries.State
		reason     string
		lostLeader bool
	}{
		"hang-up":          {end: (*fixture).hangUp, state: expiries.Closed, reason: "client's side"},
		"network error":    {end: tell(&ReadFailed{syscall.ETIMEDOUT}), state: expiries.Broken, reason: "timed out"},
		"other read error": {end: tell(deliverEvent(), &ReadFailed{errors.New("text")}), state: expiries.Broken, reason: "cannot be read"},
		"operator":         {end: tell(expired), state: expiries.Open},
		"timeout":          {silence: 4 * time.Second, end: tell(expired), state: expiries.Silent},
		"end of the lease": {silence: 4 * time.Second, end: tell(deliverEvent()), state: expiries.Silent, reason: "silent"},
		"late ping": {silence: 4 * time.Second, end: func(f *fixture) { f.send(pingFrame); f.hangUp() },
			state: expiries.Dropped, reason: "read too late"},
		"timely ping": {silence: 3 * time.Second, end: func(f *fixture) { f.send(pingFrame); f.hangUp() }, state: expiries.Closed},
		"no leader": {end: func(f *fixture) { f.tell(&LeaderLost{}); f.pass(f.MaxLeaderWait) },
			state: expiries.Dropped, reason: "no leader was elected", lostLeader: true},
		"ping without a leader": {end: func(f *fixture) { f.tell(&LeaderLost{}); f.send(pingFrame); f.hangUp() }, state: expiries.Closed, lostLeader: true},
	} {
		withFixture(t, func(f *fixture) {
			f.Leases = true
			f.connect()
			f.pass(c.silence)
			c.end(f)
			reports := f.Metrics.Expiries.Reports()
			expectEqual(f.T, name+": reports", len(reports), 1)
			if got := reports[0].Connection; got.State != c.state || !strings.Contains(got.Reason, c.reason) || got.LostLeader != c.lostLeader {
				f.Errorf("%s: got %+v, want %+v", name, got, c)
			}
		})
	}
}

func TestDisconnect_OversizedRequestCannotHideBehindAnother(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.MaxFrameBytes = 100
		f.connect()
		f.send(getDataFrame(1), setDataFrame(100))
		f.expectMessages("tree Requests, " + ended)
	})
}
