package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

var bob = []wire.ID{{Scheme: "ip", ID: "::1"}, {Scheme: "digest", ID: "bob:SECRET"}}

func reply(code wire.ErrorCode, body wire.Body) *wire.Reply {
	return &wire.Reply{Err: code, Body: body}
}

func results(op wire.OpCode, codes ...wire.ErrorCode) *wire.MultiReply {
	r := &wire.MultiReply{}
	for _, code := range codes {
		r.Results = append(r.Results, wire.Result{Op: op, Err: code})
	}
	return r
}

func TestLine_ShowsNoSecretWhateverTheOutcome(t *testing.T) {
	secret, acl := []byte("SECRET"), []wire.ACL{{ID: bob[1]}}
	set := &wire.SetData{Path: "/a", Data: secret}
	requests := []wire.Request{nil, set, &wire.Multi{Ops: []wire.Request{set}}, &wire.MultiRead{}, &wire.GetData{Path: "/a"},
		&wire.Create{Kind: wire.OpCreate, Data: secret, ACL: acl}, &wire.SetACL{ACL: acl},
		&wire.Auth{Scheme: "digest", Auth: secret}, &wire.Auth{Scheme: "SECRET"}, &wire.Sasl{Token: secret}}
	replies := []*wire.Reply{reply(wire.OK, &wire.DataReply{Data: secret}), reply(wire.OK, &wire.ACLReply{ACL: acl}),
		reply(wire.NoAuth, nil), reply(wire.BadVersion, nil), reply(wire.OK, results(wire.OpError)), reply(wire.OK, results(wire.OpError, wire.NoAuth))}
	for _, q := range requests {
		for _, r := range replies {
			for _, f := range []*responder.Failure{nil, {Auth: bob}} {
				x := Exchange{Request: q, Reply: r, Failure: f}
				if line := fmt.Sprintf("%+v", x.Line(&requesttrace.Filter{})); strings.Contains(line, "SECRET") {
					t.Errorf("the line of %T shows a secret: %s", q, line)
				}
			}
		}
	}
}

