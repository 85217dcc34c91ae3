package loadgen

import (
	"context"
	"fmt"
	"math/rand/v2"

	"troupe/wire"
)

const (
	numParents   = 200       // number of parent znodes over which a tree is spread
	fillSessions = 10        // number of sessions that create a tree's znodes in parallel
	noiseSize    = 256 << 10 // bytes of random data from which values are sliced
)

// ValueGenerator generates incompressible random data of one size for znodes.
type ValueGenerator struct {
	randomBytes []byte
	Size        int // size of each value, in bytes
}

// NewValueGenerator returns a generator of values with the given size in bytes.
func NewValueGenerator(size int) ValueGenerator {
	v := ValueGenerator{make([]byte, noiseSize+size), size}
	for i := range v.randomBytes {
		v.randomBytes[i] = byte(rand.Uint32())
	}
	return v
}

// Next draws a value. Callers must not change it.
func (v *ValueGenerator) Next(rng *rand.Rand) []byte {
	at := rng.IntN(noiseSize)
	return v.randomBytes[at : at+v.Size]
}

// UniqueRoot returns a path that no other run uses.
func UniqueRoot() string { return fmt.Sprintf("/bench-%08x", rand.Uint32()) }

// CreateRequest is the request for a persistent znode with an open ACL.
func CreateRequest(path string, data []byte) wire.Request {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: data, ACL: wire.OpenACL}
}

// GrowingTree is a set of znodes on a server that a benchmark grows step by step.
type GrowingTree struct {
	addrs  []string
	root   string
	values ValueGenerator
	size   int // number of znodes, not counting their parents
}

// NewGrowingTree creates the root and the parent znodes of an empty tree. Each znode that GrowTo adds has valueBytes of
// data.
func NewGrowingTree(ctx context.Context, addrs []string, valueBytes int) (*GrowingTree, error) {
	t := &GrowingTree{addrs: addrs, root: UniqueRoot(), values: NewValueGenerator(valueBytes)}
	inner := []wire.Request{CreateRequest(t.root, nil)}
	for i := range numParents {
		inner = append(inner, CreateRequest(t.parent(i), nil))
	}
	return t, Execute(ctx, addrs, SourceOf(inner))
}

// GrowTo creates znodes until the tree has n.
func (t *GrowingTree) GrowTo(ctx context.Context, n int) error {
	scripts := make([]RequestSource, fillSessions)
	for i := range scripts {
		rng, next := rand.New(rand.NewPCG(uint64(i), 1)), t.size+i
		scripts[i] = func() wire.Request {
			if next >= n {
				return nil
			}
			next += fillSessions
			return CreateRequest(t.path(next-fillSessions), t.values.Next(rng))
		}
	}
	t.size = max(t.size, n)
	return Execute(ctx, t.addrs, scripts...)
}

func (t *GrowingTree) parent(i int) string { return fmt.Sprintf("%s/c%d", t.root, i%numParents) }

func (t *GrowingTree) path(i int) string { return fmt.Sprintf("%s/%d", t.parent(i), i) }

// MeanPathLength is the mean length of the znodes' paths, in bytes.
func (t *GrowingTree) MeanPathLength() float64 {
	total := 0
	for i := range t.size {
		total += len(t.path(i))
	}
	return float64(total) / float64(t.size)
}
