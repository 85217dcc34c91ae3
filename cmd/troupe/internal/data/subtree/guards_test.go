package subtree

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

func TestParseExport_RefusesDataThatYAMLWouldChange(t *testing.T) {
	const head = "/a:\n  acl: world:anyone:r\n  data: "
	for _, data := range []string{"pass #word", "a\t#b", "#ff0000", "&Xy12", "&Xy12 rest", "! x", "!x", "a\u2028b"} {
		if nodes, err := parse([]byte(head + data + "\n")); err == nil || !strings.HasPrefix(err.Error(), "line 3: ") {
			t.Errorf("data: %s: got %+v, %v, want an error in line 3", data, nodes, err)
		}
	}
	for data, want := range map[string]string{
		"a#b": "a#b", "a&b": "a&b", "'pass #word' # comment": "pass #word", "x\n  # comment": "x",
		"&shared x\n/b: {acl: 'world:anyone:r', data: *shared} # comment": "x",
	} {
		if nodes, err := parse([]byte(head + data + "\n")); err != nil || string(nodes[len(nodes)-1].Data) != want {
			t.Errorf("data: %s: got %+v, %v, want %q", data, nodes, err, want)
		}
	}
}

func TestParseExport_AliasesWorkAcrossChunks(t *testing.T) {
	text := "/a: &n\n  acl: world:anyone:r\n  data: " + strings.Repeat("x", 200_000) + "\n" +
		"/filler:\n  acl: world:anyone:r\n  data: " + strings.Repeat("y", 2*chunkBytes) + "\n/b: *n\n/c: *n\n"
	nodes := must(parse([]byte(text)))
	if c := nodes[2]; len(c.Data) != 200_000 || c.Line != 8 {
		t.Errorf("/c has %d bytes, from line %d; want 200000 bytes, and line 8", len(c.Data), c.Line)
	}
	many := []byte("/a: &n\n  acl: world:anyone:r\n  data: " + strings.Repeat("x", 200_000) + "\n")
	defer func(old int64) { maxFileBytes = old }(maxFileBytes)
	maxFileBytes = chunkBytes
	if _, err := parse([]byte(text)); !errors.Is(err, errFileTooLarge) {
		t.Errorf("error = %v, want the limit", err)
	}
	for i := range 6 {
		many = fmt.Appendf(many, "/n%d: *n\n", i)
	}
	if _, err := parse(many); err == nil || !strings.Contains(err.Error(), "exceed 1 GiB") {
		t.Errorf("error = %v, want the limit", err)
	}
}

func TestParseExport_RefusesLargeJSONThatEndsAfterAZnode(t *testing.T) {
	text := `{"/a": {"acl": "world:anyone:r", "data": "` + strings.Repeat("x", chunkBytes) + `"}`
	for _, end := range []string{"", "\n", ","} {
		if _, err := parse([]byte(text + end)); err == nil || !strings.Contains(err.Error(), "invalid YAML") {
			t.Errorf("with %q at the end: error = %v, want invalid YAML", end, err)
		}
	}
}

func TestParseExport_ErrorsAreShortAndEscaped(t *testing.T) {
	for _, text := range []string{"/a:\n  data: !%1b%5b2J x\n", strings.Repeat("x", 1000) + ": 1\n", "/a: [" + strings.Repeat("1,", 2*maxChunkTokens) + "]\n"} {
		if _, err := parse([]byte(text)); err == nil || len(err.Error()) > 2*maxErrorLength || !printable(err.Error(), "") {
			t.Errorf("%.40q: error = %.2000q, want a short, printable one", text, err)
		}
	}
}

func queue(counter int32, numbers ...int) []Node {
	nodes := []Node{{Path: "/q", ACL: wire.OpenACL, NextSequence: counter}}
	for _, number := range numbers {
		nodes = append(nodes, open(fmt.Sprintf("/q/n-%010d", number), ""))
	}
	return nodes
}

