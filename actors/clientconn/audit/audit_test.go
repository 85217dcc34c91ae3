package audit

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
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
	var got []byte
	for _, e := range eventsOfTxn(r, "zk") {
		for line := range e.lines {
			got = append(got, line...)
		}
	}
	want := "0001-01-01 00:00:00,000 INFO" + logger +
		"session=0x100005e45ec0000\tuser=zk\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode=/p/e\tresult=success\n"
	if string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestLog_DropsNoEventsAfterMassEphemeralDeletion: auditing a session close costs the tree no work per ephemeral, and
// later events are not dropped.
func TestLog_DropsNoEventsAfterMassEphemeralDeletion(t *testing.T) {
	f := &file{free: make(chan struct{})}
	l := New(Options{File: f, ServerUser: "zk", Log: zerolog.Nop()})
	end, behind := request(&wire.CloseSession{}, znode.Outcome{}), request(&wire.Delete{Path: "/behind"}, znode.Outcome{})
	end.txn = &znode.Txn{DeferredRemovals: slices.Repeat([]string{"/e"}, 40_000)}
	if n := testing.AllocsPerRun(1, func() { l.Add(end.Record, end.txn, end.outcome, true) }); n > 1000 { // AllocsPerRun calls the function twice
		t.Errorf("got %v allocations; want at most 1000", n)
	}
	l.Add(behind.Record, behind.txn, behind.outcome, true)
	close(f.free)
	l.Close()
	<-l.done
	if n := len(f.lines); n != 2*40_000+3 || !strings.Contains(f.lines[n-2], "znode=/behind") {
		t.Errorf("got %d lines with %q second to last, want 80003 with the event for /behind", n, f.lines[n-2])
	}
}

// file is a fake audit log file. Writes block until the test closes the channel; after that, a configurable number of
// writes fail.
type file struct {
	hangs atomic.Bool // a write has started, and is blocked
	free  chan struct{}
	mu    sync.Mutex
	fail  int // number of lines that will still fail
	lines []string
}

func (f *file) WriteUncounted(line []byte) error {
	f.hangs.Store(true)
	<-f.free
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fail > 0 {
		f.fail--
		return errors.New("no space left on device")
	}
	f.lines = append(f.lines, string(line))
	return nil
}

// flood adds more events than the audit log can queue, and returns their number. It calls the callback after every
// event.
func flood(l *Log, each func()) int {
	const most = 120
	r := request(&wire.Delete{Path: "/" + strings.Repeat("x", 100_000)}, znode.Outcome{})
	for range most {
		l.Add(r.Record, r.txn, r.outcome, true)
		each()
	}
	return most
}

// TestLog_BlockingModeLosesNoEventOnASlowDisk checks that no event is dropped, although the file is slow and fails.
func TestLog_BlockingModeLosesNoEventOnASlowDisk(t *testing.T) {
	f := &file{free: make(chan struct{}), fail: 1}
	l := New(Options{File: f, ServerUser: "zk", BlockWhenFull: true, Log: zerolog.Nop()})
	wait.Until(t, "the first event is being written", f.hangs.Load)
	added, most := make(chan bool, 1000), 0
	go func() {
		most = flood(l, func() { added <- true })
		l.Close()
		close(added)
	}()
	for range 50 {
		<-added
	}
	close(f.free)
	for range added {
	}
	if len(f.lines) != most+2 || !strings.HasSuffix(f.lines[0], " INFO o.a.z.a.Slf4jAuditLogger: user=zk\toperation=serverStart\tresult=success\n") ||
		!strings.HasSuffix(f.lines[most+1], "operation=serverStop\tresult=invoked\n") {
		t.Errorf("got %d lines, starting with %.200q; want serverStop last", len(f.lines), f.lines[0])
	}
}

// TestLog_DropsAndCountsEventsWhenTheFileHangs: without the option BlockWhenFull, the server does not block on a hung file. The audit log records how many
// events were dropped.
func TestLog_DropsAndCountsEventsWhenTheFileHangs(t *testing.T) {
	f := &file{free: make(chan struct{}), fail: 3}
	var said bytes.Buffer
	l := New(Options{File: f, ServerUser: "zk", Log: zerolog.New(zerolog.SyncWriter(&said))})
	wait.Until(t, "the first event is being written", f.hangs.Load)
	all := flood(l, func() {}) + 2 // including the serverStart and serverStop events
	close(f.free)
	l.Close()
	written, missing, gaps := 0, 0, 0
	for _, line := range f.lines {
		_, rest, gap := strings.Cut(line, " ERROR o.a.z.a.Slf4jAuditLogger: operation=missingEvents\tevents=")
		if !gap {
			written++
			continue
		}
		n, err := strconv.Atoi(strings.TrimSuffix(rest, "\tresult=failure\n"))
		if err != nil {
			t.Errorf("parsing the audit line %q: %v", line, err)
		}
		missing += n
		gaps++
	}
	if written < 2 || gaps != 2 || written+missing != all {
		t.Errorf("%d events written and %d reported missing in %d gaps, want 2 gaps and a total of %d", written, missing, gaps, all)
	}
	for _, want := range []string{"cannot be written fast enough", "no space left", "can be written again", `"events":3`} {
		if !strings.Contains(said.String(), want) {
			t.Errorf("the server's log does not say %q:\n%s", want, said.String())
		}
	}
}
