//go:build integration

package application

import (
	"slices"
	"testing"
	"time"

	"troupe/wire"
)

func TestTimeline_KeepsLongSpansAmongManyShortOnes(t *testing.T) {
	var now time.Duration
	r := NewTimelineRecorder(func() time.Duration { return now })
	r.OnSession(7, Opened)
	r.OnExchange(Exchange{Session: 7, Request: &wire.Create{Path: "/leader", Mode: wire.ModeEphemeral}})
	for _, change := range []SessionChange{Disconnected, Resumed, Resumed, Disconnected, Disconnected, Expired} {
		now++
		r.OnSession(7, change)
		if now == 4 {
			r.OnPartition(7)
		}
	}
	for range 3 * maxSpans {
		r.OnSession(8, Opened)
		r.OnSession(8, Closed)
	}
	got := r.Finish()
	if s := got.Sessions[0]; !s.HasExpired || !slices.Equal(s.Disconnected, []Span{{1, 2}, {4, 6}}) {
		t.Errorf("the first session is %+v, want two disconnections and an expiry", s)
	}
	if want := []ZnodeSpan{{Span: Span{0, 6}, Path: "/leader", Owner: 1}}; !slices.Equal(got.Znodes, want) {
		t.Errorf("the znodes are %+v, want %+v", got.Znodes, want)
	}
	if len(got.Sessions) > maxSpans || len(got.Sessions)+got.Omitted != 3*maxSpans+1 {
		t.Errorf("%d sessions are kept, and %d omitted", len(got.Sessions), got.Omitted)
	}
}
