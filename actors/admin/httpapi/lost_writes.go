package httpapi

import (
	"fmt"
	"net/http"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/wire/peermsg"
)

// acknowledgeTimeout is how long the server may take to store an acknowledgement.
const acknowledgeTimeout = 10 * time.Second

// lossAcknowledger is the part of actors.Server that acknowledges lost writes.
type lossAcknowledger interface {
	AcknowledgeReports(within time.Duration) ([]peermsg.LostWrites, []peermsg.KeptCopy, error)
}

// lostWrites lists the unacknowledged reports of committed writes that the ensemble has lost, and of kept copies.
func (s *commandService) lostWrites(_ *commandRequest) (*adminapi.LostWrites, error) {
	known := s.o.Info.State
	return describeLostWrites(node.Unacknowledged(known.LostWrites()), health.CopiesToWarnOf(known.KeptCopies())), nil
}

// acknowledge acknowledges the reports that lostWrites lists, and responds with them.
func (s *commandService) acknowledge(q *commandRequest) (*adminapi.LostWrites, error) {
	server, ok := s.o.Info.ServerControl().(lossAcknowledger)
	if !ok {
		return nil, refusal(http.StatusServiceUnavailable, "this server is starting: try again, or ask another server")
	}
	reports, copies, err := server.AcknowledgeReports(acknowledgeTimeout)
	for _, r := range reports {
		event.Event{Type: event.LostWritesAcknowledged, By: q.operator(), Detail: fmt.Sprintf("of server %d, up to zxid %v", r.Server, r.Zxid)}.
			Emit(s.o.Events, s.o.Log).Int64("peer", int64(r.Server)).Stringer("zxid", r.Zxid).Msg("an operator has acknowledged the loss of committed writes")
	}
	for _, c := range copies {
		event.Event{Type: event.CopyAcknowledged, By: q.operator(), Detail: fmt.Sprintf("of server %d, up to zxid %v", c.Server, c.Zxid)}.
			Emit(s.o.Events, s.o.Log).Int64("peer", int64(c.Server)).Str("directory", c.Directory).Msg("an operator has acknowledged a copy of replaced data")
	}
	if err != nil {
		return nil, err
	}
	return describeLostWrites(reports, copies), nil
}

func describeLostWrites(reports []peermsg.LostWrites, copies []peermsg.KeptCopy) *adminapi.LostWrites {
	var kept []adminapi.KeptCopy
	for _, c := range copies {
		kept = append(kept, adminapi.KeptCopy{Server: c.Server, Directory: c.Directory, Cause: string(c.Cause), Zxid: c.Zxid.String()})
	}
	all := []adminapi.LossReport{}
	for _, r := range reports {
		all = append(all, adminapi.LossReport{Server: r.Server, Zxid: r.Zxid.String(), FoundAt: time.UnixMilli(r.FoundAt).UTC()})
	}
	return &adminapi.LostWrites{Reports: all, Copies: kept}
}