func TestImport_NeverJamsAQueue(t *testing.T) {
	c := connect(t, client.Options{Servers: []string{inmemory.Start(t).Addr()}})
	plan := func(nodes []Node, o Options) error { // as for a server that cannot set counters
		p := &Plan{conn: c, opts: o}
		return p.compareAll(t.Context(), NodesOf(nodes))
	}
	for _, nodes := range [][]Node{queue(10, 3, 4, 9), queue(0, 5), queue(0, 5)[1:]} {
		if err := plan(nodes, Options{}); err == nil || !strings.Contains(err.Error(), "NodeExists") {
			t.Errorf("%+v: error = %v, want a refusal", nodes, err)
		}
		if err := plan(nodes, Options{IgnoreSequenceCounters: true}); err != nil {
			t.Error(err)
		}
	}
	for _, nodes := range [][]Node{queue(3, 0, 1, 2), queue(500), queue(0, 1_700_000_000)} {
		if err := plan(nodes, Options{}); err != nil {
			t.Errorf("%+v: %v", nodes, err)
		}
	}
	apply(t, c, queue(0, 1, 5), Options{ExactSequenceCounters: true})
	if next := must(c.conn.Create(t.Context(), "/q/n-", nil, wire.OpenACL, wire.ModePersistentSequential)); next != "/q/n-0000000006" {
		t.Errorf("after a file without a counter, the next name is %s, want number 6", next)
	}
}

func actions(p *Plan) (all []string) {
	for change := range p.Changes {
		all = append(all, fmt.Sprint(change.Action, " ", change.Path))
	}
	return all
}

var adminOnly = []wire.ACL{{Perms: wire.PermRead | wire.PermAdmin, ID: wire.OpenACL[0].ID}}

func TestPlan_WritesOnlyWhatAnEarlierPlanHasShown(t *testing.T) {
	ctx, c := t.Context(), connect(t, server(t))
	wanted := []Node{open("/a", ""), open("/a/acl", ""), open("/a/deleted", ""), open("/b", ""), open("/b/x", ""), open("/b/y", "")}
	apply(t, c, wanted[:4], Options{})
	must(c.conn.SetACL(ctx, "/a/acl", adminOnly, -1))
	first := must(newPlan(ctx, c, wanted, Options{Overwrite: true}))
	saved := must(ParseSavedPlan(strings.NewReader(planText(t, first.Save(Origin{})))))
	check := func(when string, o Options, want ...string) {
		t.Helper()
		o.Overwrite = true
		if got := actions(must(newPlan(ctx, c, wanted, o))); !slices.Equal(got, want) {
			t.Errorf("%s: plan = %q, want %q", when, got, want)
		}
	}
	check("nothing has changed", Options{Approved: saved}, "overwrite /a/acl", "create /b/x", "create /b/y")
	check("with only a zxid", Options{UnchangedSince: first.Zxid}, "skip /a/acl", "create /b/x", "create /b/y")

	apply(t, c, wanted[4:5], Options{})
	check("after an interrupted run", Options{Approved: saved}, "overwrite /a/acl", "create /b/y")

	history := History{End: c.LastZxid(), ACLVersions: map[string]int32{"/a/acl": 1}}
	must(c.conn.Multi(ctx, &wire.Delete{Path: "/a/deleted", Version: -1}))
	must(c.conn.SetACL(ctx, "/a/acl", adminOnly, -1))
	check("after a client's writes", Options{Approved: saved}, "conflict /a/acl", "conflict /a/deleted", "create /b/y")
	check("after the log was read", Options{UnchangedSince: first.Zxid, History: history}, "skip /a/acl", "skip /a/deleted", "create /b/y")

	wanted[5].Data = []byte("edited")
	check("with another source", Options{Approved: saved}, "conflict /a/acl", "conflict /a/deleted", "conflict /b/y")
	wanted = wanted[3:5]
	check("with less in the source", Options{Approved: saved}, "conflict /a/acl", "conflict /b/y")
}

func TestApply_EachWriteIsConditionalOnDataAndACL(t *testing.T) {
	atOnceAndInBatches(t, testConditions)
}

func testConditions(t *testing.T) {
	writable := []wire.ACL{{Perms: wire.PermAll &^ wire.PermCreate, ID: wire.OpenACL[0].ID}}
	for _, canRaise := range []bool{true, false} {
		ctx, c := t.Context(), connect(t, server(t))
		apply(t, c, []Node{open("/acl", "wanted"), open("/both", "old"), open("/data", "old"), open("/hidden", "old"), open("/plain", "old")}, Options{})
		withACL := func(path string) Node { return Node{Path: path, Data: []byte("wanted"), ACL: adminOnly} }
		p := must(newPlan(ctx, c, []Node{withACL("/acl"), withACL("/both"), open("/data", "wanted"), open("/hidden", "wanted"), withACL("/plain")},
			Options{Overwrite: true}))
		p.PreservesVersions = canRaise
		must(c.conn.Set(ctx, "/acl", []byte("client"), -1))
		must(c.conn.Set(ctx, "/both", []byte("client"), -1))
		must(c.conn.SetACL(ctx, "/data", writable, -1))
		must(c.conn.SetACL(ctx, "/hidden", private, -1))
		got := must(p.Apply(ctx))
		if want := []string{"/acl", "/both", "/data", "/hidden"}; got.Overwritten != 1 || !slices.Equal(got.Conflicts, want) {
			t.Errorf("result = %+v, want 1 overwritten and the conflicts %q", got, want)
		}
		for path, want := range map[string]Node{"/acl": open("", "client"), "/both": open("", "client"), "/data": {Data: []byte("old"), ACL: writable},
			"/plain": withACL("")} {
			if n := walk(t, c, path)[0]; string(n.Data) != string(want.Data) || !slices.Equal(n.ACL, want.ACL) {
				t.Errorf("%s has %q and %v, want %q and %v", path, n.Data, n.ACL, want.Data, want.ACL)
			}
		}
	}
}

