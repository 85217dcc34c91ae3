package tree

import (
	"math"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/expiries"
	"troupe/wire/schema"
)

// recordSessionEnd is called before a closeSession record is applied, while the session still has its ephemerals.
func (t *Tree) recordSessionEnd(r *schema.Record) {
	s, exists := t.o.Tree.Session(r.Session)
	timedOut, forced := r.SessionGeneration == 0, r.SessionGeneration == math.MaxUint64
	switch {
	case !exists:
	case r.Flags&schema.FlagFromZooKeeper != 0: // its transactions do not tell an expiry from a close
	case timedOut || forced:
		end := expiries.End{Time: time.UnixMilli(r.Time), Forced: forced, TimeoutMillis: int64(s.Timeout),
			Ephemerals: t.o.Tree.EphemeralCount(r.Session)}
		for path := range t.o.Tree.EphemeralPaths(r.Session) {
			if !end.AddPath(path, t.o.Tree.RestrictingACLs(path)) {
				break
			}
		}
		t.o.Expiries.Ended(r.Session, end)
	default:
		t.o.Expiries.ClosedByClient(r.Session)
	}
}

// recordSessionMessage records the changes of sessions that have no record in the WAL.
func (t *Tree) recordSessionMessage(m any) {
	switch m := m.(type) {
	case *responder.Attach:
		t.o.Expiries.Resumed(m.Session, m.Generation)
	case *responder.SessionMoved:
		t.o.Expiries.Resumed(m.Session, m.Generation)
	case *responder.ExpireLocalSession:
		t.o.Expiries.Ended(m.Session, expiries.End{Time: time.Now(), Local: true})
	}
}
