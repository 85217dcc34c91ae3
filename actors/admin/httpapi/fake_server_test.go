package httpapi

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/monitor"
	"troupe/actors/admission"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/logs"
	"troupe/actors/telemetry/metrics"
	"troupe/actors/telemetry/version"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// asSuperUser is the Authorization header of a fakeServer's super user.
const asSuperUser = "digest super:test"

// fakeServer is what an admin server sees of server 1, the healthy leader of three. A test changes it before its first
// request.
type fakeServer struct {
	monitor.ServerControl
	t       *testing.T
	options Options
	cfg     *config.Config
	state   *state.Server
	tree    *responder.TreeStats // nil while the server is unavailable
	znodes  map[string]responder.InspectResult
	clients *admission.Controller
	sample  responder.WatchSample

	pendingReason string         // the answer to membership requests
	refusal       error          // the error of every action that can fail
	sessionResult wire.ErrorCode // the result of the requests in a session

	admin *Server
}

func newFakeServer(t *testing.T) *fakeServer {
	cfg, _, err := config.Parse(strings.NewReader("dataDir="+t.TempDir()+"\nclientPort=1\ninitLimit=1\nsyncLimit=1\nadmin.superUsersOnly=false\n"+
		"server.1=a:2:3\nserver.2=b:2:3\nserver.3=c:2:3\n"), "zoo.cfg")
	require.NoError(t, err)
	cfg.MyID = 1
	cfg.SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	info := monitor.NewInMemory(&cfg, metrics.NewRegistry())
	f := &fakeServer{t: t, cfg: &cfg, state: info.State, tree: &responder.TreeStats{RootACL: wire.OpenACL, ClusterVersion: 3, AppliedZxid: 1}}
	f.clients = admission.New(admission.Options{})
	info.SetServer(f)
	now := time.Now()
	info.Now = func() time.Time { return now } // so that the leader's report stays fresh
	f.state.SetRole(state.RoleLeader)
	f.state.SetLeader(1)
	f.state.SyncedFollowers.Store(2)
	f.state.SetLearnerProgress([]peermsg.LearnerProgress{{Server: 2, Serving: true, AckedZxid: 0x1f}, {Server: 3, Serving: true}})
	f.state.SetPeerDetails(2, peermsg.ServerDetails{Release: version.Number, AdminURL: "http://:8080"})
	f.state.SetPeerDetails(3, peermsg.ServerDetails{Release: version.Number})
	f.options = Options{
		Info:               info,
		Events:             new(event.Bus),
		TreeStats:          func(responder.Lists, time.Duration) (*responder.TreeStats, error) { return f.tree, nil },
		RequestMembership:  func(peermsg.MembershipRequest, time.Duration) (string, error) { return f.pendingReason, f.refusal },
		ForceLeave:         func(wire.ServerID, time.Duration) (string, error) { return f.pendingReason, f.refusal },
		Reload:             func(event.Operator) (_, _ []string, _ error) { return nil, nil, f.refusal },
		ShedConnections:    func(int) int { return 0 },
		StepDown:           func() {},
		TransferLeadership: func(wire.ServerID) {},
		DialInProcess:      f.dial,
	}
	return f
}

func (f *fakeServer) controlLog() { _, f.options.LogControl = logs.New(io.Discard, zerolog.InfoLevel) }
func (f *fakeServer) refuse()     { f.refusal = errors.New("<refused>") }
func (f *fakeServer) postpone()   { f.pendingReason = "a membership change is in progress" }

func (f *fakeServer) loseQuorum() {
	f.tree = nil
	f.pendingReason = "there is no leader"
	f.state.SetRole(state.RoleNone)
	f.state.SetLeader(wire.Nobody)
}

// start returns the admin server, which the first call creates.
func (f *fakeServer) start() *Server {
	if f.admin == nil {
		f.admin = New(f.options)
		f.t.Cleanup(f.stop)
	}
	return f.admin
}

// send passes a request, such as "GET /livez", to the admin server's router.
func (f *fakeServer) send(request string, header http.Header) *httptest.ResponseRecorder {
	method, url, _ := strings.Cut(request, " ")
	url, body, _ := strings.Cut(url, " ")
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, url, strings.NewReader(body))
	r.Header = header
	f.start().route(w, r)
	return w
}

