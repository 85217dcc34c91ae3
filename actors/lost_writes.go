package actors

import (
	"errors"
	"fmt"
	"time"

	"troupe/actors/ensemble/members"
	"troupe/wire/peermsg"
)

// AcknowledgeLostWrites is AcknowledgeReports without the list of copies.
func (s *Server) AcknowledgeLostWrites(within time.Duration) ([]peermsg.LostWrites, error) {
	reports, _, err := s.AcknowledgeReports(within)
	return reports, err
}

// AcknowledgeReports durably acknowledges the reports of lost writes and of kept copies that this server knows, and returns
// those that were unacknowledged. The other members learn of it from this one.
func (s *Server) AcknowledgeReports(within time.Duration) ([]peermsg.LostWrites, []peermsg.KeptCopy, error) {
	in, pids := s.current(), s.pidsOfKind("members")
	switch {
	case !in.config.Ensemble():
		return nil, nil, nil
	case len(pids) == 0:
		return nil, nil, errors.New("this server is starting, or is not a member yet: try again, or ask another server")
	}
	answer, err := in.system.Root.RequestFuture(pids[0], &members.AcknowledgeLostWrites{}, within).Result()
	if err != nil {
		return nil, nil, fmt.Errorf("the server has not stored the acknowledgement within %v; run the command again: %w", within, err)
	}
	done := answer.(*members.LostWritesAcknowledged)
	if done.Err != nil {
		return done.Reports, done.Copies, fmt.Errorf("the loss is acknowledged, but may be reported again after a restart: %w", done.Err)
	}
	return done.Reports, done.Copies, nil
}
