package daemon

import (
	"context"
	"errors"
	"syscall"

	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// ErrProbeUnanswered means that the client port has closed a probe's connection at once. A server does that at a connection limit,
// whether or not it serves clients.
var ErrProbeUnanswered = errors.New("the client port closes the connection without an answer, as it does at maxClientCnxns or maxCnxns")

func isUnanswered(answer []byte, err error) bool {
	return len(answer) == 0 && (err == nil || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE))
}

// probeAtLimit asks for the mode through the local admin socket, after a probe was not answered. Another process may have the
// client port, so the answer counts only if the server counts a refusal for a second probe.
func probeAtLimit(ctx context.Context, cfg *config.Config) (r ProbeResult, err error) {
	admin, err := new(remote.Identity).LocalAdminClient(ctx, cfg)
	if err != nil {
		return r, ErrProbeUnanswered
	}
	defer admin.Close()
	var before, after struct {
		Rejected int64 `json:"connection_rejected"`
	}
	if getJSON(ctx, admin, "mntr", &before) != nil {
		return r, ErrProbeUnanswered
	}
	if r.Mode, err = modeByClientPort(ctx, cfg); !errors.Is(err, ErrProbeUnanswered) { // a slot has become free
		return r, err
	}
	if getJSON(ctx, admin, "mntr", &after) != nil || after.Rejected == before.Rejected {
		return r, ErrProbeUnanswered
	}
	r.IsAtLimit = true
	if r.Mode, err = askSocket(ctx, cfg); err == nil && r.Mode == state.RoleNone {
		err = errNotServing
	}
	return r, err
}
