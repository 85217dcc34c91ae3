//go:build integration

package actors

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/telemetry/requesttrace"
	"troupe/persistence"
	"troupe/wire"
)

func createWithACL(scheme, id string) *wire.Create {
	q := rawCreate("/new", nil)
	q.ACL = []wire.ACL{wire.ReadACL[0], {Perms: wire.PermAll, ID: wire.ID{Scheme: scheme, ID: id}}}
	return q
}

// causeCase is a request that fails, and a part of the detail of its line.
type causeCase struct {
	request wire.Request
	code    wire.ErrorCode
	detail  string
}

func causeCases() []causeCase {
	const wrongPassword = " to digest:owner, but the client's password is wrong"
	withMode := func(kind wire.OpCode, mode wire.CreateMode) *wire.Create {
		q := rawCreate("/new", nil)
		q.Kind, q.Mode = kind, mode
		return q
	}
	return []causeCase{
		{request: &wire.GetData{Path: "/closed"}, code: wire.NoAuth, detail: "/closed grants READ" + wrongPassword},
		{request: &wire.GetACL{Path: "/closed"}, code: wire.NoAuth, detail: "READ or ADMIN" + wrongPassword},
		{request: &wire.MultiRead{Ops: []wire.Request{&wire.GetData{Path: "/no"}, &wire.GetChildren{Path: "/closed"}}},
			code: wire.NoAuth, detail: wrongPassword},
		{request: &wire.Multi{Ops: []wire.Request{rawCreate("/closed/a", nil)}}, code: wire.NoAuth, detail: "/closed grants CREATE" + wrongPassword},
		{request: &wire.SetData{Path: "/closed", Version: -1}, code: wire.NoAuth, detail: "WRITE" + wrongPassword},
		{request: &wire.SetData{Path: "/plain", Version: -1}, code: wire.NoAuth, detail: "the ACL has a plain password"},
		{request: &wire.SetData{Path: "/readable", Version: -1}, code: wire.NoAuth, detail: "does not grant WRITE to ip:127.0.0.1, digest:ann, digest:owner"},
		{request: createWithACL("sasl", "bob"), code: wire.InvalidACL, detail: "entry 2 of the ACL: the scheme sasl is not enabled"},
		{request: createWithACL("x509", "CN=bob"), code: wire.InvalidACL, detail: "the scheme x509 is not enabled"},
		{request: createWithACL("digest", "bob"), code: wire.InvalidACL, detail: "form user:hash"},
		{request: createWithACL("ip", "localhost"), code: wire.InvalidACL, detail: "neither an address"},
		{request: createWithACL("world", "all"), code: wire.InvalidACL, detail: "only the id anyone"},
		{request: createWithACL("ldap", "bob"), code: wire.InvalidACL, detail: "the scheme is unknown"},
		{request: &wire.SetACL{Path: "/", ACL: []wire.ACL{}, Version: -1}, code: wire.InvalidACL, detail: "the ACL is empty"},
		{request: rawCreate("/ephemeral/a", nil), code: wire.NoChildrenForEphemerals, detail: "the parent is ephemeral"},
		{request: rawCreate("/no/a", nil), code: wire.NoNode, detail: "the parent does not exist"},
		{request: rawCreate("/closed", nil), code: wire.NodeExists},
		{request: &wire.Delete{Path: "/parent", Version: -1}, code: wire.NotEmpty},
		{request: &wire.Delete{Path: "/parent", Version: 3}, code: wire.BadVersion, detail: "expected version 3"},
		{request: &wire.Delete{Path: "/zookeeper", Version: -1}, code: wire.BadArguments, detail: "built in"},
		{request: &wire.SetData{Path: "/a//b"}, code: wire.BadArguments, detail: "the path is not valid"},
		{request: &wire.Exists{Path: "/\x00"}, code: wire.BadArguments, detail: "NUL"},
		{request: withMode(wire.OpCreateTTL, wire.ModeEphemeral), code: wire.BadArguments, detail: "its create mode has none"},
		{request: withMode(wire.OpCreateTTL, 5), code: wire.Unimplemented, detail: "extendedTypesEnabled"},
		{request: &wire.Multi{Ops: []wire.Request{&wire.GetData{Path: "/"}}}, code: wire.MarshallingError, detail: "has a read"},
		{request: &wire.AddWatch{Path: "/", Mode: 9}, code: wire.MarshallingError, detail: "type of watch"},
		{request: &wire.Watches{Kind: wire.OpRemoveWatches, Path: "/", Type: 1}, code: wire.NoWatcher, detail: "no watch of that type"},
		{request: &wire.Auth{Scheme: "x509", Auth: []byte{}}, code: wire.AuthFailed, detail: "no client certificate"}, // this ends the connection
	}
}

