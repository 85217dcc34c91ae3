package httpapi

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/wire/peermsg"
)

// maxRequestBodyBytes is the maximum size of a request body.
const maxRequestBodyBytes = 4 << 10

// shedConnections closes a share of the client connections, to rebalance load after a server was down. The name and the
// fields are those of Apache ZooKeeper 3.10.
func (s *commandService) shedConnections(q *commandRequest, o *orderedObject) {
	var body struct{ Percentage *float64 }
	text, err := io.ReadAll(io.LimitReader(q.Body, maxRequestBodyBytes))
	if err == nil {
		err = json.Unmarshal(text, &body)
	}
	switch {
	case err != nil:
		q.fail(o, http.StatusBadRequest, "Invalid JSON or failed to read request body: "+err.Error())
	case body.Percentage == nil:
		q.fail(o, http.StatusBadRequest, "Missing required field: percentage")
	case *body.Percentage < 0 || *body.Percentage > 100:
		q.fail(o, http.StatusBadRequest, "Percentage must be between 0 and 100")
	default:
		percent := int(*body.Percentage)
		n := s.o.ShedConnections(percent)
		event.Event{Type: event.ConnectionsShed, By: q.operator(), Detail: fmt.Sprint(percent, " %")}.Emit(s.o.Events, s.o.Log).Int("connections", n).Int("percentage", percent).
			Msg("shedding client connections at an operator's request")
		o.put("connections_shed", n)
		o.put("percentage_requested", percent)
	}
}

// handover makes this server, the leader, transfer leadership to any other voter.
func (s *commandService) handover(q *commandRequest) (*adminapi.Handover, error) {
	f := s.o.Info
	switch {
	case !q.caller.Authenticated && f.DeniedByKeeperAllowList("ydld"): // the command does what that word does
		return nil, refusal(http.StatusForbidden, "Not authorized to hand over leadership: authenticate, or add ydld to four_letter_word_allow_list")
	case f.Mode() != state.RoleLeader:
		return nil, refusal(http.StatusConflict, "this server is not the leader, so it cannot step down")
	case f.State.SyncedFollowers.Load() == 0:
		return nil, refusal(http.StatusConflict, "the leader cannot step down: no other server is up to date")
	default:
		event.Event{Type: event.StepDownRequested, By: q.operator()}.Emit(s.o.Events, s.o.Log).
			Msg("stepping down as leader at an operator's request")
		s.o.StepDown()
		return &adminapi.Handover{}, nil
	}
}

// membershipTimeout is how long the leader may take to respond to a membership request.
const membershipTimeout = 10 * time.Second

func (s *commandService) leave(q *commandRequest) (*adminapi.MembershipChange, error) {
	return s.requestMembership(peermsg.RequestLeave, q)
}

func (s *commandService) hold(q *commandRequest) (*adminapi.MembershipChange, error) {
	return s.requestMembership(peermsg.RequestPauseAutopilot, q)
}

func (s *commandService) resume(q *commandRequest) (*adminapi.MembershipChange, error) {
	return s.requestMembership(peermsg.RequestResumeAutopilot, q)
}

// requestMembership asks the leader to remove this server (leave), or to pause or resume automatic membership changes
// (hold, resume). The HTTP client repeats the command until the response field "done" is true.
func (s *commandService) requestMembership(w peermsg.MembershipRequest, q *commandRequest) (*adminapi.MembershipChange, error) {
	why, err := s.o.RequestMembership(w, membershipTimeout)
	if err != nil {
		return nil, refusal(http.StatusConflict, err.Error())
	}
	q.outcome = s.membershipOutcome(why, w == peermsg.RequestLeave)
	if why == "" {
		event.Event{Type: event.MembershipRequested, By: q.operator(), Detail: string(w)}.Emit(s.o.Events, s.o.Log).Str("wish", string(w)).
			Msg("membership command (leave, hold or resume) completed at an operator's request")
	}
	return &adminapi.MembershipChange{Done: why == "", PendingReason: why}, nil
}

// membershipOutcome returns the outcome of a membership request that has not failed. A request that the server has stored
// can take effect when the quorum is back.
func (s *commandService) membershipOutcome(pendingReason string, isStored bool) outcome {
	switch {
	case pendingReason == "":
		return outcomeAsReplied
	case isStored || s.o.Info.HasQuorum():
		return outcomePending
	}
	return outcomeNoQuorum
}

// reload reloads the configuration file, as SIGHUP does, and responds with the keys that have changed and those that
// need a restart.
func (s *commandService) reload(q *commandRequest) (*adminapi.Reload, error) {
	if s.o.Reload == nil {
		return nil, refusal(http.StatusConflict, "cannot reload: this server has no configuration file")
	}
	changed, needRestart, err := s.o.Reload(q.operator())
	if err != nil {
		return nil, refusal(http.StatusConflict, "reload refused, and the previous configuration stays in use: "+err.Error())
	}
	reply := &adminapi.Reload{Changed: orEmpty(changed), NeedRestart: orEmpty(needRestart), OldPasswords: s.oldPasswordConnections()}
	if s.o.TakeCredentialChanges != nil {
		reply.CredentialChanges = orEmpty(s.o.TakeCredentialChanges())
	}
	return reply, nil
}
