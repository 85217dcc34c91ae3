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
func scanBoth(q Query, requests ...wire.Request) (replayed, inferred *History) {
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
	for path, z := range checkpoint.All() {
		s.tree.load(path, z)
	}
	checkpoint.Sessions(func(id wire.SessionID, _ schema.Session, _ int) { s.tree.sessions[id] = struct{}{} })
	for _, r := range records {
		s.record(r)
	}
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
		replayed, inferred := scanBoth(Query{Path: "/a"}, createOf("/a", "", wire.ModePersistent), request)
		for _, h := range []*History{replayed, inferred} {
			if got := h.Changes[len(h.Changes)-1].Operation; got != want {
				t.Errorf("operation = %q, want %q", got, want)
			}
		}
	}
}

func TestLog_ShowsTheValuesAndSequentialNamesOfARangeBeforeTheCheckpoint(t *testing.T) {
	job := func(data string) wire.Request { return createOf("/j-", data, wire.ModePersistentSequential) }
	set := func(data string, version int32) wire.Request {
		return &wire.SetData{Path: "/a", Data: []byte(data), Version: version}
	}
	replayed, inferred := scanBoth(Query{Path: "/", Recursive: true, IncludeValues: true, FromZxid: 2, ToZxid: 8},
		createOf("/a", "before the range", wire.ModePersistent),
		set("overwritten", -1),
		set("last", -1),
		set("refused", 0),
		multi(job("one"), job("two")),
		job("gone"),
		&wire.Delete{Path: "/j-0000000003", Version: -1},
		job("kept"),
		job("after the range"))
	var got []string
	for i, c := range inferred.Changes {
		line := c.Path + " " + c.Result
		if c.New != nil {
			line += " new " + *c.New.Data
			if want := replayed.Changes[i]; c.Path != want.Path || c.New.String() != want.New.String() {
				t.Errorf("%s has %v, but a replay gives %s and %v", c.Path, c.New, want.Path, want.New)
			}
		}
		if c.Requested != nil {
			line += " requested " + *c.Requested.Data
		}
		got = append(got, line)
	}
	want := []string{"/a unknown requested overwritten", "/a ok new last", "/a failed", "/j-0000000001 ok new one", "/j-0000000002 ok new two",
		"/j-?????????? unknown requested gone", "/j-0000000003 unknown", "/j-0000000004 ok new kept"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	var out strings.Builder
	if err := inferred.Print(&out); err != nil || !strings.Contains(out.String(), `requested: "overwritten"`) ||
		strings.Contains(out.String(), "To undo") || strings.Contains(out.String(), "The log begins") {
		t.Errorf("got %v and this output, want the requested values, and no advice about the log:\n%s", err, out.String())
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
	_, inferred := scanBoth(Query{Path: "/a"}, createOf("/a", "secret", wire.ModePersistent), &wire.SetData{Path: "/a", Version: -1})
	if len(inferred.Changes) != 2 || slices.ContainsFunc(inferred.Changes, func(c Change) bool { return c.New != nil || c.Requested != nil }) {
		t.Errorf("got %+v, want two changes without values", inferred.Changes)
	}
}
