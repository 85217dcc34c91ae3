package session

import (
	"slices"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

func TestSession_DryRunsACreateOnlyAfterManyLoneOnesHaveFailed(t *testing.T) {
	t.Parallel()
	client, asked, tell := resumed(t)
	readFrame(t, client) // the connect response
	create := requestFrame(1, &wire.Create{Path: "/a", ACL: wire.OpenACL})
	answer := func(code wire.ErrorCode, m responder.Deliver) {
		t.Helper()
		m.Replies = []wire.Reply{{Xid: 1, Err: code}}
		tell(&m)
		expectReplies(t, client, 1)
	}
	propose := func(request []byte, code wire.ErrorCode) {
		t.Helper()
		write(t, client, request)
		must[*sessions.Submit](t, asked)
		answer(code, responder.Deliver{AnsweredWrites: 1})
	}
	interruptions := map[string]func(){
		"a create succeeds": func() {
			write(t, client, create)
			must[*responder.DryRun](t, asked)
			tell(&responder.NeedsProposal{})
			must[*sessions.Submit](t, asked)
			answer(wire.OK, responder.Deliver{AnsweredWrites: 1})
		},
		"a create fails for another reason": func() {
			write(t, client, create)
			must[*responder.DryRun](t, asked)
			answer(wire.NoAuth, responder.Deliver{AnsweredSyncs: 1})
		},
		"the client sets data": func() { propose(setDataFrame(1), wire.BadVersion) },
		"the client pipelines": func() {
			write(t, client, slices.Repeat(create, 2))
			for n := 0; n < 2; {
				n += len(must[*sessions.Submit](t, asked).Requests)
			}
			answer(wire.NodeExists, responder.Deliver{AnsweredWrites: 1})
			answer(wire.NodeExists, responder.Deliver{AnsweredWrites: 1})
		},
	}
	for name, interrupt := range interruptions {
		for range minFailedCreates {
			propose(create, wire.NodeExists)
		}
		for range 2 {
			write(t, client, create)
			must[*responder.DryRun](t, asked)
			answer(wire.NodeExists, responder.Deliver{AnsweredSyncs: 1})
		}
		t.Log(name)
		interrupt()
	}
	propose(create, wire.NodeExists)
}