func planText(t *testing.T, s *SavedPlan) string {
	var out strings.Builder
	if err := s.Write(&out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestSavedPlan_KeepsEveryByte(t *testing.T) {
	acl := []wire.ACL{{Perms: wire.PermRead, ID: wire.ID{Scheme: "digest", ID: "\xff\"\\:x"}}}
	decisions := []*Decision{{Path: "/a", SetData: true, Content: "c", Czxid: 1, Mzxid: 2, Aversion: 3}, {Path: "/\xfe", Create: true}}
	want := &SavedPlan{Zxid: 1<<62 + 1, decisions: slices.Values(decisions), spool: new(spool), Nodes: []Node{
		{Path: "/\xfe", ACL: acl, Kind: wire.TTL, TTL: 5, Version: 1, Aversion: 2, NextSequence: 3, Czxid: 4, IsAboveSubtree: true},
		{Path: "/앱", ACL: acl, Data: []byte{}}, {Path: "/b", ACL: acl, Data: []byte{0, 0xff}}}}
	content := planText(t, want)
	for _, text := range []string{content, "\ufeff" + strings.ReplaceAll(content, `,"`, ",\r\n  \"")} {
		got := must(ParseSavedPlan(strings.NewReader(text)))
		if got.Zxid != want.Zxid || !reflect.DeepEqual(got.Nodes, want.Nodes) || !reflect.DeepEqual(slices.Collect(got.decisions), decisions) {
			t.Errorf("got %s, want %s", planText(t, got), content)
		}
	}
	for _, text := range []string{"", "[]", content[:len(content)/2], content + "{}", strings.Replace(content, `"mzxid":2`, `"mzxid":3`, 1)} {
		if _, err := ParseSavedPlan(strings.NewReader(text)); err == nil {
			t.Errorf("%s: got a plan, want an error", text)
		}
	}
}

func TestSavedPlan_OpensTheSamplesAndWritesTheChecksumLast(t *testing.T) {
	want := string(must(os.ReadFile("testdata/checksum_last.plan")))
	for _, sample := range []string{"testdata/checksum_first.plan", "testdata/checksum_last.plan"} {
		plan := must(ParseSavedPlan(bytes.NewReader(must(os.ReadFile(sample)))))
		if got := len(slices.Collect(plan.decisions)); got != 2 || len(plan.Nodes) != 2 {
			t.Errorf("%s has %d decisions and %d znodes, want 2 of each", sample, got, len(plan.Nodes))
		}
		var written strings.Builder
		if err := plan.Write(&written); err != nil || written.String() != want {
			t.Errorf("%s is written as %s, %v; want %s", sample, &written, err, want)
		}
	}
}

// The sample was saved by a binary with Unicode 15, and has later characters in a path and in an ACL.
func TestSavedPlan_ChecksumsDoNotDependOnTheVersionOfUnicode(t *testing.T) {
	plan := must(ParseSavedPlan(bytes.NewReader(must(os.ReadFile("testdata/recent_characters.plan")))))
	if got, want := plan.ID(), "029489bce6c2ce62"; got != want {
		t.Errorf("the id is %s, want %s", got, want)
	}
	for i, d := range slices.Collect(plan.decisions) {
		if got := contentChecksum(&plan.Nodes[i]); got != d.Content {
			t.Errorf("%s has the checksum %s, want %s", d.Path, got, d.Content)
		}
	}
	if got, want := QuotePath("/\u31ef"), `"/\u31ef"`; got != want {
		t.Errorf("the origin's path is %s, want %s", got, want)
	}
}
