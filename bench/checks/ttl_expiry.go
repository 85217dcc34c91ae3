package checks

import (
	"fmt"
	"time"

	"troupe/bench/clients/history"
)

// ExpiryGracePeriod is how long a TTL znode or container may outlive its expiry while all servers serve.
const ExpiryGracePeriod = history.TTL + 10*time.Second

// checkExpiry looks for TTL znodes deleted before their expiry, containers deleted before they had a child, and either
// still present at the end.
func checkExpiry(e *RunRecord) (found []Violation) {
	until := make(map[string]time.Duration)
	for i := range e.Ops {
		o := &e.Ops[i]
		switch {
		case o.Kind == history.CreateTTL && o.Outcome == history.Succeeded:
			until[o.Path] = o.Start + history.TTL
		case o.Kind == history.ReadTTL && o.Outcome == history.Succeeded && o.Czxid == 0 && o.End < until[o.Path]:
			found = append(found,
				Violation{Description: fmt.Sprintf("%s is missing on %s at %v, but does not expire until %v", o.Path, o.Server, o.End, until[o.Path])})
		case o.Kind == history.CreateInContainer && o.Outcome == history.Refused:
			found = append(found,
				Violation{Description: fmt.Sprintf("the container of %s never had a child, but is missing on %s at %v", o.Path, o.Server, o.End)})
		}
	}
	for _, path := range e.UndeletedExpiredZnodes {
		found = append(found, Violation{Description: fmt.Sprintf("%s still exists %v after all sessions have ended", path, ExpiryGracePeriod)})
	}
	return found
}
