//go:build integration

package checks

import (
	"maps"
	"strings"
	"testing"
	"time"

	"troupe/bench/clients"
	"troupe/wire"
)

const session = 7

var outset = time.Unix(1000, 0)

func create(path, data string, mode wire.CreateMode) *wire.Create {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte(data), Mode: mode}
}

func znode(data string, created, changed wire.Zxid, version int32) clients.Node {
	return clients.Node{Data: data, Stat: wire.Stat{Czxid: created, Mzxid: changed, Version: version}}
}

// sampleLog returns a request log over two connections, and a tree that matches it. Request i is sent in second i and,
// if it is applied, has zxid 100+i.
func sampleLog() (a clients.RequestLog, truth clients.Tree) {
	conn := 1
	sent := func(req wire.Request) *clients.LoggedRequest {
		at := outset.Add(time.Duration(len(a)) * time.Second)
		a = append(a, clients.LoggedRequest{Request: req, Session: session, ConnIndex: conn, SentAt: at, EndedAt: at.Add(time.Second / 2)})
		return &a[len(a)-1]
	}
	answered := func(req wire.Request, body wire.Body, code wire.ErrorCode) {
		e := sent(req)
		e.Answered, e.Zxid, e.Body, e.Code = true, wire.Zxid(99+len(a)), body, code
	}
	next := func(data string) wire.Request { return create("/w/s-", data, wire.ModePersistentSequential) }
	pair := func(path string) wire.Request {
		return &wire.Multi{Ops: []wire.Request{create(path+"a", "pair", 0), create(path+"b", "pair", 0)}}
	}
	answered(create("/w", "", 0), nil, wire.OK)
	answered(create("/w/counter", "", 0), nil, wire.OK)
	answered(create("/w/alive", "", wire.ModeEphemeral), nil, wire.OK)
	answered(next("3"), &wire.PathReply{Path: "/w/s-3"}, wire.OK)
	answered(&wire.SetData{Path: "/w/counter", Data: []byte("4")}, nil, wire.OK)
	answered(pair("/w/m5"), nil, wire.OK)
	answered(&wire.Delete{Path: "/w/m5a"}, nil, wire.OK)
	answered(&wire.SetData{Path: "/w/counter", Data: []byte("7"), Version: 1}, nil, wire.OK)
	answered(create("/w/refused", "", 0), nil, wire.InvalidACL)
	sent(next("9"))
	sent(pair("/w/m10"))
	sent(next("11")) // this request and the next are never applied
	sent(next("12"))
	conn++
	answered(next("13"), &wire.PathReply{Path: "/w/s-13"}, wire.OK)
	sent(&wire.SetData{Path: "/w/counter", Data: []byte("14"), Version: 2}) // never applied
	return a, clients.Tree{
		"/other": {}, "/w": znode("", 100, 100, 0), "/w/counter": znode("7", 101, 107, 2),
		"/w/alive": {Stat: wire.Stat{Czxid: 102, Mzxid: 102, EphemeralOwner: session}},
		"/w/s-3":   znode("3", 103, 103, 0), "/w/m5b": znode("pair", 105, 105, 0), "/w/s-9": znode("9", 109, 109, 0),
		"/w/m10a": znode("pair", 110, 110, 0), "/w/m10b": znode("pair", 110, 110, 0), "/w/s-13": znode("13", 113, 113, 0),
	}
}

// alteredTree returns a copy of the tree in which some znodes are replaced and some paths are removed.
func alteredTree(tree, with clients.Tree, without ...string) clients.Tree {
	tree = maps.Clone(tree)
	maps.Copy(tree, with)
	for _, path := range without {
		delete(tree, path)
	}
	return tree
}

func violationsText(a clients.RequestLog, tree clients.Tree) string {
	return strings.Join(CheckWrites(map[string]clients.RequestLog{"/w": a}, tree), "\n")
}

func TestWrites_AllowsBothOutcomesOfUnansweredRequests(t *testing.T) {
	a, truth := sampleLog()
	for name, tree := range map[string]clients.Tree{
		"the truth":          truth,
		"nothing unanswered": alteredTree(truth, nil, "/w/s-9", "/w/m10a", "/w/m10b"),
		"all unanswered": alteredTree(truth, clients.Tree{"/w/s-11": znode("11", 111, 111, 0), "/w/s-12": znode("12", 112, 112, 0),
			"/w/counter": znode("14", 101, 114, 3)}),
	} {
		if got := violationsText(a, tree); got != "" {
			t.Errorf("%s: violations %q, want none", name, got)
		}
	}
}

