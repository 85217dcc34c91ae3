package recipecmd

import (
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
)

func TestSubtreeFiles_ChangesGiveTheFilesOfAFreshStart(t *testing.T) {
	for seed, root := range []string{"/", "/conf"} {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		znodes := map[string][]byte{}
		lookup := func(znode string) ([]byte, bool) {
			data, exists := znodes[znode]
			return data, exists
		}
		followed := newSubtreeFiles(root)
		for step := range 2000 {
			changed := map[string]bool{}
			for range 1 + random.IntN(6) {
				znode := root
				for range random.IntN(4) {
					znode = path.Join(znode, []string{"a", "a", "b", ".git", "zknode.data"}[random.IntN(5)])
				}
				if _, hasParent := znodes[path.Dir(znode)]; random.IntN(12) > 0 && (hasParent || znode == root) {
					znodes[znode] = [][]byte{nil, {}, []byte("1"), []byte("2")}[random.IntN(4)]
					changed[znode] = true
					continue
				}
				for other := range znodes {
					if strings.HasPrefix(other+"/", strings.TrimSuffix(znode, "/")+"/") {
						delete(znodes, other)
						changed[other] = true
					}
				}
			}
			followed.apply(changed, lookup)
			fresh, all := newSubtreeFiles(root), map[string]bool{}
			for znode := range znodes {
				all[znode] = true
			}
			fresh.apply(all, lookup)
			if !followed.tree.Equal(fresh.tree) || followed.describeOmitted() != fresh.describeOmitted() {
				t.Fatalf("seed %d, step %d: %v, want %v", seed, step, followed.tree.Entries, fresh.tree.Entries)
			}
			if slices.ContainsFunc(slices.Collect(maps.Keys(fresh.tree.Entries)), func(name string) bool { return strings.Contains(name, ".git") }) {
				t.Fatalf("seed %d, step %d: %v has .git", seed, step, fresh.tree.Entries)
			}
		}
	}
}
