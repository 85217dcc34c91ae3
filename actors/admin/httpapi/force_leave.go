package httpapi

import (
	"net/http"
	"strconv"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// forceLeave removes the unreachable member with the given id from a self-managed ensemble. The HTTP client repeats
// the command until the response field "done" is true.
func (s *commandService) forceLeave(q *commandRequest) (*adminapi.MembershipChange, error) {
	id, err := strconv.ParseInt(q.URL.Query().Get("id"), 10, 64)
	if err != nil || id <= 0 {
		return nil, refusal(http.StatusBadRequest, "the parameter id must be a server id")
	}
	why, err := s.o.ForceLeave(wire.ServerID(id), membershipTimeout)
	if err != nil {
		return nil, refusal(http.StatusConflict, err.Error())
	}
	q.outcome = s.membershipOutcome(why, false)
	if why == "" {
		event.Event{Type: event.MemberForcedToLeave, By: q.operator(), Server: wire.ServerID(id)}.Emit(s.o.Events, s.o.Log).Int64("member", id).
			Msg("an unreachable member was removed from the ensemble")
	}
	return &adminapi.MembershipChange{Done: why == "", PendingReason: why}, nil
}
