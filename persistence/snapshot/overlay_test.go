package snapshot

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
)

// Of five znodes and sessions, the second and fourth are stored. The test leaves, writes or deletes each, in all combinations.
func TestOverlay_ReadsAsIfTheChangesWereCommitted(t *testing.T) {
	s := mustOpenState(t, "state", ldb.Options{Open: faultfs.New(1, nil).Open})
	old := []byte("old")
	mustCommit(t, s, &Checkpoint{Zxid: 1, Sessions: []SessionValue{{1, old}, {3, old}},
		Nodes: disktest.Znodes(disktest.Node{Path: "/1", Value: old}, disktest.Node{Path: "/3", Value: old})})
	for combination := range 3 * 3 * 3 * 3 * 3 {
		want := map[string][]byte{"/1": old, "/3": old}
		changes := &Checkpoint{Zxid: 2}
		var nodes []disktest.Node
		for id := range int64(5) {
			if choice := combination % 3; choice < 2 {
				n := disktest.Node{Path: fmt.Sprint("/", id), Value: [][]byte{nil, []byte("new")}[choice]}
				nodes = append(nodes, n)
				changes.Sessions = append(changes.Sessions, SessionValue{id, n.Value})
				want[n.Path] = n.Value
			}
			combination /= 3
		}
		changes.Nodes = disktest.Znodes(nodes...)
		base, err := s.Export()
		require.NoError(t, err)
		checkReader(t, NewOverlay(base, changes), want)
	}
}

// checkReader expects a session N with the value of each znode /N. A nil value stands for a deleted one.
func checkReader(t *testing.T, r Reader, values map[string][]byte) {
	t.Helper()
	defer r.Close()
	var want, nodes, sessions []string
	for _, path := range slices.Sorted(maps.Keys(values)) {
		if got, err := r.Node(path); err != nil || !slices.Equal(got, values[path]) {
			t.Fatalf("Node(%s) = %q, %v; want %q", path, got, err, values[path])
		}
		if values[path] != nil {
			want = append(want, fmt.Sprintf("%s=%s", path, values[path]))
		}
	}
	require.NoError(t, r.ForEachEntry(func(path string, value []byte) error {
		nodes = append(nodes, fmt.Sprintf("%s=%s", path, value))
		return nil
	}, func(id int64, value []byte) error {
		sessions = append(sessions, fmt.Sprintf("/%d=%s", id, value))
		return nil
	}))
	slices.Sort(sessions)
	if !slices.Equal(nodes, want) || !slices.Equal(sessions, want) {
		t.Fatalf("znodes = %v, sessions = %v; want %v", nodes, sessions, want)
	}
}
