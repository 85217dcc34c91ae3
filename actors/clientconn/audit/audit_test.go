package audit

import (
	"fmt"
	"strings"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// request returns the record of a request from a client of this server.
func request(q wire.Request, out znode.Outcome, auth ...wire.ID) *appliedTxn {
	ip := wire.ID{Scheme: "ip", ID: "127.0.0.1"}
	return &appliedTxn{Record: &schema.Record{Op: q.Op(), Session: 0x100005e45ec0000, Request: q, Auth: append([]wire.ID{ip}, auth...)},
		txn: &znode.Txn{}, outcome: &out, clientIsLocal: true}
}

// TestAuditEvents_MatchZooKeeperFormat: the expected lines are those that Apache ZooKeeper 3.9.6 writes for the same requests.
func TestAuditEvents_MatchZooKeeperFormat(t *testing.T) {
	const user = "session=0x100005e45ec0000\tuser=127.0.0.1\tip=127.0.0.1\t"
	failed := func(code wire.ErrorCode) znode.Outcome { return znode.Outcome{Err: code} }
	digest := wire.ID{Scheme: "digest", ID: "u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ="}
	p := &wire.Create{Kind: wire.OpCreate, Path: "/p"}
	for _, c := range []struct {
		r    *appliedTxn
		want []string
	}{
		{request(p, znode.Outcome{Body: &wire.PathReply{Path: "/p"}}), []string{user + "operation=create\tznode=/p\tznode_type=persistent\tresult=success"}},
		{request(p, failed(wire.NodeExists)), []string{user + "operation=create\tznode=/p\tznode_type=persistent\tresult=failure"}},
		{request(&wire.Create{Kind: wire.OpCreate2, Path: "/p/e-", Mode: wire.ModeEphemeralSequential},
			znode.Outcome{Body: &wire.PathStatReply{Path: "/p/e-0000000001"}}),
			[]string{user + "operation=create\tznode=/p/e-0000000001\tznode_type=ephemeral_sequential\tresult=success"}},
		{request(&wire.Create{Kind: wire.OpCreateContainer, Path: "/c"}, znode.Outcome{}),
			[]string{user + "operation=create\tznode=/c\tznode_type=container\tresult=success"}},
		{request(&wire.Create{Kind: wire.OpCreateTTL, Path: "/t", Mode: wire.ModeTTL}, znode.Outcome{}),
			[]string{user + "operation=create\tznode=/t\tznode_type=persistent_with_ttl\tresult=success"}},
		{request(&wire.SetData{Path: "/p"}, failed(wire.BadVersion)), []string{user + "operation=setData\tznode=/p\tresult=failure"}},
		{request(&wire.Delete{Path: "/p"}, znode.Outcome{}), []string{user + "operation=delete\tznode=/p\tresult=success"}},
		{request(&wire.SetACL{Path: "/p",
			ACL: []wire.ACL{{Perms: wire.PermAll, ID: digest}, {Perms: wire.PermRead, ID: wire.ID{Scheme: "world", ID: "anyone"}}}},
			znode.Outcome{}, wire.ID{Scheme: "super"}, digest), []string{"session=0x100005e45ec0000\tuser=127.0.0.1,u\tip=127.0.0.1\t" +
			"operation=setAcl\tznode=/p\tacl=digest:u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=:cdrwaworld:anyone:r\tresult=success"}},
		{request(&wire.Multi{Ops: []wire.Request{p, &wire.SetData{Path: "/p"}, &wire.Check{Path: "/p"}, &wire.Delete{Path: "/p"}}},
			znode.Outcome{Body: &wire.MultiReply{
				Results: []wire.Result{{Op: wire.OpCreate, Body: &wire.PathReply{Path: "/p"}}, {Op: wire.OpSetData},
					{Op: wire.OpCheck}, {Op: wire.OpDelete}}}}),
			[]string{user + "operation=create\tznode=/p\tznode_type=persistent\tresult=success", user + "operation=setData\tznode=/p\tresult=success",
				user + "operation=delete\tznode=/p\tresult=success"}},
		{request(&wire.Multi{Ops: []wire.Request{p, p}},
			znode.Outcome{Body: &wire.MultiReply{Results: []wire.Result{{Op: wire.OpError}, {Op: wire.OpError, Err: wire.NodeExists}}}}),
			[]string{user + "operation=multiOperation\tresult=failure"}},
		{request(&wire.Sync{Path: "/p"}, znode.Outcome{}), nil},
		{request(&wire.Create{Kind: wire.OpCreate, Path: "/a\nINFO\tuser=root \u202e\\\"ä"}, failed(wire.BadArguments),
			wire.ID{Scheme: "sasl", ID: "bob,root\t"}),
			[]string{"session=0x100005e45ec0000\tuser=127.0.0.1,bob\\x2croot\\t\tip=127.0.0.1\toperation=create\t" +
				`znode=/a\nINFO\tuser=root \u202e\\"ä` + "\tznode_type=persistent\tresult=failure"}},
	} {
		var got []string
		for _, e := range eventsOfTxn(c.r, "zk") {
			got = append(got, e.text)
			if e.failed != strings.HasSuffix(e.text, "=failure") {
				t.Errorf("event %q: the failed flag does not match its result field", e.text)
			}
		}
		if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", c.want) {
			t.Errorf("%T is logged as\n\t%q, not\n\t%q", c.r.Request, got, c.want)
		}
		c.r.clientIsLocal = false
		if len(eventsOfTxn(c.r, "zk")) > 0 {
			t.Errorf("a %T request from another server's client was audited, want no event", c.r.Request)
		}
	}
}

