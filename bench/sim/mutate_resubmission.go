package sim

import (
	"slices"

	"troupe/actors/clientconn/session/connection"
	"troupe/cluster/sessions"
)

// alterResubmission lets a planted bug alter what a connection sends once it has caught up with a new leader.
func (m PlantedBug) alterResubmission(effects []connection.Effect) []connection.Effect {
	i := slices.IndexFunc(effects, func(f connection.Effect) bool {
		_, is := f.(*sessions.Submit)
		return is
	})
	if i >= 0 && m == IgnoreUnansweredWrites {
		return slices.Delete(effects, i, i+1)
	}
	return effects
}
