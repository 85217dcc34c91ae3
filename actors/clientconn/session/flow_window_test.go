package session

import (
	"bytes"
	"net/netip"
	"slices"
	"testing"
	"time"

	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/cluster/fair"
	"troupe/cluster/sessions"
	"troupe/wire"
)

func TestFlow_ClientAtItsLimitWaitsUntilItHasReadItsReplies(t *testing.T) {
	for _, c := range []struct {
		request    wire.Request
		replyBytes int
	}{
		{request: &wire.MultiRead{Ops: slices.Repeat([]wire.Request{&wire.GetData{Path: "/a"}}, 10)}},
		{request: &wire.GetData{Path: "/a"}, replyBytes: 10 * bytesPerCredit},
	} {
		withFixture(t, func(f *fixture) {
			f.connect()
			f.send(requestFrame(1, c.request))
			for range 3 { // credits neither leak nor multiply
				f.expectMessages("tree Requests")
				f.tell(deliverData(1, c.replyBytes))
				f.send(requestFrame(1, c.request))
				touches := f.touches.Load()
				f.pass(time.Second)
				f.expectMessages("")
				expectEqual(f.T, "touches for a client that does not read", f.touches.Load()-touches, 0)
				f.expectReplies("1 Ok")
			}
		})
	}
}

func TestFlow_RequestsHoldTheirLaneUntilTheLastReply(t *testing.T) {
	read := &wire.GetData{Path: "/a"}
	for _, c := range []struct {
		first        wire.Request
		linearizable bool
		lane         admission.Lane
	}{
		{first: read, lane: admission.LaneCPU},
		{first: &wire.Ping{}, lane: admission.LaneCPU}, // only a ping on its own is exempt
		{first: read, linearizable: true, lane: admission.LaneWrites},
		{first: &wire.Delete{Path: "/a"}, lane: admission.LaneWrites},
		{first: &wire.AddWatch{Path: "/a"}, lane: admission.LaneWrites},
	} {
		withFixture(t, func(f *fixture) {
			f.LinearizableReads = c.linearizable
			f.connect()
			f.send(requestFrame(1, c.first), requestFrame(2, read))
			f.tell(deliverReplies(1), deliverEvent())
			expectEqual(f.T, "capacity", f.SharedLimits.LaneUsage(c.lane), 2)
			f.tell(deliverReplies(2))
			expectEqual(f.T, "capacity at the end", f.SharedLimits.LaneUsage(c.lane), 0)
		})
	}
}

// fillLane lets another connection take all capacity of a lane, until that connection is closed.
func (f *fixture) fillLane(lane admission.Lane) *admission.Conn {
	other := f.SharedLimits.OpenConn(netip.AddrPort{}, []wire.ID{{Scheme: "ip", ID: f.RemoteIP}})
	for hasRoom := true; hasRoom; {
		_, hasRoom = other.TryAcquire(lane, 1)
	}
	return other
}

func TestFlow_FullServerStillTakesPingsAndOneOverdueWrite(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		other := f.fillLane(admission.LaneWrites)
		f.send(pingFrame)
		f.expectMessages("tree Requests")
		expectEqual(f.T, "a ping's capacity", f.SharedLimits.LaneUsage(admission.LaneCPU), 0)
		f.tell(deliverReplies(wire.XidPing))
		f.send(setDataFrame(1), setDataFrame(1))
		f.pass(700 * time.Millisecond)
		f.expectMessages("")
		f.pass(3 * time.Second)
		expectEqual(f.T, "overdue writes", len(f.expectMessages("role Submit")[0].(*sessions.Submit).Requests), 1)
		expectEqual(f.T, "the session is kept alive", f.touches.Load() > 2, true)
		other.Close()
		f.settle()
		f.expectMessages("role Submit")
	})
}

func TestFlow_RateLimitedClientGetsOneRequestPerFifthOfItsTimeout(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.SharedLimits.SetPolicy(fair.Policy{Limits: fair.Rules{fair.DefaultRuleKey: 1000}})
		f.connect()
		testWindow(1, f.SharedLimits).ChargeBytesAndRelease(1 << 30)
		f.send(bytes.Repeat(getDataFrame(1), 8))
		for range 5 {
			f.pass(700 * time.Millisecond)
			f.expectMessages("")
			f.pass(100 * time.Millisecond)
			expectEqual(f.T, "requests", len(f.expectMessages("tree Requests")[0].(*responder.Requests).Items), 1)
		}
	})
}

func TestFlow_FanOutWaitsForItsTurnAndKeepsItsOrder(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.contend()
		other := f.fillLane(admission.LaneCPU)
		f.tell(&responder.Deliver{Replies: deliverEvent().Replies, FanOut: true}, deliverData(1, 400_000))
		f.expectReplies("")
		other.Close()
		f.expectReplies("-1 Ok, 1 Ok")
		expectEqual(f.T, "capacity at the end", f.SharedLimits.LaneUsage(admission.LaneCPU), 0)
	})
}

