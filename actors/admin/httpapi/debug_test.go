package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

func TestDebug_EveryRouteNeedsTheRightToReadAllData(t *testing.T) {
	f := newProtectedServer(t)
	for route := range strings.FieldsSeq("/ /config /log /pprof/heap /pprof/profile /pprof/trace") {
		for header, want := range map[string]int{"": 401, "ip": 403, "sasl bob:b": 403} {
			if got := f.send("GET /debug"+route, authorization(header)).Code; got != want {
				t.Errorf("%s as %q: %d, want %d", route, header, got, want)
			}
		}
	}
	if got := newFakeServer(t).send("GET /debug/config", authorization("")).Code; got != http.StatusOK {
		t.Errorf("an anonymous caller of a server without ACLs gets %d, want 200", got)
	}
}

func TestDebug_RefusesInvalidRequests(t *testing.T) {
	for _, ownsLog := range []bool{false, true} {
		f := newFakeServer(t)
		statuses := map[string]int{
			"GET /debug/":                                     200,
			"GET /debug/pprof/":                               200,
			"GET /debug/pprof/threadcreate":                   200,
			"POST /debug/config":                              405,
			"GET /debug/x":                                    404,
			"GET /debug/log":                                  404,
			"GET /debug/pprof/cmdline":                        404,
			"GET /debug/pprof/heap?debug=x":                   400,
			"GET /debug/pprof/profile?seconds=0":              400,
			"GET /debug/pprof/trace?seconds=121":              400,
			"POST /commands/set_log_level?level=info":         409,
			"POST /commands/set_log_level?level=info&for=x":   400,
			"POST /commands/set_log_level?level=info&for=-1s": 400,
		}
		if ownsLog {
			f.controlLog()
			statuses["GET /debug/log"] = 200
			statuses["POST /commands/set_log_level?level=info"] = 200
		}
		for request, want := range statuses {
			if got := f.send(request, authorization(asSuperUser)).Code; got != want {
				t.Errorf("%s (the server owns the log: %t): %d, want %d", request, ownsLog, got, want)
			}
		}
	}
}

// The runtime's goroutine goes on writing until the trace has stopped, and a panic there would end the server.
func TestDebug_TraceSignalsItsSizeLimitOnce(t *testing.T) {
	b := &cappedBuffer{data: make([]byte, maxTraceBytes-1, maxTraceBytes+2), full: make(chan struct{})}
	for i, want := range []bool{false, true, true} {
		_, err := b.Write([]byte{0})
		require.NoError(t, err)
		isFull := false
		select {
		case <-b.full:
			isFull = true
		default:
		}
		if isFull != want {
			t.Errorf("%d bytes over the limit: full = %t, want %t", i, isFull, want)
		}
	}
}
