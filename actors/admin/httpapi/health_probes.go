package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"

	"troupe/actors/data/memory"
	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	// livenessTimeout is how long the actors may take to respond before /livez fails.
	livenessTimeout = 3 * time.Second
	// maxApplyLag is how long a logged write may stay unapplied before /readyz fails.
	maxApplyLag = 5 * time.Second
)

// probeService serves the health checks of this server and of the ensemble.
type probeService struct{ *backend }

// healthCheck is one condition of a health check.
type healthCheck struct {
	description string
	err         error         // nil if the condition is met
	warn        health.Reason // a warning that does not fail the check; zero for none
}

// code returns the stable code of a check that fails or warns, and "" for one that passes.
func (c healthCheck) code() string {
	if c.err != nil {
		return reason.FromError(c.err).Code
	}
	return c.warn.Code
}

// serveLiveness serves /livez: whether the actors respond. A server without a leader is still live.
func (s *probeService) serveLiveness(w http.ResponseWriter, _ *http.Request) {
	c := healthCheck{description: "actors"}
	if !s.o.IsLive(livenessTimeout) {
		c.err = fmt.Errorf("a part of the server is stuck, or did not respond within %v: see /readyz", livenessTimeout)
	}
	writeHealthChecks(w, "live", c)
}

// serveReadiness serves /readyz: the server has a leader, is up to date, and can write to its disks. A read-only server
// is not ready, or Kubernetes would continue a rolling restart without a quorum.
func (s *probeService) serveReadiness(w http.ResponseWriter, _ *http.Request) {
	writeHealthChecks(w, "ready", s.readiness()...)
}

// checksMediaType is what the console accepts from /readyz. A monitor that accepts JSON must still get the text.
const checksMediaType = "application/vnd.troupe.checks+json"

// serveChecks responds with the checks of /readyz in the form that the console translates.
func (s *probeService) serveChecks(w http.ResponseWriter, _ *http.Request) {
	var checks []orderedObject
	for _, c := range s.readiness() {
		result, messages := "ok", []health.Message{}
		if c.err != nil {
			result = "failed"
			messages = append(messages, reason.FromError(c.err).Messages()...)
		} else if c.warn.Text != "" {
			result = "warning"
			messages = c.warn.Messages()
		}
		checks = append(checks, orderedObject{{"name", c.description}, {"state", result}, {"messages", messages}})
	}
	replyJSON(w, http.StatusOK, orderedObject{{"checks", checks}})
}

// readiness runs the checks of /readyz and returns their results.
func (s *probeService) readiness() []healthCheck {
	f := s.o.Info
	leader, current := healthCheck{description: "leader"}, healthCheck{description: "up to date"}
	if !f.HasQuorum() {
		leader.err = cmp.Or(f.State.Status(), reason.Starting.New())
	}
	// Without a quorum nothing is committed.
	applied := wire.Zxid(f.State.AppliedZxid.Load())
	loggedAt, isPending := f.State.UnappliedSince()
	if isPending && leader.err == nil && f.Now().Sub(loggedAt) > maxApplyLag {
		current.err = reason.ApplyLag.New(applied, f.Now().Sub(loggedAt).Round(time.Second))
	}
	dirs := f.State.DirErrors()
	checks := []healthCheck{leader, current, {description: "dataDir", err: dirs.Data}}
	if f.Config.LogDir() != f.Config.StateDir() {
		checks = append(checks, healthCheck{description: "dataLogDir", err: dirs.Log})
	}
	if fault := f.State.DiskFault(); fault == peermsg.DiskLost || fault == peermsg.DiskStalled {
		checks = append(checks, healthCheck{description: "transaction log", err: f.State.Warnings.Get(state.DiskWarningKey)})
	}
	if full := memory.UsedPercent(); full >= memory.WarnPercent { // only a warning: clients must still be able to read and delete
		checks = append(checks, healthCheck{description: "memory", warn: reason.MemoryPressure.New(full)})
	}
	if notice := f.State.Warnings.Summary(); notice.Text != "" {
		checks = append(checks, healthCheck{description: "other servers", warn: notice})
	}
	return checks
}

func writeHealthChecks(w http.ResponseWriter, what string, checks ...healthCheck) {
	status, b := http.StatusOK, strings.Builder{}
	for _, c := range checks {
		if c.err == nil && c.warn.Text != "" {
			fmt.Fprintf(&b, "[!] %s: %s\n", c.description, c.warn.Text)
		} else if c.err == nil {
			fmt.Fprintf(&b, "[+] %s: ok\n", c.description)
		} else {
			fmt.Fprintf(&b, "[-] %s: %v\n", c.description, c.err)
			status = http.StatusServiceUnavailable
		}
	}
	for _, c := range checks {
		if code := c.code(); code != "" {
			fmt.Fprintf(&b, "code: %s\n", code)
		}
	}
	if status == http.StatusOK {
		fmt.Fprintf(&b, "%s\n", what)
	} else {
		fmt.Fprintf(&b, "not %s\n", what)
	}
	w.Header().Set("Content-Type", "text/plain;charset=utf-8")
	overload.WriteResponse(w, status, []byte(b.String()))
}
