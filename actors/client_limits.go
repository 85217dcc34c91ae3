package actors

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/admission"
	"troupe/actors/clientconn/gateway"
	"troupe/actors/config"
	"troupe/actors/data/memory"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/event"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

const (
	// maxLargeRequestBytes limits the bytes of large requests in flight, across all connections. It keeps the disk busy while
	// barely delaying other requests. Each request is copied up to four times on its way to the WAL and the tree.
	maxLargeRequestBytes = 1 << 20
	// maxUploadBytes is the memory in bytes that large requests may take up while they are being received.
	maxUploadBytes = 32 << 20
)

func newAdmission(cfg *config.Config, events *event.Bus, log zerolog.Logger) *admission.Controller {
	return admission.New(admission.Options{MaxOutstanding: cfg.GlobalOutstandingLimit, MaxLargeRequestBytes: maxLargeRequestBytes,
		MaxUploadBytes: maxUploadBytes,
		Policy:         cfg.Fairness, MemoryFullPercent: cfg.MemoryFullAt, Log: log, Events: events,
		SampleMemory: func() admission.Memory {
			return admission.Memory{GCCycles: memory.GCCycles(), UsedBytes: memory.UsedBytes(), LimitBytes: memory.GoMemoryLimit()}
		}})
}

// Admission returns the admission controller, which tracks each client's resource use.
func (s *Server) Admission() *admission.Controller { return admission.ControllerOf(s.current().system) }

// ReloadLimits applies the weights, rate limits and connection limits of a configuration. Lowering a connection limit
// closes no connection.
func (s *Server) ReloadLimits(next *config.Config) {
	s.Admission().SetPolicy(next.Fairness)
	s.send(&gateway.SetLimits{PerAddress: next.MaxClientCnxns, Total: next.MaxCnxns})
}

// SampleWatches returns the most watched paths. The result also has the ACLs that decide who may see these paths, and
// those for the paths that the caller passes.
func (s *Server) SampleWatches(paths []string, within time.Duration) (*responder.WatchSample, error) {
	return queryTree[*responder.WatchSample](s, &responder.SampleWatches{Paths: paths}, within)
}

// usageForPeers returns this server's busiest clients and paths as JSON (admission.Usage), for "troupe top" on another
// member. The lists are shortened to fit into one message. It returns nil if the tree actor does not answer.
func (s *Server) usageForPeers() json.RawMessage {
	const maxRows, envelope = 256, 1 << 10
	watches, err := s.SampleWatches(nil, time.Second)
	if err != nil {
		return nil
	}
	clients, paths := s.Admission().Clients(), admission.PathUsageTable{}
	for _, u := range s.Admission().Paths() {
		paths.Add(u)
	}
	for path, n := range watches.Watches {
		paths.Add(admission.PathUsage{Path: path, Watches: float64(n)})
	}
	clients = admission.TopClients(clients, maxRows)
	for n := maxRows; n > 0; n /= 2 {
		paths.CollapseToMaxRows(n)
		b, err := json.Marshal(admission.Usage{Clients: admission.TopClients(slices.Clone(clients), n), Paths: paths.Rows()})
		if err == nil && len(b) <= peermsg.MaxNodeInfoBytes-envelope {
			return b
		}
	}
	return nil
}

// PeerUsage asks another member for its busiest clients and paths.
func (s *Server) PeerUsage(ctx context.Context, id wire.ServerID) (u admission.Usage, err error) {
	if s.current().network == nil {
		return u, errors.New("cannot ask other servers for their busiest clients: this server is standalone")
	}
	b, err := s.current().network.Requests().Usage(ctx, id)
	if err == nil {
		err = json.Unmarshal(b, &u)
	}
	return u, err
}

// EndSession expires a session of the ensemble, whichever server it is connected to. It returns once the session and its
// ephemerals are gone from this server's tree. found is false if there is no such session.
func (s *Server) EndSession(id wire.SessionID, within time.Duration) (found bool, err error) {
	// The leader discards requests from a session's earlier connections, which have a lower generation number. This
	// record carries the highest possible generation, so that a leader of any release accepts it.
	end := &sessions.Submit{Requests: []schema.Record{sessions.NewInternalRecord(id, math.MaxUint64, &wire.CloseSession{})}}
	for deadline := time.Now().Add(within); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		session, err := s.FindSession(id, within)
		switch {
		case err != nil:
			return false, err
		case !session.Exists:
			return end == nil, nil
		case end != nil:
			s.send(end)
			end = nil
		}
	}
	return true, errors.New("the leader has not confirmed the session's expiry in time; check whether the session still exists, and retry")
}

// FindSession returns what this server's tree has about a session, whether or not its client is connected.
func (s *Server) FindSession(id wire.SessionID, within time.Duration) (*responder.SessionFound, error) {
	return queryTree[*responder.SessionFound](s, &responder.FindSession{Session: id}, within)
}