func TestFlow_LargeRequestLeavesNoMemoryReserved(t *testing.T) {
	request := setDataFrame(100_000)
	for _, isCompleted := range []bool{false, true} {
		withFixture(t, func(f *fixture) {
			f.MaxFrameBytes = len(request) - lengthPrefixSize
			f.connect()
			f.send(request[:100])
			f.pass(time.Second)
			f.send(request[100:50_000])
			expectEqual(f.T, "touches during the upload", f.touches.Load(), 1)
			expectEqual(f.T, "reserved bytes", f.SharedLimits.LaneUsage(admission.LaneSlowUploads), len(request))
			if isCompleted {
				f.send(request[50_000:])
				f.expectMessages("role DryRun")
				f.tell(deliverReplies(1))
			} else {
				f.hangUp()
			}
			for _, lane := range []admission.Lane{admission.LaneSlowUploads, admission.LaneLargeRequests} {
				expectEqual(f.T, "reserved bytes at the end", f.SharedLimits.LaneUsage(lane), 0)
			}
		})
	}
}

func TestFlow_OnlyARequestWithoutAnEarlierWriteMayOvertakeWrites(t *testing.T) {
	for kind, request := range map[string][]byte{"Sync": requestFrame(2, &wire.Sync{Path: "/"}), "DryRun": setDataFrame(100_000)} {
		for _, isWriteAnswered := range []bool{false, true} {
			withFixture(t, func(f *fixture) {
				f.connect()
				f.send(setDataFrame(1))
				if isWriteAnswered {
					f.tell(deliverReplies(1))
				}
				f.send(request)
				expectEqual(f.T, kind+" may overtake", responder.CanOvertakeWrites(f.expectMessages("role Submit, role " + kind)[1]), isWriteAnswered)
			})
		}
	}
}

func TestFlow_WritesKeepTheirCapacityUntilTheyAreResubmittedAndAnswered(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.send(setDataFrame(1))
		f.expectMessages("role Submit")
		f.tell(&LeaderLost{}, &LeaderFound{Tree: f.Tree, Role: f.Role})
		f.tell(&responder.CaughtUp{Round: f.expectMessages("role CatchUp")[0].(*responder.CatchUp).Round})
		f.expectMessages("role Submit")
		expectEqual(f.T, "capacity", f.SharedLimits.LaneUsage(admission.LaneWrites), 1)
		f.tell(&responder.Deliver{Replies: deliverReplies(1).Replies, AnsweredWrites: 1})
		f.expectReplies("1 Ok")
		expectEqual(f.T, "capacity at the end", f.SharedLimits.LaneUsage(admission.LaneWrites), 0)
	})
}

func TestFlow_EarlyPingRepliesArePacedAndShowNoNewZxid(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connectWith(wire.ConnectRequest{Timeout: 4000, LastZxidSeen: 3})
		expectPing := func(zxid wire.Zxid) {
			f.pass(700 * time.Millisecond)
			f.expectReplies("")
			f.pass(100 * time.Millisecond)
			output, _ := f.read()
			header := wire.NewDecoder(readFrame(f.T, bytes.NewReader(output))).ReplyHeader()
			expectEqual(f.T, "the reply", header, wire.ReplyHeader{Xid: wire.XidPing, Zxid: zxid})
		}
		f.send(getDataFrame(1), getDataFrame(2), setDataFrame(1), pingFrame, pingFrame)
		expectPing(3)
		f.pass(300 * time.Millisecond)
		f.tell(&responder.Deliver{Replies: []wire.Reply{{Xid: 1, Zxid: 5}}}, deliverReplies(2))
		f.expectReplies("1 Ok, 2 Ok")
		expectPing(5)
		f.tell(deliverReplies(1, wire.XidPing, wire.XidPing))
		f.expectReplies("1 Ok")
	})
}

func TestFlow_PingIsNotAnsweredInsideAnotherReply(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.send(getDataFrame(1), pingFrame)
		f.tell(deliverData(1, 400_000))
		f.pass(2 * time.Second)
		f.tell(deliverReplies(wire.XidPing))
		f.expectReplies("1 Ok, -2 Ok")
		f.pass(2 * time.Second)
		f.expectReplies("")
	})
}

func TestFlow_TracedRequestsGiveBackAllTheirCredits(t *testing.T) {
	const traceContext = "\x01c2e2c2b0-0a7f-4f2e-9d8e-0123456789ab\n7\nstate\n1\n"
	withFixture(t, func(f *fixture) {
		f.connectWith(wire.ConnectRequest{Timeout: 4000, Protocol: wire.ProtocolTraced, Dialect: wire.Dialect{Traced: true}})
		for range f.MaxOutstanding + 1 {
			f.send(requestFrame(1, &wire.Multi{}), []byte(traceContext))
			f.expectMessages("role Submit")
			f.tell(deliverBody(1, &wire.MultiReply{}))
			f.expectReplies("1 Ok")
			expectEqual(f.T, "capacity", f.SharedLimits.LaneUsage(admission.LaneWrites), 0)
		}
	})
}

func TestFlow_PingThatIsAnsweredInTimeGetsNoSecondReply(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.send(getDataFrame(1), pingFrame)
		f.tell(deliverReplies(1, wire.XidPing))
		f.expectReplies("1 Ok, -2 Ok")
		f.pass(2 * time.Second)
		f.expectReplies("")
	})
}

// Otherwise a frozen client would keep its locks for as long as its watches fire.
func TestFlow_EventsDoNotKeepAClientAliveThatDoesNotRead(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.connect()
		f.send(setDataFrame(1))
		for range 4 { // the timeout is 4 s
			f.pass(time.Second)
			f.tell(deliverEvent())
		}
		expectEqual(f.T, "touches for the events that the library may have got", f.touches.Load(), 2)
		_, isClosed := f.read()
		expectEqual(f.T, "closed", isClosed, true)
	})
}
