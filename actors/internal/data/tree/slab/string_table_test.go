package slab

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// TestStringTable_MatchesAMapDespiteCollisions: the table behaves like a map from strings to numbers, also if many
// strings have the same hash.
func TestStringTable_MatchesAMapDespiteCollisions(t *testing.T) {
	for _, narrow := range []uint32{0, ^uint32(3)} {
		rnd, texts, want := rand.New(rand.NewPCG(2, uint64(narrow))), StringTable{ignoredHashBits: narrow}, map[string]uint32{}
		for step := range 20_000 {
			s := strings.Repeat(string(rune('a'+rnd.IntN(26))), rnd.IntN(40)*rnd.IntN(20))
			n := texts.Find(s)
			if n != want[s] || texts.Len() != len(want) {
				t.Fatalf("step %d: %.20q is %d, not %d, of %d, not %d", step, s, n, want[s], texts.Len(), len(want))
			}
			if n == 0 {
				n = texts.Add(s)
				*texts.UserValue(n), want[s] = uint32(len(s)), n
				texts.pages.toleratedGarbage = 4 << 10
				continue
			}
			if texts.Text(n) != s || *texts.UserValue(n) != uint32(len(s)) {
				t.Fatalf("step %d: id %d has string %.20q and value %d, want %.20q and %d", step, n, texts.Text(n), *texts.UserValue(n), s, len(s))
			}
			if step%2000 < 1200 || rnd.IntN(3) > 0 {
				texts.Remove(n)
				delete(want, s)
			}
		}
		if texts.pages.size > 2*texts.pages.liveBytes+pageSize+texts.pages.toleratedGarbage {
			t.Errorf("the pages have %d bytes for %d bytes of live strings, want at most about twice that", texts.pages.size, texts.pages.liveBytes)
		}
		for _, n := range want {
			texts.Remove(n)
		}
		if texts.Len() != 0 || texts.pages.size != 0 {
			t.Errorf("%d strings are left, want no strings and no pages", texts.Len())
		}
	}
}
