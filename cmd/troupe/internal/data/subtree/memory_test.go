package subtree

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"troupe/wire"
)

func setRunBytes(t *testing.T, n int) {
	old := runBytes
	runBytes = n
	t.Cleanup(func() { runBytes = old })
}

func TestTable_SortsStablyWithAndWithoutATemporaryFile(t *testing.T) {
	setRunBytes(t, 300)
	dir := t.TempDir()
	for _, tmp := range []string{dir, dir + "/missing"} {
		t.Setenv("TMPDIR", tmp)
		random, rows := rand.New(rand.NewPCG(1, 2)), &table[Change, *Change]{spool: new(spool)}
		var want []*Change
		for i := range 1000 {
			c := &Change{Detail: fmt.Sprint(i)}
			for range 1 + random.IntN(3) {
				c.Path += []string{"/a", "/a-b", "/b"}[random.IntN(3)]
			}
			rows.add(c)
			want = append(want, c)
		}
		slices.SortStableFunc(want, func(a, b *Change) int { return slices.Compare(strings.Split(a.Path, "/"), strings.Split(b.Path, "/")) })
		if got := slices.Collect(rows.all); !reflect.DeepEqual(got, want) || (rows.spool.size > 0) != (tmp == dir) {
			t.Errorf("%s: got %d rows and a file of %d bytes, want %d sorted rows", tmp, len(got), rows.spool.size, len(want))
		}
	}
	if left := must(os.ReadDir(dir)); len(left) > 0 {
		t.Errorf("the temporary directory has %v, want nothing", left)
	}
}

func TestNewPlan_FailsIfItsTemporaryFileCannotBeRead(t *testing.T) {
	setRunBytes(t, 1000)
	nodes := must(ParseExport(bytes.NewReader(export(t, sample()...))))
	if err := nodes.spool.file.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := NewPlan(t.Context(), connect(t, server(t)), nodes, Options{}); err == nil || !strings.Contains(err.Error(), "temporary file") {
		t.Errorf("error = %v, want one about the temporary file", err)
	}
}

func TestImport_AppliesAShuffledFileOfManyRuns(t *testing.T) {
	setRunBytes(t, 1000)
	shuffled, o := sample(), server(t)
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(shuffled), reflect.Swapper(shuffled))
	nodes := must(ParseExport(bytes.NewReader(export(t, shuffled...))))
	must(must(NewPlan(t.Context(), connect(t, o), nodes, Options{ExactSequenceCounters: true})).Apply(t.Context()))
	if got := withoutAversions(walk(t, connect(t, o, "digest:super:test"), "/app")); !reflect.DeepEqual(got, withoutAversions(sample())) {
		t.Errorf("got %d znodes from %+v, want the sample", len(got), got[0])
	}
}

// heapMeter finds the most memory that is reachable at any of its samples, beyond that at the first.
type heapMeter struct{ first, most int64 }

func (m *heapMeter) sample() {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	m.first = cmp.Or(m.first, int64(stats.HeapAlloc))
	m.most = max(m.most, int64(stats.HeapAlloc)-m.first)
}

func TestImport_MemoryDoesNotFollowTheFile(t *testing.T) {
	const znodes, limit = 40_000, 4 << 20 // in memory, they would take ten times the limit
	setRunBytes(t, 256<<10)
	c, heap, data := connect(t, server(t)), new(heapMeter), strings.Repeat("x", 200)
	heap.sample()
	in, out := io.Pipe()
	go func() {
		for i := range znodes {
			fmt.Fprintf(out, "/q/n-%010d:\n  acl: world:anyone:cdrwa\n  data: %s\n", i, data)
		}
		out.Close()
	}()
	nodes := must(ParseExport(in))
	heap.sample()
	plan := must(NewPlan(t.Context(), c, nodes, Options{}))
	in, out = io.Pipe()
	go func() { out.CloseWithError(plan.Save(Origin{}).Write(out)) }()
	approved := must(NewPlan(t.Context(), c, nodes, Options{Approved: must(ParseSavedPlan(in))}))
	steps := 0
	for batch := range (&applier{Plan: approved}).multis(&approved.writes) {
		if steps += len(batch); steps == znodes+1 {
			heap.sample()
		}
	}
	if heap.most > limit || steps != znodes+1 {
		t.Errorf("%d steps took %d bytes, want %d in at most %d", steps, heap.most, znodes+1, limit)
	}
}

