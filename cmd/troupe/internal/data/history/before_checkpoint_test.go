package history

import (
	"slices"
	"strings"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
	"troupe/wire/treeedit"
)

// scanBoth returns the history of requests with the zxids 1, 2 and so on: replayed, and from before a checkpoint.
func scanBoth(q Query, requests ...wire.Request) (replayed, unreplayed *History) {
	var records []*schema.Record
	tree := znode.New()
	for i, request := range requests {
		records = append(records, &schema.Record{Zxid: wire.Zxid(i + 1), ClusterVersion: schema.MaxClusterVersion, Op: request.Op(), Request: request})
		applyTo(tree, records[i])
	}
	return scanOn(znode.New(), q, records).history, scanOn(tree, q, records).history
}

func applyTo(tree *znode.Tree, r *schema.Record) {
	txn, _ := znode.Evaluate(tree, r)
	tree.ApplyTxn(r, &txn, nil)
}

// scanOn reads a log as ReadDataDir does, with a tree as its checkpoint.
func scanOn(checkpoint *znode.Tree, q Query, records []*schema.Record) *logScan {
	d := newDetails(q, checkpoint.AppliedZxid())
	for _, r := range records {
		d.addRecord(r)
	}
	return scanWith(d, checkpoint, q, records)
}

func scanWith(d *details, checkpoint *znode.Tree, q Query, records []*schema.Record) *logScan {
	s := newScan(q)
	s.tree, s.committed = newCompactTree(d, checkpoint.AppliedZxid()), records[len(records)-1].Zxid
	s.hints.startAfter(records[0].Zxid - 1)
	for path, z := range checkpoint.All() {
		s.tree.load(path, z)
	}
	checkpoint.Sessions(func(id wire.SessionID, _ schema.Session, _ int) { s.tree.sessions[id] = struct{}{} })
	for _, r := range records {
		s.record(r)
	}
	s.finish()
	return s
}

func createOf(path, data string, mode wire.CreateMode) wire.Request {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte(data), ACL: wire.OpenACL, Mode: mode}
}

func TestLog_NamesAGuardedChangeOfTheConsolePlainly(t *testing.T) {
	guard := treeedit.CheckUnchanged("/a", 1, treeedit.AnyZxid, 0)
	remove := &wire.Delete{Path: "/a", Version: -1}
	for want, request := range map[string]wire.Request{
		"setACL":       multi(guard, &wire.SetACL{Path: "/a", ACL: wire.OpenACL, Version: -1, InMulti: true}),
		"delete":       multi(guard, remove),
		"multi delete": multi(&wire.CheckStat{Path: "/a", Version: -1}, remove), // a client's own multi
	} {
		replayed, unreplayed := scanBoth(Query{Path: "/a"}, createOf("/a", "", wire.ModePersistent), request)
		for _, h := range []*History{replayed, unreplayed} {
			if got := h.Changes[len(h.Changes)-1].Operation; got != want {
				t.Errorf("operation = %q, want %q", got, want)
			}
		}
	}
}

func TestLog_ListsRequestsBeforeTheCheckpointWithValuesAndWithoutResults(t *testing.T) {
	set := func(data string, version int32) wire.Request {
		return &wire.SetData{Path: "/a", Data: []byte(data), Version: version}
	}
	_, h := scanBoth(Query{Path: "/", Recursive: true, IncludeValues: true, FromZxid: 2, ToZxid: 5},
		createOf("/a", "before the range", wire.ModePersistent),
		set("last", -1),
		set("refused", 0),
		createOf("/j-", "job", wire.ModePersistentSequential),
		&wire.Delete{Path: "/j-0000000001", Version: -1},
		set("after the range", -1))
	var got []string
	for _, c := range h.Changes {
		if c.Result != "" || c.Old != nil || c.New != nil {
			t.Errorf("got %+v, want no result", c)
		}
		if got = append(got, c.Path); c.Requested != nil {
			got = append(got, *c.Requested.Data)
		}
	}
	if want := []string{"/a", "last", "/a", "refused", "/j-??????????", "job", "/j-0000000001"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	var out strings.Builder
	if err := h.Print(&out); err != nil || !strings.Contains(out.String(), `requested: "refused"`) || strings.Contains(out.String(), "The log begins") {
		t.Errorf("got %v and this output, want the requested values, and no advice about the log's start:\n%s", err, out.String())
	}
}

func TestPrint_SaysThatARangeBeginsBeforeTheLog(t *testing.T) {
	s := scanOn(znode.New(), Query{Path: "/", FromZxid: 4}, []*schema.Record{{Zxid: 5, Op: wire.OpCloseSession}})
	var out strings.Builder
	if err := s.history.Print(&out); err != nil || !strings.Contains(out.String(), "The log begins at 0x5") {
		t.Errorf("got %v and %q, want the log's first zxid", err, out.String())
	}
}

func TestLog_ShowsNoValueUnlessAsked(t *testing.T) {
	_, unreplayed := scanBoth(Query{Path: "/a"}, createOf("/a", "secret", wire.ModePersistent), &wire.SetData{Path: "/a", Version: -1})
	if len(unreplayed.Changes) != 2 || slices.ContainsFunc(unreplayed.Changes, func(c Change) bool { return c.New != nil || c.Requested != nil }) {
		t.Errorf("got %+v, want two changes without values", unreplayed.Changes)
	}
}
