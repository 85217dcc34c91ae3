package loadgen

import (
	"math"
	"math/rand/v2"
	"sort"
)

// KeyChooser draws random key indexes, counted from 0. All sessions may share it, each with its own random source.
type KeyChooser struct {
	NumKeys int
	// cumulative[i] is the chance that a key is at most i; nil if all keys have the same chance.
	cumulative []float64
}

// NewKeyChooser returns a chooser among n keys. Key i is drawn with a probability proportional to 1/(i+1)^skew (Zipf's
// law); a skew of 0 gives a uniform distribution.
func NewKeyChooser(n int, skew float64) *KeyChooser {
	k := &KeyChooser{NumKeys: n}
	if skew == 0 {
		return k
	}
	total := 0.0
	for i := range n {
		total += math.Pow(float64(i+1), -skew)
		k.cumulative = append(k.cumulative, total)
	}
	for i := range k.cumulative {
		k.cumulative[i] /= total
	}
	return k
}

// Next draws a key.
func (k *KeyChooser) Next(rng *rand.Rand) int {
	if k.cumulative == nil {
		return rng.IntN(k.NumKeys)
	}
	return min(sort.SearchFloat64s(k.cumulative, rng.Float64()), k.NumKeys-1)
}
