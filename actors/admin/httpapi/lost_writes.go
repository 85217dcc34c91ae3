package httpapi

import (
	"fmt"
	"net/http"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/event"
	"troupe/cluster/node"
	"troupe/wire/peermsg"
)

// acknowledgeTimeout is how long the server may take to store an acknowledgement.
const acknowledgeTimeout = 10 * time.Second

// lossAcknowledger is the part of actors.Server that acknowledges lost writes.
type lossAcknowledger interface {
	AcknowledgeLostWrites(within time.Duration) ([]peermsg.LostWrites, error)
}

// lostWrites lists the unacknowledged reports of committed writes that the ensemble has lost.
func (s *commandService) lostWrites(_ *commandRequest) (*adminapi.LostWrites, error) {
	return describeLostWrites(node.Unacknowledged(s.o.Info.State.LostWrites())), nil
}

// acknowledge acknowledges the reports that lostWrites lists, and responds with them.
func (s *commandService) acknowledge(q *commandRequest) (*adminapi.LostWrites, error) {
	server, ok := s.o.Info.ServerControl().(lossAcknowledger)
	if !ok {
		return nil, refusal(http.StatusServiceUnavailable, "this server is starting: try again, or ask another server")
	}
	reports, err := server.AcknowledgeLostWrites(acknowledgeTimeout)
	for _, r := range reports {
		event.Event{Type: event.LostWritesAcknowledged, By: q.operator(), Detail: fmt.Sprintf("of server %d, up to zxid %v", r.Server, r.Zxid)}.
			Emit(s.o.Events, s.o.Log).Int64("peer", int64(r.Server)).Stringer("zxid", r.Zxid).Msg("an operator has acknowledged the loss of committed writes")
	}
	if err != nil {
		return nil, err
	}
	return describeLostWrites(reports), nil
}

func describeLostWrites(reports []peermsg.LostWrites) *adminapi.LostWrites {
	all := []adminapi.LossReport{}
	for _, r := range reports {
		all = append(all, adminapi.LossReport{Server: r.Server, Zxid: r.Zxid.String(), FoundAt: time.UnixMilli(r.FoundAt).UTC()})
	}
	return &adminapi.LostWrites{Reports: all}
}
