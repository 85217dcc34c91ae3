//go:build integration

package differential

import (
	"encoding/hex"
	"reflect"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
)

func TestRequestBody_EncodesScriptTokens(t *testing.T) {
	for _, tt := range []struct{ tokens, want string }{
		{`/a "b\x00" ""`, "00000002" + "2f61" + "00000002" + "6200" + "00000000"},
		{`null 7 -1 258L yes no`, "ffffffff" + "00000007" + "ffffffff" + "0000000000000102" + "01" + "00"},
		{`zxid zxid+1 zxid-16`, "0000000000000010" + "0000000000000011" + "0000000000000000"},
		{`[/a "b" null]`, "00000003" + "00000002" + "2f61" + "00000001" + "62" + "ffffffff"},
		{`acl(1:ip:1.2.3.4 31:"":null)`, "00000002" + "00000001" + "00000002" + "6970" + "00000007" +
			"312e322e332e34" + "0000001f" + "00000000" + "ffffffff"},
		{`{delete /a -1} {op:77 x'ff'} end`, "00000002" + "00" + "ffffffff" + "00000002" + "2f61" + "ffffffff" +
			"0000004d" + "00" + "ffffffff" + "ff" + "ffffffff" + "01" + "ffffffff"},
		{`fill(3) x''`, "00000003" + "787878"},
	} {
		tokens, err := tokenize(tt.tokens)
		if err != nil {
			t.Fatal(err)
		}
		got, err := encodeBody(tokens, 16)
		if err != nil || hex.EncodeToString(got) != tt.want {
			t.Errorf("%s: %x, %v, want %s", tt.tokens, got, err, tt.want)
		}
	}
}

// TestBody_ScriptTokensEncodeLikeRealRequests checks that tokens encode a request to the same bytes as package wire.
func TestBody_ScriptTokensEncodeLikeRealRequests(t *testing.T) {
	var e wire.Encoder
	e.EncodeRequest(&wire.Multi{Ops: []wire.Request{
		&wire.Create{Kind: wire.OpCreate, Path: "/a", Data: []byte("x"), ACL: wire.OpenACL, Mode: wire.ModeEphemeral},
		&wire.SetData{Path: "/b", Version: 3}, &wire.Check{Path: "/c", Version: -1}}})
	step, err := ParseStep(`c multi {create /a "x" open 1} {setData /b null 3} {check /c -1} end`)
	if err != nil {
		t.Fatal(err)
	}
	got, err := encodeBody(step.Args, 0)
	if err != nil || !slices.Equal(got, e.Bytes()) {
		t.Errorf("%x, %v, want %x", got, err, e.Bytes())
	}
}

func TestParseStep_RefusesMalformedSteps(t *testing.T) {
	for _, text := range []string{"a", "a creat /x", "a create x", `a create "x`, "a create (", "a #x exists /", "a cut",
		"a create /x acl(1:world)", "a sync 99999999999", "a multi {op:x}", "a {\n  creat\n}"} {
		if step, err := ParseStep(text); err == nil {
			t.Errorf("%q was parsed as %q, want an error", text, step.Text())
		}
	}
}

// TestScripts_SurviveFormattingAndParsing checks that formatting a parsed script, or a single step, reproduces it.
func TestScripts_SurviveFormattingAndParsing(t *testing.T) {
	for _, s := range scripts(t) {
		again, err := ParseScript(s.Text())
		if err != nil || again.Text() != s.Text() {
			t.Errorf("%s: formatting and parsing changes the script (error %v), want it unchanged", s.Name, err)
		}
		for _, line := range s.Lines {
			if line.ScriptStep == nil {
				continue
			}
			if step, err := ParseStep(line.ScriptStep.Text()); err != nil || !reflect.DeepEqual(step, line.ScriptStep) {
				t.Errorf("%s: formatting and parsing %q gives %v, %v; want the same step", s.Name, line.Text, step, err)
			}
		}
	}
}

// TestScripts_EditInvalidatesChecksum checks that a hand-edited script no longer counts as confirmed by Apache
// ZooKeeper.
func TestScripts_EditInvalidatesChecksum(t *testing.T) {
	s, err := ParseScript("a connect\n< a connected\n")
	if err != nil || s.HasValidChecksum() {
		t.Fatalf("got %v, %v; want an unconfirmed script", s, err)
	}
	s.UpdateChecksum()
	same, err := ParseScript(s.Text())
	if err != nil || !same.HasValidChecksum() || same.Text() != s.Text() {
		t.Errorf("%q: %v; want it confirmed", s.Text(), err)
	}
	other, err := ParseScript(strings.Replace(s.Text(), "connected", "refused", 1))
	if err != nil || other.HasValidChecksum() {
		t.Errorf("%q: %v; want it unconfirmed", other.Text(), err)
	}
}

