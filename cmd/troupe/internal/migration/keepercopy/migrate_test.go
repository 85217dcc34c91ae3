package keepercopy

import (
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/data/subtree"
)

func TestSetCounters_RefusesOverrideThatWouldReuseSequenceNumbers(t *testing.T) {
	for _, c := range []struct {
		name             string
		cversion, lowest int32
		ephemeral        []string
	}{
		{"overflowed cversion", -5, 42, nil},
		{"cversion about to overflow", maxCounter + 1, 42, nil},
		{"usable cversion", 100, 100, nil},
		{"ephemeral child", -5, 51, []string{"/log/lock-0000000050"}},
	} {
		for _, counter := range []int32{c.lowest - 1, c.lowest} {
			source := &tree{index: map[string]int{"/log": 0}, ephemeral: c.ephemeral, nodes: []subtree.Node{
				{Path: "/log", NextSequence: c.cversion}, {Path: "/log/entry-0000000041"},
				{Path: "/log/entry-0000000041/part-0000000900"}, {Path: "/log/hash_12340000000900"}, {Path: "/log2/entry-0000000900"},
			}}
			switch err := source.setCounters(map[string]int32{"/log": counter}); {
			case counter < c.lowest && (err == nil || !strings.Contains(err.Error(), "is too low")):
				t.Errorf("%s: counter %d: error = %v, want it refused as too low", c.name, counter, err)
			case counter == c.lowest && (err != nil || source.nodes[0].NextSequence != counter):
				t.Errorf("%s: counter = %d, error = %v; want %d", c.name, source.nodes[0].NextSequence, err, counter)
			}
		}
	}
}