// TestEvents_ReconfigIsAuditedWithItsResult: a reconfig is audited with its result, as in Apache ZooKeeper.
func TestEvents_ReconfigIsAuditedWithItsResult(t *testing.T) {
	super := wire.ID{Scheme: "digest", ID: "super:x"}
	for code, want := range map[wire.ErrorCode]string{wire.OK: "\tznode=/zookeeper/config\tresult=success", wire.BadVersion: "\tresult=failure"} {
		r := request(&wire.Reconfig{}, znode.Outcome{Err: code}, wire.ID{Scheme: "super"}, super)
		r.Op, r.Request = wire.OpReconfigured, nil
		got := eventsOfTxn(r, "zk")
		if len(got) != 1 || got[0].text != "session=0x100005e45ec0000\tuser=127.0.0.1,super\tip=127.0.0.1\toperation=reconfig"+want {
			t.Errorf("%v: got %+v; want one reconfig entry with the user and the result", code, got)
		}
	}
}

// TestAdminEvent_MarksAndEscapesUnverifiedNames: an unverified user name is marked as such, and is escaped so that it cannot forge a field.
func TestAdminEvent_MarksAndEscapesUnverifiedNames(t *testing.T) {
	got := AdminEvent{IP: "10.0.0.7", Users: []string{"bob" + responder.UnverifiedUserSuffix, "a,b\t"}, Operation: "restore", Failed: true}.event()
	if want := "user=10.0.0.7,bob(unproven),a\\x2cb\\t\tip=10.0.0.7\toperation=restore\tresult=failure"; got.text != want || !got.failed {
		t.Errorf("%q, want %q", got.text, want)
	}
}

// TestEvents_EphemeralsAreLoggedWhenTheirSessionEnds: every server logs the deletion of ephemerals at the end of a session.
func TestEvents_EphemeralsAreLoggedWhenTheirSessionEnds(t *testing.T) {
	r := request(&wire.CloseSession{}, znode.Outcome{})
	r.clientIsLocal, r.txn = false, &znode.Txn{Changes: []znode.Change{{Kind: znode.ChangeMetadata, Path: "/p"}, {Kind: znode.ChangeDelete, Path: "/p/e"}}}
	var q queue
	for _, e := range eventsOfTxn(r, "zk") {
		q.add(e)
	}
	got := q.take(nil, batchBytes)
	want := "0001-01-01 00:00:00,000 INFO" + logger +
		"session=0x100005e45ec0000\tuser=zk\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode=/p/e\tresult=success\n"
	if string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEvents_ShowNoPassword(t *testing.T) {
	const hash = "Ra+cHr2ZoHvBjtNArFGNGlVie4g=" // of the credentials "nocolon"
	nameless := wire.ID{Scheme: "digest", ID: "nocolon:" + hash}
	for entry, want := range map[wire.ID]string{
		nameless:                           "digest:(no user name):" + hash,
		{Scheme: "auth", ID: "bob:secret"}: "auth:",
		{Scheme: "ip", ID: "::1"}:          "ip:::1",
	} {
		q := &wire.SetACL{Path: "/p", ACL: []wire.ACL{{Perms: wire.PermRead, ID: entry}}}
		want = "session=0x100005e45ec0000\tuser=127.0.0.1,(no user name)\tip=127.0.0.1\toperation=setAcl\tznode=/p\tacl=" + want + ":r\tresult=success"
		if got := eventsOfTxn(request(q, znode.Outcome{}, nameless), "zk")[0].text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEvents_SurviveMalformedRequests(t *testing.T) {
	malformed := znode.Outcome{Err: wire.MarshallingError}
	if got := eventsOfTxn(request(&wire.Multi{Ops: []wire.Request{&wire.GetData{}}}, malformed), "zk"); len(got) != 1 || !got[0].failed {
		t.Errorf("a multi with a read: got %+v, want one failure", got)
	}
	undecodable := request(&wire.SetData{}, malformed)
	undecodable.Request = nil
	if got := eventsOfTxn(undecodable, "zk"); len(got) > 0 {
		t.Errorf("a request without a body: got %+v, want no event", got)
	}
	(*Log)(nil).AddAdminEvent(AdminEvent{}) // the audit log is off
}

func TestEvents_EscapeEachOddCharacter(t *testing.T) {
	for text, want := range map[string]string{"\na": `\na`, `a\n`: `a\\n`, "a\xff": `a\xff`} {
		if got := escape(text); got != want {
			t.Errorf("escape(%q) = %s, want %s", text, got, want)
		}
	}
}