func TestWrites_DetectsEveryInjectedError(t *testing.T) {
	a, truth := sampleLog()
	for name, c := range map[string]struct {
		with    clients.Tree
		without string
		want    string
	}{
		"lost":                 {nil, "/w/s-3", "/w/s-3 is missing"},
		"twice":                {clients.Tree{"/w/s-20": truth["/w/s-3"]}, "", "more than once"},
		"unanswered, twice":    {clients.Tree{"/w/s-20": truth["/w/s-9"]}, "", "more than once"},
		"from nowhere":         {clients.Tree{"/w/s-20": {Data: "what"}}, "", "no request created it"},
		"moved":                {clients.Tree{"/w/s-20": truth["/w/s-3"]}, "/w/s-3", "/w/s-3 is missing"},
		"other zxid":           {clients.Tree{"/w/s-3": znode("3", 77, 77, 0)}, "", "acknowledged at 0x67"},
		"other czxid":          {clients.Tree{"/w/s-3": znode("3", 77, 103, 0)}, "", "acknowledged at 0x67"},
		"half done":            {clients.Tree{"/w/s-3": znode("", 103, 103, 0)}, "", "acknowledged at 0x67"},
		"a gap":                {clients.Tree{"/w/s-12": znode("12", 112, 112, 0)}, "", "but the earlier request"},
		"late":                 {clients.Tree{"/w/s-11": znode("11", 300, 300, 0)}, "", "sent before it, at 0x12c"},
		"a set is lost":        {clients.Tree{"/w/counter": znode("4", 101, 104, 1)}, "", "acknowledged at 0x6b"},
		"a set twice":          {clients.Tree{"/w/counter": znode("7", 101, 107, 3)}, "", "acknowledged at 0x6b"},
		"a set never sent":     {clients.Tree{"/w/counter": znode("15", 101, 115, 4)}, "", "acknowledged at 0x6b"},
		"no counter":           {nil, "/w/counter", "/w/counter is missing"},
		"a delete is lost":     {clients.Tree{"/w/m5a": truth["/w/m5b"]}, "", "delete /w/m5a"},
		"half a multi":         {nil, "/w/m10b", "in part"},
		"other data in a pair": {clients.Tree{"/w/m10b": znode("what", 110, 110, 0)}, "", "no write explains"},
		"refused and there":    {clients.Tree{"/w/refused": znode("", 108, 108, 0)}, "", "no request created it"},
		"no ephemeral":         {nil, "/w/alive", "/w/alive is missing"},
		"another owner":        {clients.Tree{"/w/alive": znode("", 102, 102, 0)}, "", "acknowledged at 0x66"},
	} {
		if got := violationsText(a, alteredTree(truth, c.with, c.without)); !strings.Contains(got, c.want) {
			t.Errorf("%s: want %q in the violations:\n%s", name, c.want, got)
		}
	}
}

// TestWrites_RestoredTreeMatchesRequestLogUpToRestorePoint: a tree restored to the zxid of request 3 passes CheckWrites
// if the request log is cut off at that point, and fails if the log is cut off earlier or later.
func TestWrites_RestoredTreeMatchesRequestLogUpToRestorePoint(t *testing.T) {
	a, truth := sampleLog()
	then := clients.Tree{"/w": truth["/w"], "/w/counter": znode("", 101, 101, 0), "/w/alive": truth["/w/alive"], "/w/s-3": truth["/w/s-3"]}
	for ms, fits := range map[time.Duration]bool{2900: false, 3100: true, 4400: true, 4600: false} {
		if got := violationsText(a.AsOf(outset.Add(ms*time.Millisecond)), then); (got == "") != fits {
			t.Errorf("log as of %d ms: got violations %q, want a match: %t", ms, got, fits)
		}
	}
	for zxid, fits := range map[wire.Zxid]bool{102: false, 103: true, 104: false} {
		if got := violationsText(a.AfterRestore(zxid), alteredTree(then, nil, "/w/alive")); (got == "") != fits {
			t.Errorf("log restored to %v: got violations %q, want a match: %t", zxid, got, fits)
		}
	}
}

func TestCompareTrees_IgnoresConfigNode(t *testing.T) {
	_, truth := sampleLog()
	if got := CompareTrees(truth, alteredTree(truth, clients.Tree{"/zookeeper/config": {Data: "its own"}})); got != nil {
		t.Errorf("differences = %v, want none", got)
	}
	for _, other := range []clients.Tree{alteredTree(truth, nil, "/other"), alteredTree(truth, clients.Tree{"/more": {}}),
		alteredTree(truth, clients.Tree{"/other": {DataIsNull: true}}), alteredTree(truth, clients.Tree{"/other": {ACL: "[]"}}),
		alteredTree(truth, clients.Tree{"/w": znode("", 100, 100, 1)})} {
		if got := CompareTrees(truth, other); len(got) != 1 {
			t.Errorf("want one complaint: %q", got)
		}
	}
}
