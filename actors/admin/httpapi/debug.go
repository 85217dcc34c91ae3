package httpapi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/admin/access"
	"troupe/actors/admin/adminapi"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/actors/telemetry/logs"
)

const (
	debugPath = "/debug"
	// maxProfile is the longest CPU profile or execution trace.
	maxProfile = 2 * time.Minute
	// maxTraceBytes bounds the memory for an execution trace, which ends early when it is reached.
	maxTraceBytes = 64 << 20
)

const debugIndex = `/debug/pprof/profile?seconds=30   CPU profile
/debug/pprof/trace?seconds=1      execution trace
/debug/pprof/heap                 also allocs, goroutine, threadcreate; ?debug=1 gives text
/debug/log                        the most recent lines of the log
/debug/config                     the zoo.cfg at the start, without secrets
`

// debugService serves profiles, the recent log and the configuration.
type debugService struct {
	*backend
	auth      *authService
	profileMu sync.Mutex // held while a profile is written
}

// serveDebug answers the routes below /debug. They work while the server does not serve clients, too, but then only for
// super users. net/http/pprof is not used: it would show the command line, and set no bounds.
func (s *debugService) serveDebug(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		w.Header().Set("Allow", http.MethodGet)
		http.Error(w, "want GET", http.StatusMethodNotAllowed)
		return
	}
	s.httpServer.RunProtectedFromEviction(r, func() {
		isAnonymous := r.Header.Get("Authorization") == ""
		if isAnonymous { // 'go tool pprof' sends no credentials, so the caller's address decides
			r.Header.Set("Authorization", "ip")
		}
		q := &commandRequest{Request: r, out: w, requiredRight: access.RightDiagnose}
		if status, why := s.auth.authorize(q); why != "" {
			if isAnonymous && status == http.StatusForbidden {
				status = http.StatusUnauthorized
				s.auth.sendNegotiateChallenge(w)
			}
			replyJSON(w, status, orderedObject{{"error", why}})
			return
		}
		body, status, err := s.diagnose(r)
		if err != nil {
			replyJSON(w, status, orderedObject{{"error", err.Error()}})
			return
		}
		w.Header().Set("Content-Type", "text/plain;charset=utf-8")
		if strings.HasPrefix(r.URL.Path, debugPath+"/pprof/") && r.URL.Query().Get("debug") == "" && string(body) != debugIndex {
			w.Header().Set("Content-Type", "application/octet-stream")
		}
		s.httpServer.RunEvictable(r, func() { overload.WriteResponse(w, http.StatusOK, body) })
	})
}

// diagnose returns the response body for a /debug route, or an error with its HTTP status.
func (s *debugService) diagnose(r *http.Request) (body []byte, status int, err error) {
	switch name := strings.Trim(strings.TrimPrefix(r.URL.Path, debugPath), "/"); {
	case name == "" || name == "pprof":
		return []byte(debugIndex), 0, nil
	case name == "config":
		return []byte(s.o.RedactedConfig), 0, nil
	case name == "log" && s.o.LogControl != nil:
		return s.o.LogControl.RecentLines(), 0, nil
	case name == "pprof/profile":
		return recordProfile(r, 30, pprof.StartCPUProfile, pprof.StopCPUProfile)
	case name == "pprof/trace":
		return recordProfile(r, 1, trace.Start, trace.Stop)
	case strings.HasPrefix(name, "pprof/") && pprof.Lookup(name[len("pprof/"):]) != nil:
		debug, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("debug"), "0"))
		if err != nil {
			return nil, http.StatusBadRequest, errors.New("the URL parameter debug must be 0, 1 or 2")
		}
		s.profileMu.Lock() // one profile at a time, since each allocates a copy of what it reports
		defer s.profileMu.Unlock()
		var b bytes.Buffer
		err = pprof.Lookup(name[len("pprof/"):]).WriteTo(&b, debug)
		return b.Bytes(), http.StatusInternalServerError, err
	}
	return nil, http.StatusNotFound, errors.New("no such debug endpoint: " + debugPath + " lists the available ones")
}

// recordProfile runs a CPU profile or an execution trace. Go allows one of each at a time.
func recordProfile(r *http.Request, seconds int, start func(io.Writer) error, stop func()) (body []byte, status int, err error) {
	seconds, err = strconv.Atoi(cmp.Or(r.URL.Query().Get("seconds"), strconv.Itoa(seconds)))
	if most := int(maxProfile.Seconds()); err != nil || seconds < 1 || seconds > most {
		return nil, http.StatusBadRequest, fmt.Errorf("the URL parameter seconds must be from 1 to %d", most)
	}
	out := &cappedBuffer{full: make(chan struct{})}
	if err := start(out); err != nil {
		return nil, http.StatusConflict, err
	}
	select {
	case <-time.After(time.Duration(seconds) * time.Second):
	case <-out.full:
	case <-r.Context().Done():
	}
	stop() // stop returns after the profiler's last write
	return out.data, 0, nil
}

// cappedBuffer collects a profile or trace. It closes its channel when the data exceeds maxTraceBytes, so that the recording
// stops.
type cappedBuffer struct {
	data []byte
	full chan struct{}
}

// Write implements io.Writer.
func (f *cappedBuffer) Write(p []byte) (int, error) {
	if len(f.data) <= maxTraceBytes && len(f.data)+len(p) > maxTraceBytes {
		close(f.full)
	}
	f.data = append(f.data, p...)
	return len(p), nil
}

func (s *commandService) logLevel(_ *commandRequest) (*adminapi.LogLevel, error) {
	level, until := s.o.Log.GetLevel(), time.Time{}
	if s.o.LogControl != nil {
		level, until = s.o.LogControl.Level()
	}
	reply := &adminapi.LogLevel{Level: level.String()}
	if !until.IsZero() {
		reply.Until = until.UTC().Format(time.RFC3339)
	}
	return reply, nil
}

// setLogLevel sets the log level from the URL parameter "level". The change lasts for the duration in the parameter
// "for" or, without that parameter, until the next restart.
func (s *commandService) setLogLevel(q *commandRequest) (*adminapi.LogLevel, error) {
	level, err := logs.ParseLevel(q.URL.Query().Get("level"))
	duration, wrong := time.ParseDuration(cmp.Or(q.URL.Query().Get("for"), "0"))
	switch {
	case err != nil:
		return nil, refusal(http.StatusBadRequest, err.Error())
	case wrong != nil || duration < 0:
		return nil, refusal(http.StatusBadRequest, "the URL parameter \"for\" must be a duration, such as 10m")
	case s.o.LogControl == nil:
		return nil, refusal(http.StatusConflict, "this server is embedded in an application, which controls the log level")
	default:
		s.o.LogControl.SetLevel(level, duration)
		s.o.Log.Log().Str(zerolog.LevelFieldName, "info").Str("code", "log_level_changed").Stringer("to", level).
			Dur("for_ms", duration).Str("by", callerIP(q.Request)).Strs("users", callerNames(q.caller)).
			Msg("log level changed at an operator's request") // logged regardless of the current level
		return s.logLevel(q)
	}
}