func TestMasks_HideNondeterministicValues(t *testing.T) {
	m := newMasks()
	m.base = 100
	stat := wire.Stat{Czxid: 101, Mzxid: 103, Ctime: 5, Mtime: 6, Version: 1, Pzxid: 101, EphemeralOwner: 77}
	want := `"x" {c@1 m@3 p@1 v=1 cv=0 av=0 len=0 kids=0 owner=s1}`
	if got := m.show(&wire.DataReply{Data: []byte("x"), Stat: stat}); got != want {
		t.Errorf("%s, want %s", got, want)
	}
	stat.EphemeralOwner, stat.Mzxid, stat.Ctime = 78, 101, 0
	want = `{c@1 m@1 p@1 v=1 cv=0 av=0 len=0 kids=0 owner=s2 ctime=0 times differ}`
	if got := m.show(&wire.StatReply{Stat: stat}); got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got := m.show(&wire.NamesReply{Names: []string{"b", "a"}}); got != `["a" "b"]` {
		t.Errorf("names are shown as %s, want them sorted", got)
	}
	// A reply with trailing bytes that package wire does not decode is rendered in hex.
	var e wire.Encoder
	(&wire.StatReply{Stat: stat}).Encode(&e)
	if got, want := m.formatBody(wire.OpExists, append(e.Bytes(), 1)), " bytes "+hex.EncodeToString(e.Bytes())+"01"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestSortEvents_SortsConsecutiveWatchEvents(t *testing.T) {
	lines := []string{"a event NodeDeleted", "a event NodeCreated", "a ping ok @1", "b event Z", "b event A"}
	sortEvents(lines)
	want := []string{"a event NodeCreated", "a event NodeDeleted", "a ping ok @1", "b event A", "b event Z"}
	if !slices.Equal(lines, want) {
		t.Errorf("got %q, want %q", lines, want)
	}
}

func TestSortedBlocks_NormalizesOrderOfFourLetterWordOutput(t *testing.T) {
	got := sortedBlocks("/b\n\t0x2\n\t0x1\n/a\n\t0x3\n\nTotal watches:3\n")
	if want := []string{"/a 0x3", "/b 0x1 0x2", "Total watches:3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestCompare_IgnoresWhichConnectionSeesAZxidFirst: in an ensemble, it is nondeterministic which idle connection first
// sees a new zxid, so the comparison ignores that. It still compares the replies themselves.
func TestCompare_IgnoresWhichConnectionSeesAZxidFirst(t *testing.T) {
	is := lineComparer("b")
	for _, lines := range [][2]string{{"c ping ok @4", "w ping ok @4"}, {"b closed", "b closed"}} {
		if !is(lines[0], lines[1]) {
			t.Errorf("the lines %q compare as different, want equal", lines)
		}
	}
	for _, lines := range [][2]string{{"c ping ok @4", "c ping ok @5"}, {"b ping ok @4", "c ping ok @4"}, {"c closed", "w closed"}} {
		if is(lines[0], lines[1]) {
			t.Errorf("the lines %q compare as equal, want different", lines)
		}
	}
}

func TestCompare_ReportsUnexplainedDifferences(t *testing.T) {
	recorded, err := ParseScript("a connect\n< a connected\na sync null\n< a sync ok @3 bytes ffffffff\na ping\n< a ping ok @3\n")
	if err != nil {
		t.Fatal(err)
	}
	played, err := ParseScript("a connect\n< a connected\na sync null\n< a sync ok @3 \"\"\na ping\n< a ping ok @4\n")
	if err != nil {
		t.Fatal(err)
	}
	differences, explained := Compare(recorded, played, false)
	if len(differences) != 1 || differences[0].StepText != "a ping" || differences[0].TroupeReplies[0] != "a ping ok @4" {
		t.Errorf("got differences %v, want only the ping", differences)
	}
	if len(explained) != 1 {
		t.Errorf("got explained differences %v, want one", explained)
	}
}

func TestShrink_MinimizesFailingSteps(t *testing.T) {
	var steps []ScriptStep
	for range 100 {
		steps = append(steps, *requestStep("a", "ping"))
	}
	steps[30] = ScriptStep{ConnName: "b", Action: "burst",
		PipelinedSteps: []ScriptStep{*requestStep("b", "ping"), *requestStep("b", "sync", "/"), *requestStep("b", "ping")}}
	steps[70] = *requestStep("c", "whoAmI")
	fails := func(steps []ScriptStep) bool {
		sync, who := false, false
		for i := range steps {
			sync = sync || slices.ContainsFunc(steps[i].PipelinedSteps, func(s ScriptStep) bool { return s.Op == "sync" })
			who = who || sync && steps[i].Op == "whoAmI"
		}
		return who
	}
	got := Shrink(steps, 1000, fails)
	if len(got) != 2 || len(got[0].PipelinedSteps) != 1 || got[0].PipelinedSteps[0].Op != "sync" || got[1].Op != "whoAmI" {
		t.Errorf("shrunk to %v, want a burst of one sync, and whoAmI", got)
	}
}

// TestGenerator_IsDeterministicPerSeed: the same seed produces the same steps, and the steps survive being formatted
// and parsed again.
func TestGenerator_IsDeterministicPerSeed(t *testing.T) {
	g, again := NewRequestGenerator(7, 20, true), NewRequestGenerator(7, 20, true)
	for range 2000 {
		step, n := g.Next()
		same, m := again.Next()
		if n != m || step.Text() != same.Text() {
			t.Fatalf("the same seed generates %s and %s, want equal steps", step.Text(), same.Text())
		}
		if read, err := ParseStep(step.Text()); err != nil || read.Text() != step.Text() {
			t.Fatalf("%s was parsed as %v, %v; want the same step", step.Text(), read, err)
		}
	}
}
