package loadgen

import (
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"strconv"

	"troupe/wire"
	"troupe/wire/client"
)

// WideParentPath is the parent of every fifth znode of a LargeTree. The other znodes are spread over directories
// with perDirectory children each.
const WideParentPath = "/large-wide"

const (
	largeTreeRoot = "/large"
	wideEvery     = 5
	perDirectory  = 1000
)

// LargeTree is a set of up to a billion znodes, numbered from 0. It is created in multis, which is several times faster
// than single creates.
type LargeTree struct {
	ValueGenerator
	size int // number of znodes, not counting their parents
}

// NewLargeTree returns an empty tree, whose znodes get valueBytes of data.
func NewLargeTree(valueBytes int) *LargeTree {
	return &LargeTree{ValueGenerator: NewValueGenerator(valueBytes)}
}

// Len returns the number of znodes.
func (t *LargeTree) Len() int { return t.size }

// SetDataRequest returns a request that sets znode i.
func (t *LargeTree) SetDataRequest(i int, rng *rand.Rand) wire.Request {
	return &wire.SetData{Path: largePath(i), Data: t.Next(rng), Version: -1}
}

// GrowTo creates znodes until the tree has n.
func (t *LargeTree) GrowTo(ctx context.Context, addr string, n int) error {
	from, rng := t.size, rand.New(rand.NewPCG(uint64(n), 1))
	t.size = max(t.size, n)
	return ExecuteInMultis(ctx, addr, func(yield func(wire.Request) bool) {
		if from == 0 && !(yield(CreateRequest(largeTreeRoot, nil)) && yield(CreateRequest(WideParentPath, nil))) {
			return
		}
		for _, wide := range []bool{false, true} {
			for i := from; i < n; i++ {
				if (i%wideEvery == 0) != wide {
					continue
				}
				path := largePath(i)
				if parent, _ := wire.SplitPath(path); !wide && narrowIndex(i)%perDirectory == 0 && !yield(CreateRequest(parent, nil)) {
					return
				}
				if !yield(CreateRequest(path, t.Next(rng))) {
					return
				}
			}
		}
	})
}

// GrowOffline sets the tree's size to n without creating anything. It returns the paths and data of all znodes and their
// parents, in byte order of the paths, for a caller that writes a server's files.
func (t *LargeTree) GrowOffline(n int) iter.Seq2[string, []byte] {
	t.size = n
	return func(yield func(string, []byte) bool) {
		rng := rand.New(rand.NewPCG(uint64(n), 1))
		more := yield(largeTreeRoot, nil) && yield(WideParentPath, nil)
		for i := 0; i < n && more; i += wideEvery {
			more = yield(largePath(i), t.Next(rng))
		}
		for i := 0; i < n && more; i++ {
			if i%wideEvery == 0 {
				continue
			}
			path := largePath(i)
			parent, _ := wire.SplitPath(path)
			more = (narrowIndex(i)%perDirectory != 0 || yield(parent, nil)) && yield(path, t.Next(rng))
		}
	}
}

// narrowIndex returns the position of znode i among the znodes that are not children of WideParentPath.
func narrowIndex(i int) int { return i - i/wideEvery - 1 }

func largePath(i int) string {
	if i%wideEvery == 0 {
		return WideParentPath + "/" + strconv.Itoa(1e9+i)
	}
	return largeTreeRoot + "/" + strconv.Itoa(1e6+narrowIndex(i)/perDirectory) + "/" + strconv.Itoa(1e9+i)
}

// ExecuteInMultis sends writes in order, many in each multi, and fails if one of them does.
func ExecuteInMultis(ctx context.Context, addr string, writes iter.Seq[wire.Request]) error {
	const perMulti, outstanding = 200, 24 // a server applies larger multis incrementally, at twice the cost
	c, err := client.Dial(ctx, client.Options{Servers: []string{addr}, SessionTimeout: SessionTimeout})
	if err != nil {
		return err
	}
	defer c.Abandon() // cleans up on errors; has no effect after Close
	replies, open := make(chan error, outstanding), 0
	await := func(limit int) error {
		for ; open > limit; open-- {
			select {
			case err := <-replies:
				if err != nil {
					return err
				}
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		return nil
	}
	var ops []wire.Request
	send := func() error {
		multi := &wire.Multi{Ops: ops}
		ops, open = make([]wire.Request, 0, perMulti), open+1
		return c.Go(multi, func(r client.Reply) { replies <- errors.Join(r.Err(), multiError(&r)) })
	}
	for q := range writes {
		ops = append(ops, q)
		if len(ops) < perMulti {
			continue
		}
		if err := errors.Join(send(), await(outstanding-1)); err != nil {
			return err
		}
	}
	if len(ops) > 0 {
		if err := send(); err != nil {
			return err
		}
	}
	if err := await(0); err != nil {
		return err
	}
	return c.Close(ctx)
}