func TestSplitExport_SplitsEveryLayoutBetweenZnodes(t *testing.T) {
	const znodes = 1500
	data := strings.Repeat("x", 3*chunkBytes/znodes)
	text := func(open, znode, separator, end string) string {
		all := make([]string, znodes)
		for i := range all {
			all[i] = fmt.Sprintf(znode, i, data)
		}
		return open + strings.Join(all, separator) + end
	}
	const fields, jsonZnode = ":\n  acl: world:anyone:r\n  data: %s\n", `"/n%04d": {"acl": ["world:anyone:r"], "data": "%s"}`
	plain, wide := text("", "/n%04d"+fields, "", ""), []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(plain)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, layout := range []struct {
		name, text string
		lastLine   int
		isWhole    bool
	}{
		{name: "plain", text: plain, lastLine: 3*znodes - 2},
		{name: "UTF-16", text: string(wide), lastLine: 3*znodes - 2},
		{name: "CR", text: strings.ReplaceAll(plain, "\n", "\r"), lastLine: 3*znodes - 2},
		{name: "quoted paths", text: text("", `"/앱 %04d"`+fields, "", ""), lastLine: 3*znodes - 2},
		{name: "JSON in one line", text: text("{", jsonZnode, ",", "}"), lastLine: 1},
		{name: "JSON in lines", text: text("{\r\n", jsonZnode, ",\r\n", "\r\n}\r\n"), lastLine: znodes + 1},
		{name: "YAML in braces", text: text("# not JSON\n{\n", jsonZnode, ",\n", "}"), lastLine: znodes + 2, isWhole: true},
		{name: "comments in braces", text: text("{\n", jsonZnode, ", # a comment\n", "}"), lastLine: znodes + 1, isWhole: true},
		{name: "a brace in a comment", text: "# {\n" + plain, lastLine: 3*znodes - 1},
	} {
		largest := 0
		err := splitExport(strings.NewReader(layout.text), func(chunk []byte) error { largest = max(largest, len(chunk)); return nil })
		if err != nil || largest > chunkBytes*11/10 != layout.isWhole {
			t.Errorf("%s: the largest chunk has %d bytes, error %v", layout.name, largest, err)
		}
		if got := must(parse([]byte(layout.text))); len(got) != znodes || got[znodes-1].Line != layout.lastLine {
			t.Errorf("%s: got %d znodes up to line %d, want %d up to line %d", layout.name, len(got), got[len(got)-1].Line, znodes, layout.lastLine)
		}
	}
}

func TestWalk_MemoryDoesNotFollowTheTree(t *testing.T) {
	const large, limit = 100, 32 << 20
	c, heap, data := connect(t, server(t)), new(heapMeter), make([]byte, 900<<10)
	for i := range large {
		must(c.conn.Create(t.Context(), fmt.Sprint("/n", i), data, wire.OpenACL, wire.ModePersistent))
		must(c.conn.Create(t.Context(), fmt.Sprint("/n", i, "/child"), nil, wire.OpenACL, wire.ModePersistent))
	}
	heap.sample()
	znodes, size := 0, 0
	err := c.Walk(t.Context(), "/", nil, func(n Node, _ wire.Stat) error {
		if znodes, size = znodes+1, size+len(n.Data); znodes%50 == 2 {
			heap.sample()
		}
		return nil
	})
	if err != nil || znodes != 2*large+1 || size != large*len(data) || heap.most > limit {
		t.Errorf("%d znodes with %d bytes took %d bytes, error %v; want all in at most %d", znodes, size, heap.most, err, limit)
	}
}
