package checks

import (
	"time"

	"troupe/bench/internal/history"
)

// ExpiryGracePeriod is how long a TTL znode or container may outlive its expiry while all servers serve.
const ExpiryGracePeriod = history.TTL + 10*time.Second

// checkExpiry looks for TTL znodes deleted before their expiry, containers deleted before they had a child, and either
// still present at the end.
func checkExpiry(e *RunRecord) (found []Violation) {
	creates := make(map[string]*history.Op)
	for i := range e.Ops {
		o := &e.Ops[i]
		switch created := creates[o.Path]; {
		case o.Kind == history.CreateTTL && o.Outcome == history.Succeeded:
			creates[o.Path] = o
		case o.Kind == history.ReadTTL && o.Outcome == history.Succeeded && o.Czxid == 0 && created != nil && o.End < created.Start+history.TTL:
			found = append(found,
				violationf("%s is missing on %s at %v, but does not expire until %v",
					o.Path, o.Server, o.End, created.Start+history.TTL).seenBy(o, created))
		case o.Kind == history.CreateInContainer && o.Outcome == history.Refused:
			found = append(found,
				violationf("the container of %s never had a child, but is missing on %s at %v", o.Path, o.Server, o.End).seenBy(o))
		}
	}
	for _, path := range e.UndeletedExpiredZnodes {
		found = append(found, violationf("%s still exists %v after all sessions have ended", path, ExpiryGracePeriod).provedBy(creates[path]))
	}
	return found
}
