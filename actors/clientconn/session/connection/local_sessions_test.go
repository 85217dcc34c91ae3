package connection

import (
	"slices"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// local returns a connection with a local session.
func local(t *testing.T, upgrade bool) *harness {
	r := newHarness(t)
	r.limits.LocalSessions, r.limits.UpgradeSessions = true, upgrade
	r.do = r.Connect(&wire.ConnectRequest{Timeout: 4000}, ServeAll, r.now, r.do)
	r.do = r.OnSessionVerified(&responder.ConnectResult{}, r.do)
	r.do = r.AttachSession(&responder.Attached{Session: 7, Generation: 1, IsLocalSession: true}, nil)
	r.do = nil
	return r
}

// flags returns the flags of the writes since the last call of expect.
func (r *harness) flags() (all []schema.RecordFlags) {
	for _, f := range r.do {
		switch f := f.(type) {
		case *responder.DryRun:
			all = append(all, f.Record.Flags)
		case *sessions.Submit:
			for i := range f.Requests {
				all = append(all, f.Requests[i].Flags)
			}
		}
	}
	return all
}

// TestConn_LocalSessionIsUpgradedByItsFirstEphemeral: if upgrades are enabled, a local session becomes global with its first ephemeral.
func TestConn_LocalSessionIsUpgradedByItsFirstEphemeral(t *testing.T) {
	ephemeral := Frame{Request: &wire.Create{Kind: wire.OpCreate, Path: "/e", Mode: wire.ModeEphemeral}}
	largest := Frame{Request: ephemeral.Request, NeedsDryRun: true}
	multi := Frame{Request: &wire.Multi{Ops: []wire.Request{&wire.Delete{Path: "/a"}, ephemeral.Request}}}
	for _, c := range []struct {
		name    string
		upgrade bool
		frames  []Frame
		want    []schema.RecordFlags
	}{
		{"not allowed", false, []Frame{ephemeral, ephemeral}, []schema.RecordFlags{schema.FlagLocalSession, schema.FlagLocalSession}},
		{"not allowed, large", false, []Frame{largest}, []schema.RecordFlags{schema.FlagLocalSession}},
		{"allowed", true, []Frame{write, ephemeral, write}, []schema.RecordFlags{schema.FlagLocalSession, 0, 0}},
		{"allowed, in a multi", true, []Frame{multi}, []schema.RecordFlags{0}},
		{"allowed, large, without a trial", true, []Frame{largest, write}, []schema.RecordFlags{0, 0}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := local(t, c.upgrade)
			r.ask(1, c.frames...)
			if got := r.flags(); !slices.Equal(got, c.want) {
				t.Errorf("%v, want %v", got, c.want)
			}
		})
	}
	t.Run("the client closes it", func(t *testing.T) {
		r := local(t, true)
		r.ask(1, write, closeLocal)
		r.expect("tree 2 after 1 (Ok) as 1", "order 1 2")
	})
}

// TestConn_ResumesLocalSession: if the tree does not know the session, this server may have it as a local one.
func TestConn_ResumesLocalSession(t *testing.T) {
	r := newHarness(t)
	r.limits.LocalSessions = true
	r.do = r.Connect(&wire.ConnectRequest{Session: 7, Password: []byte("a"), Timeout: 4000}, ServeAll, r.now, r.do)
	r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, r.do)
	r.expect("verify 7", "admit 7")
	r.do = r.OnSessionRefused(r.do)
	r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, r.do)
	r.expect("recheck 7", "admit 7") // the upgrade may have been sent to a leader that was then lost
	r.do = r.OnSessionRefused(r.do)
	r.expect("recheck 7") // or it may just have committed
	r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, r.do)
	r.expect("session 0 for 0 ms", "finish: the session has expired")
}
