package httpapi

import (
	"cmp"
	"net/http"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/requesttrace"
)

// A trace is polled rather than streamed. So each read is authorized anew, any member can relay it, and the reader can go on
// through another member without losing a line.

// startTrace starts a trace of this server's requests.
func (s *commandService) startTrace(q *commandRequest) (*adminapi.Trace, error) {
	filter, err := requesttrace.ParseFilter(q.URL.Query())
	if err != nil {
		return nil, refusal(http.StatusBadRequest, "the URL parameter "+err.Error())
	}
	id, err := s.o.Info.Metrics.Traces.Start(filter)
	if err != nil {
		return nil, refusal(http.StatusConflict, err.Error())
	}
	return &adminapi.Trace{ID: id}, nil
}

// traceLines returns a trace's lines since the last call. With stop=true, it also ends the trace.
func (s *commandService) traceLines(q *commandRequest) (*adminapi.TraceLines, error) {
	params, read := q.URL.Query(), s.o.Info.Metrics.Traces.Read
	switch cmp.Or(params.Get("stop"), "false") {
	case "true":
		read = s.o.Info.Metrics.Traces.Stop
	case "false":
	default:
		return nil, refusal(http.StatusBadRequest, "the URL parameter stop must be true or false")
	}
	batch, found := read(params.Get("id"))
	if batch.Lines == nil {
		batch.Lines = []requesttrace.Line{}
	}
	for i := range batch.Lines {
		l := &batch.Lines[i]
		l.Server = s.ownID()
		l.Time = l.Time.UTC()
	}
	return &adminapi.TraceLines{Batch: batch, Unknown: !found}, nil
}