func TestTrace_GivesTheTrueCauseOfAFailedRequest(t *testing.T) {
	cfg := testConfig(t)
	cfg.ExtendedTypes = false
	s, m := startWith(t, cfg, persistence.Options{})
	ephemeral, plain, readable := rawCreate("/ephemeral", nil), createWithACL("digest", "owner:SECRET"), createForOwner("/readable", nil)
	ephemeral.Mode = wire.ModeEphemeral
	plain.Path = "/plain"
	readable.ACL[0].Perms = wire.PermRead
	r := openSession(t, s)
	r.pipeline(createForOwner("/closed", nil), ephemeral, plain, readable, rawCreate("/parent", nil), rawCreate("/parent/a", nil),
		&wire.Auth{Scheme: "digest", Auth: []byte("ann:x")}, &wire.Auth{Scheme: "digest", Auth: []byte("owner:WRONG")})
	read := startTrace(t, m, requesttrace.Filter{OnlyErrors: true})
	for _, c := range causeCases() {
		r.pipeline(c.request)
		if l := read(1)[0]; l.Result != requesttrace.ResultName(c.code) || !strings.Contains(l.Detail, c.detail) || strings.Contains(l.Detail, "SECRET") {
			t.Errorf("%v: the trace has %s, %q; want %v, %q", c.request.Op(), l.Result, l.Detail, c.code, c.detail)
		}
	}
}

func TestTrace_ShowsAndCountsRefusedConnections(t *testing.T) {
	for want, limit := range map[string]func(*config.Config){
		"too many connections from this address (maxClientCnxns=1)": func(c *config.Config) { c.MaxClientCnxns = 1 },
		"too many connections in total (maxCnxns=1)":                func(c *config.Config) { c.MaxCnxns = 1 },
	} {
		cfg := testConfig(t)
		limit(cfg)
		s, m := startWith(t, cfg, persistence.Options{})
		openSession(t, s)
		read := startTrace(t, m, requesttrace.Filter{OnlyErrors: true, Client: "127.0.0.1"})
		for range 20 {
			dialRaw(t, s).wantClosed("one too many")
		}
		expectLines(t, read, fmt.Sprintf("connect ConnectionLoss connection refused: %s; 20 times from this address", want))
	}
}

func TestTrace_ShowsWhatTheServerCannotRead(t *testing.T) {
	cfg := testConfig(t)
	cfg.JuteMaxBuffer = 1000
	s, m := startWith(t, cfg, persistence.Options{})
	read, readSubtree := startTrace(t, m, requesttrace.Filter{OnlyErrors: true}), startTrace(t, m, requesttrace.Filter{Subtree: "/large"})
	dialRaw(t, s).send([]byte("GET / HTTP/1.1\r\n"))
	expectLines(t, read, "connect ConnectionLoss connection closed: the client speaks HTTP, and this port does not")
	request := requestBytes(1, &wire.SetData{Path: "/large", Data: make([]byte, 2000)})
	openSession(t, s).send(request)
	expectLines(t, readSubtree,
		fmt.Sprintf("disconnect /large ConnectionLoss request over jute.maxbuffer (bytes=%d, jute.maxbuffer=1000, operation=setData)", len(request)-4))
}

func TestTrace_ShowsAWrongPasswordOfTheSuperUser(t *testing.T) {
	cfg := testConfig(t)
	cfg.SuperDigest = "super:" + digestHash("super:right")
	s, m := startWith(t, cfg, persistence.Options{})
	r := openSession(t, s)
	r.pipeline(createForOwner("/closed", nil), &wire.Auth{Scheme: "digest", Auth: []byte("super:wrong")})
	read := startTrace(t, m, requesttrace.Filter{OnlyErrors: true})
	r.pipeline(&wire.GetData{Path: "/closed"})
	wait.Until(t, "the trace names the wrong password", func() bool {
		return slices.ContainsFunc(read(0), func(l requesttrace.Line) bool {
			return strings.HasSuffix(l.Detail, "wrong password for the super user")
		})
	})
}

func TestTrace_ShowsWhyTheConnectionRefusesARequest(t *testing.T) {
	s, m := startWith(t, testConfig(t), persistence.Options{})
	read := startTrace(t, m, requesttrace.Filter{OnlyErrors: true})
	openSession(t, s).pipeline(&wire.Sasl{Token: []byte{}})
	expectLines(t, read, "sasl AuthFailed SASL is not configured on this server",
		"disconnect ConnectionLoss the client requests SASL authentication, which is not configured on this server")
}
