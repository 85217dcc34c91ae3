package session

import (
	"time"

	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// traceOf returns the trace of a batch of requests that has just been answered. For writes it includes when they were
// proposed, logged and applied on this server; only the leader knows the time of the proposal.
func (s *Session) traceOf(now time.Time, g *requestBatch, z wire.Zxid) metrics.TracedRequest {
	r := metrics.TracedRequest{Op: g.op.String(), Write: g.op.IsWrite(), Session: s.conn.Session().String(),
		Client: s.o.Stats.Client().String(), BatchSize: g.unanswered, Zxid: z, Began: g.arrivedAt, Ended: now, Parent: g.trace}
	if len(g.frames) > 0 {
		r.Path = wire.PathOf(g.frames[0].Request)
	}
	if !r.Write {
		return r
	}
	last := g.arrivedAt
	for _, stage := range []metrics.WriteStage{metrics.StageOrdered, metrics.StageLogged, metrics.StageApplied} {
		if at, ok := s.o.Metrics.WriteStages.ReachedAt(stage, z); ok && !at.Before(last) && !at.After(now) {
			r.WriteStages = append(r.WriteStages, metrics.StageTime{WriteStage: stage, At: at})
			last = at
		}
	}
	return r
}

// logSlow logs a slow request, with the time that each stage took.
func (s *Session) logSlow(now time.Time, g *requestBatch, z wire.Zxid) {
	if g.op == wire.OpAuth || g.op == wire.OpSasl {
		return // failed authentications are delayed on purpose
	}
	tell, leftOut := s.o.Metrics.SlowRequests.ShouldLog(now)
	if !tell {
		return
	}
	r := s.traceOf(now, g, z)
	e := event.SlowRequest.Emit(s.o.Events, s.o.Log).Str("session", r.Session).Str("client", r.Client).Str("op", r.Op).Dur("took_ms", now.Sub(r.Began))
	if r.Path != "" {
		e.Str("path", truncate(r.Path))
	}
	if r.BatchSize > 1 {
		e.Int("sent_together", r.BatchSize)
	}
	if r.Write {
		e.Stringer("zxid", z)
	}
	last := r.Began
	for _, p := range r.WriteStages {
		e.Dur("until_"+p.WriteStage.String()+"_ms", p.At.Sub(last))
		last = p.At
	}
	e.Dur("until_answered_ms", now.Sub(last))
	if leftOut > 0 {
		e.Int("others_since", leftOut)
	}
	e.Msg("slow request")
}