func (f *fakeServer) stop() {
	if f.admin != nil {
		f.admin.Close()
		f.admin = nil
	}
}

func (f *fakeServer) dial(netip.AddrPort, []wire.ID) (net.Conn, error) {
	near, far := net.Pipe()
	go f.serveSession(far)
	return near, nil
}

// serveSession grants a session, and answers each of its requests with sessionResult and a body of zeros.
func (f *fakeServer) serveSession(c net.Conn) {
	defer c.Close()
	order := binary.BigEndian
	for connected := false; ; connected = true {
		var size uint32
		if binary.Read(c, order, &size) != nil {
			return
		}
		request := make([]byte, size)
		if _, err := io.ReadFull(c, request); err != nil {
			return
		}
		reply := make([]byte, 16)
		switch op := wire.OpCode(order.Uint32(request[4:])); {
		case !connected:
			order.PutUint32(reply[4:], 60_000) // the timeout
			order.PutUint64(reply[8:], 1)      // the session id
			reply = append(order.AppendUint32(reply, 16), make([]byte, 17)...)
		case op == wire.OpCloseSession, op == wire.OpPing:
			copy(reply, request[:4])
		default:
			copy(reply, request[:4])
			order.PutUint32(reply[12:], uint32(f.sessionResult))
			if f.sessionResult == wire.OK {
				reply = append(reply, make([]byte, 4+68)...) // empty data, and a stat
			}
		}
		if _, err := c.Write(append(order.AppendUint32(nil, uint32(len(reply))), reply...)); err != nil {
			return
		}
	}
}

func (f *fakeServer) Yield()                             {}
func (f *fakeServer) ActorRegistry() *supervise.Registry { return supervise.NewRegistry(nil) }
func (f *fakeServer) Admission() *admission.Controller   { return f.clients }

func (f *fakeServer) SampleWatches([]string, time.Duration) (*responder.WatchSample, error) {
	return &f.sample, f.refusal
}

func (f *fakeServer) PeerUsage(_ context.Context, id wire.ServerID) (admission.Usage, error) {
	if id == 3 {
		return admission.Usage{}, errors.New("no answer")
	}
	return admission.Usage{Clients: []admission.ClientUsage{{Client: "alice", Requests: 1.5}}, Paths: []admission.PathUsage{{Path: "/a", Requests: 2}}}, nil
}

func (f *fakeServer) EndSession(id wire.SessionID, _ time.Duration) (bool, error) {
	return id == 0x1a, f.refusal
}

func (f *fakeServer) AcknowledgeReports(time.Duration) ([]peermsg.LostWrites, []peermsg.KeptCopy, error) {
	return f.state.LostWrites(), f.state.KeptCopies(), f.refusal
}

func (f *fakeServer) Inspect(m *responder.Inspect, _ time.Duration) (*responder.InspectResult, error) {
	if m.MaxWatchers > 0 { // as in the tree, no ACL applies
		return &responder.InspectResult{Watchers: f.znodes[m.Path].Watchers}, f.refusal
	}
	if len(m.Batch) > 0 {
		var reply responder.InspectResult
		for _, path := range m.Batch[:min(len(m.Batch), 100)] { // as the tree does for large znodes
			reply.Batch = append(reply.Batch, new(f.read(path, m.Auth)))
		}
		return &reply, f.refusal
	}
	z := f.read(m.Path, m.Auth)
	z.Stat.NumChildren = int32(len(z.Children))
	for _, name := range m.Summarize {
		child := f.read(path.Join(m.Path, name), m.Auth)
		z.Summaries = append(z.Summaries, responder.ChildSummary{Code: child.Code, Kind: child.Kind, Stat: child.Stat})
	}
	return &z, f.refusal
}

// read returns a znode's content even with NoAuth, so that a handler that ignores the code reveals it.
func (f *fakeServer) read(path string, ids []wire.ID) responder.InspectResult {
	z, exists := f.znodes[path]
	switch {
	case !exists:
		z.Code = wire.NoNode
	case !znode.Permitted(z.ACL, wire.PermRead, ids):
		z.Code = wire.NoAuth
	case znode.Permitted(z.ACL, wire.PermAdmin, ids):
		z.Permissions = wire.PermAll
	}
	return z
}
