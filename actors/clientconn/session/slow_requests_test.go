package session

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

func TestSlowRequest_IsLoggedWithItsStagesAndWithoutItsData(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.Metrics.SlowRequests.ThresholdNanos.Store(int64(time.Second))
		f.Metrics.SlowRequests.MaxLogsPerMinute.Store(3)
		f.connect()
		answerSlowly := func(requests ...[]byte) {
			f.send(requests...)
			f.Metrics.WriteStages.Record(metrics.StageLogged, 5, time.Now().Add(300*time.Millisecond))
			f.pass(time.Second)
			f.tell(&responder.Deliver{Replies: slices.Repeat([]wire.Reply{{Zxid: 5}}, len(requests))})
			f.read()
		}
		answerSlowly(requestFrame(1, &wire.SetData{Path: "/a", Data: []byte("SECRET")}))
		f.expectLog(`"op":"setData","took_ms":1000,"path":"/a","zxid":"0x5","until_logged_ms":300,"until_answered_ms":700,"message"`)
		answerSlowly(requestFrame(wire.XidAuth, &wire.Auth{Scheme: "digest", Auth: []byte("bob:SECRET")}))
		answerSlowly(getDataFrame(1), getDataFrame(2))
		f.expectLog(`"op":"getData","took_ms":1000,"path":"/a","sent_together":2,"until_answered_ms":1000`)
		answerSlowly(setDataFrame(100_000)) // a large request is not retained
		f.expectLog(`"op":"setData","took_ms":1000,"zxid":"0x5","until_answered_ms":1000`)
		answerSlowly(getDataFrame(1))
		f.pass(time.Minute)
		answerSlowly(getDataFrame(1))
		f.expectLog(`"others_since":1,`)
	})
}

func TestSpans_FollowTheSamplingDecisionOfEachRequest(t *testing.T) {
	withFixture(t, func(f *fixture) {
		var exported []string
		f.Metrics.TraceSampler.Start(1, func(r metrics.TracedRequest) { exported = append(exported, r.Path) })
		f.connect()
		m := framesOf(&wire.GetData{Path: "/sampled"}, &wire.GetData{Path: "/unsampled"}, &wire.Delete{Path: "/untraced"})
		m.Frames[0].Trace = &wire.TraceParent{Sampled: true}
		m.Frames[1].Trace = &wire.TraceParent{}
		f.tell(m, deliverReplies(0, 0, 0))
		expectEqual(f.T, "spans", fmt.Sprint(exported), "[/sampled /untraced]")
	})
}
