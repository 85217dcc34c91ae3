package members

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync"

	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/peermsg"
	"troupe/wire/probe"
)

// ProbeMigration completes the report of a server that follows an Apache ZooKeeper ensemble, and so has no links to the
// other members, by asking each of them. A member stays unknown if its client port is unknown, or refuses the question.
func ProbeMigration(ctx context.Context, settings func(host string) *tls.Config, r *health.Report) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	states := make([]health.State, len(r.Members))
	var all sync.WaitGroup
	for i, m := range r.Members {
		if m.State != health.Unknown || m.ClientAddress == "" {
			continue
		}
		all.Go(func() {
			answer, err := probe.FourLetterWordTLS(ctx, settings, m.ClientAddress, "srvr")
			switch netErr, _ := errors.AsType[*net.OpError](err); {
			case strings.Contains(answer, "\nMode: "):
				states[i] = health.Serving
			case err == nil && answer != "", netErr != nil && netErr.Op == "dial":
				states[i] = health.Down
			}
		})
	}
	all.Wait()
	for i, state := range states {
		if state != "" {
			r.SetMigrationState(r.Members[i].ID, state)
		}
	}
}

// FromMembership returns an Ensemble for a known membership, without opening a session. Only its ServerStates and Health
// methods may be used.
func FromMembership(list membership.Membership, o client.Options) *Ensemble {
	return &Ensemble{membership: list, options: o}
}

// Health returns the ensemble's health. If no server answers the four-letter word hlth, as in ZooKeeper, the
// report is derived from the given server states, and lacks the replication lag.
func (e *Ensemble) Health(ctx context.Context, states []ServerState) health.Report {
	addrs := append([]string{}, e.options.Servers...)
	for _, s := range states {
		if s.Err == nil {
			addrs = append(addrs, clientAddresses(s.Server)...)
		}
	}
	r, err := remote.FetchHealth(ctx, e.options.TLS, addrs)
	if err != nil || r.LeaderID == wire.Nobody {
		if derived := e.deriveHealth(ctx, states); err != nil || derived.LeaderID != wire.Nobody {
			r = derived
		}
	}
	for _, s := range states {
		r.RevealAddress(s.ID, s.Host, "")
	}
	for i := range r.Members {
		for _, s := range states {
			if m := &r.Members[i]; m.ID == s.ID && m.Version == "" {
				m.Version = s.Version
			}
		}
	}
	return r
}

func (e *Ensemble) deriveHealth(ctx context.Context, states []ServerState) health.Report {
	v := health.View{Self: wire.Nobody, Leader: wire.Nobody, LeaderlessReason: "none of the reachable servers is the leader",
		Quorum: e.membership.QuorumConfig().Quorum(), HasProgressReport: true}
	for _, s := range states {
		m := health.Member{ID: s.ID, Host: s.Host, Voter: s.Role == membership.Participant}
		if s.ClientPort != 0 {
			m.ClientAddress = clientAddresses(s.Server)[0]
		}
		v.Members = append(v.Members, m)
		if s.Mode == state.RoleLeader || s.Mode == state.RoleStandalone && len(states) == 1 {
			v.Self, v.Leader = s.ID, s.ID
		} else if s.serves() && s.Mode != state.RoleStandalone {
			v.Progress = append(v.Progress, peermsg.LearnerProgress{Server: s.ID, Serving: true})
		}
	}
	r := health.Assess(v)
	r.Derived = true
	r.Standalone = len(states) == 1 && states[0].Mode == state.RoleStandalone
	r.Warnings = append(r.Warnings,
		"no server answers the four-letter word hlth, so this report is derived from srvr, and shows no replication lag")
	return r
}
