//go:build integration

package actors

import (
	"go/parser"
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/supervise"
)

// treeLine matches a line of the supervision tree in doc.go, and captures the kind of actor.
var treeLine = regexp.MustCompile(`^([|' -]*?)(\w+)( x \w)?   `)

// TestSupervisionTree_MatchesDoc compares doc.go with the actors of the
// servers of an ensemble, one of which has a client.
func TestSupervisionTree_MatchesDoc(t *testing.T) {
	f, err := parser.ParseFile(token.NewFileSet(), "doc.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	drawn := map[string]bool{}
	var path []string
	for line := range strings.Lines(f.Doc.Text()) {
		line, isDrawing := strings.CutPrefix(line, "\t")
		m := treeLine.FindStringSubmatch(line)
		if !isDrawing || m == nil {
			continue
		}
		depth := len(m[1]) / 3
		path = append(path[:min(depth, len(path))], m[2])
		if len(path) != depth+1 {
			t.Fatalf("doc.go: %q has no parent in the supervision tree", line)
		}
		drawn[strings.Join(path, "/")] = true
	}
	e := newEnsemble(t, 3)
	e.startAll()
	openSession(t, e.servers[e.leader()])
	spawned := map[string]bool{}
	for _, s := range e.servers {
		for _, shard := range s.current().system.ProcessRegistry.LocalPIDs.LocalPIDs {
			for _, id := range shard.Keys() {
				var kinds []string
				for part := range strings.SplitSeq(id, "/") {
					kinds = append(kinds, supervise.ActorKind(part))
				}
				if kinds[0] == "server" {
					spawned[strings.Join(kinds, "/")] = true
				}
			}
		}
	}
	if len(drawn) < 7 || !maps.Equal(drawn, spawned) {
		t.Errorf("the supervision tree in doc.go is %v, but a running server has %v", slices.Sorted(maps.Keys(drawn)), slices.Sorted(maps.Keys(spawned)))
	}
}