func TestLine_ExplainsTheOutcome(t *testing.T) {
	get, watch, del := &wire.GetData{Path: "/a"}, &wire.GetData{Path: "/b", Watch: true}, &wire.Delete{Path: "/a/b"}
	ephemeral := &wire.Create{Kind: wire.OpCreate, Path: "/a", Mode: wire.ModeEphemeral}
	reads := &wire.MultiRead{Ops: []wire.Request{get, watch}}
	readResults := func(forKeeper bool, codes ...wire.ErrorCode) wire.Body {
		return &wire.MultiReadReply{MultiReply: *results(wire.OpGetData, codes...), ForKeeper: forKeeper}
	}
	denied := func(path, permission string) string {
		return "the ACL of " + path + " does not grant " + permission + " to ip:::1, digest:bob"
	}
	for _, c := range []struct {
		request       wire.Request
		code          wire.ErrorCode
		body          wire.Body
		cause         znode.Cause
		detail, watch string
	}{
		{request: get},
		{request: get, code: wire.NoAuth, detail: denied("/a", "READ")},
		{request: &wire.GetACL{Path: "/a"}, code: wire.NoAuth, detail: denied("/a", "READ or ADMIN")},
		{request: &wire.ListChildren{Path: "/a"}, code: wire.NoAuth, cause: znode.Cause{ACLPath: "/a/b"}, detail: denied("/a/b", "READ")},
		{request: del, code: wire.NoAuth, cause: znode.Cause{ACLPath: "/a", Missing: wire.PermDelete}, detail: denied("/a", "DELETE")},
		{request: del, code: wire.BadVersion, cause: znode.Cause{Expected: 1, Actual: 2}, detail: "expected version 1, but the znode has 2"},
		{request: &wire.Reconfig{ConfigID: 10}, code: wire.BadVersion, detail: "expected version a, but the configuration has 0"},
		{request: &wire.CheckStat{}, code: wire.NoNode},
		{request: &wire.Auth{Scheme: "digest"}, detail: "scheme digest"},
		{request: &wire.Create{}},
		{request: ephemeral, detail: "ephemeral"},
		{request: ephemeral, code: wire.NodeExists},
		{request: ephemeral, code: wire.NoNode, detail: "the parent does not exist"},
		{request: watch, detail: "watch set (data)", watch: "data"},
		{request: watch, code: wire.NoNode, detail: "no watch is set"},
		{request: &wire.Exists{}, code: wire.NoNode},
		{request: &wire.Exists{Watch: true}, code: wire.NoNode, detail: "watch set (exists)", watch: "exists"},
		{request: &wire.Exists{Path: "/a", Watch: true}, code: wire.NoAuth, detail: denied("/a", "READ") + "; no watch is set"},
		{request: &wire.AddWatch{Mode: wire.WatchPersistentRecursive}, detail: "watch set (recursive)", watch: "recursive"},
		{request: &wire.SetWatches{}},
		{request: &wire.SetWatches{Child: []string{"/a"}}, detail: "watches restored: 1", watch: "restored"},
		{request: &wire.SetWatches{Child: []string{"/a"}}, code: wire.ConnectionLoss, detail: "the connection ended before the reply"},
		{request: &wire.Multi{Ops: slices.Repeat([]wire.Request{del}, 9)}, detail: strings.Repeat("delete /a/b, ", 8) + "and 1 more"},
		{request: &wire.Multi{Ops: []wire.Request{del, del}}, body: results(wire.OpError, wire.NoNode, wire.RuntimeInconsistency),
			detail: "operation 1 of 2 failed: delete"},
		{request: reads, body: readResults(false, wire.OK, wire.OK), detail: "getData /a, getData /b"},
		{request: reads, body: readResults(true, wire.OK, wire.OK), detail: "getData /a, getData /b; watches set: 1", watch: "data"},
		{request: reads, body: readResults(true, wire.NoNode, wire.NoNode), detail: "operation 1 of 2 failed: getData"},
		{request: reads, body: readResults(false, wire.NoNode, wire.NoAuth), detail: "operation 2 of 2 failed: getData; " + denied("/b", "READ")},
	} {
		x := Exchange{Request: c.request, Reply: reply(c.code, c.body), Failure: &responder.Failure{Auth: bob, Cause: c.cause}}
		l := x.Line(&requesttrace.Filter{})
		if l.Detail != c.detail || l.Watch != c.watch {
			t.Errorf("%T, %v: got %q and the watch %q, want %q and %q", c.request, c.code, l.Detail, l.Watch, c.detail, c.watch)
		}
		if hasVersions := l.ExpectedVersion != nil && l.ActualVersion != nil; hasVersions != (c.code == wire.BadVersion) {
			t.Errorf("%T, %v: got %+v, want both versions exactly for BadVersion", c.request, c.code, l)
		}
	}
	l := Withheld(&responder.WithheldEvent{Type: wire.EventNodeDeleted, Path: "/a", Auth: bob})
	if want := "NodeDeleted is not sent; " + denied("/a", "READ"); l.Result != "NoAuth" || l.Detail != want {
		t.Errorf("a withheld event: got %s, %q; want NoAuth, %q", l.Result, l.Detail, want)
	}
}

func TestSelectedPath_SelectsOnlyRequestsThatReachTheSubtree(t *testing.T) {
	const recursive = wire.WatchPersistentRecursive
	filter := &requesttrace.Filter{Subtree: "/app"}
	for _, c := range []struct {
		request wire.Request
		want    string // "" if the request is not selected
	}{
		{request: &wire.GetData{Path: "/apple"}},
		{request: &wire.Multi{Ops: []wire.Request{&wire.Check{Path: "/b"}, &wire.Check{Path: "/app/a"}}}, want: "/app/a"},
		{request: &wire.SetWatches{Data: []string{"/b"}, Recursive: []string{"/app"}}, want: "/app"},
		{request: &wire.AddWatch{Path: "/"}},
		{request: &wire.AddWatch{Path: "/app/a"}, want: "/app/a"},
		{request: &wire.AddWatch{Path: "/", Mode: recursive}, want: "/"},
		{request: &wire.AddWatch{Path: "/b", Mode: recursive}},
		{request: &wire.RemoveRecursive{Path: "/"}, want: "/"},
		{request: &wire.RemoveRecursive{Path: "/app/a"}, want: "/app/a"},
		{request: &wire.RemoveRecursive{Path: "/b"}},
	} {
		x := Exchange{Request: c.request, Reply: reply(wire.OK, nil)}
		got := ""
		if _, selected := x.SelectedPath(filter); selected {
			got = x.Line(filter).Path
		}
		if got != c.want {
			t.Errorf("%T %+[1]v is shown as %q, want %q", c.request, got, c.want)
		}
	}
}
