// Package treewalk walks the tree of a running server. It decides which znodes are read together and in which order they
// are visited; the caller decides what to read of them, and what an error means.
package treewalk

import (
	"context"
	"slices"
	"strings"
	"sync"

	"troupe/wire"
	"troupe/wire/client"
)

// Entry is a znode of a walk, with what the caller has read of it.
type Entry[T any] struct {
	Path  string
	Value T
	// DataLength is set by a caller that knows it, and is going to read the data: see Pipeline.
	DataLength int32

	read     bool
	children []*Entry[T]
}

// AddChild includes a child in the walk. Children are visited in the order in which they are added.
func (e *Entry[T]) AddChild(name string) *Entry[T] {
	child := &Entry[T]{Path: strings.TrimSuffix(e.Path, "/") + "/" + name}
	e.children = append(e.children, child)
	return child
}

// readAheadBatches limits how far beyond the next znode a walk looks for unread ones, and with it the memory of a walk.
const readAheadBatches = 4

// Walk visits root and its descendants depth first. It calls read for up to batchSize entries at a time, which fills in
// their values and adds their children. The result is no snapshot: it may contain concurrent writes.
func Walk[T any](root *Entry[T], batchSize int, read func([]*Entry[T]) error, visit func(*Entry[T]) error) error {
	return WalkBelow(&Entry[T]{children: []*Entry[T]{root}}, batchSize, read, visit)
}

// WalkBelow is like Walk for the children that have been added to parent, which itself is neither read nor visited.
func WalkBelow[T any](parent *Entry[T], batchSize int, read func([]*Entry[T]) error, visit func(*Entry[T]) error) error {
	stack := slices.Clone(parent.children)
	slices.Reverse(stack)
	for len(stack) > 0 {
		top := len(stack) - 1
		e := stack[top]
		if !e.read {
			if err := readAhead(stack, batchSize, read); err != nil {
				return err
			}
		}
		if err := visit(e); err != nil {
			return err
		}
		slices.Reverse(e.children)
		stack[top] = nil
		stack = append(stack[:top], e.children...)
		e.children = nil // the caller may keep the entry, which must not keep the whole subtree
	}
	return nil
}

// readAhead reads the unread entries that will be visited next. It looks below those that are read already, or a tree with
// ten children in each znode would be read ten at a time.
func readAhead[T any](stack []*Entry[T], batchSize int, read func([]*Entry[T]) error) error {
	var batch []*Entry[T]
	passed := 0
	var collect func(*Entry[T]) (more bool)
	collect = func(e *Entry[T]) bool {
		if !e.read {
			e.read = true
			batch = append(batch, e)
			return len(batch) < batchSize
		}
		for _, child := range e.children {
			if !collect(child) {
				return false
			}
		}
		passed++
		return passed < readAheadBatches*batchSize
	}
	for _, e := range slices.Backward(stack) {
		if !collect(e) {
			break
		}
	}
	return read(batch)
}

// Sender is a client.Conn or a client.Session.
type Sender interface {
	Go(wire.Request, func(client.Reply)) error
}

// maxOutstandingBytes limits the data that a Pipeline has asked for. Apache ZooKeeper keeps unsent replies in its heap, and the
// reply to a ping waits behind them.
const maxOutstandingBytes = 4 << 20

// Pipeline sends the requests for all entries of a batch at once, as far as their DataLength allows, and waits for the
// replies. It calls onReply for each, one at a time and in order; a reply is valid only during that call. If ctx ends first,
// the remaining replies are ignored, and the connection stays usable.
func Pipeline[T any](ctx context.Context, conn Sender, batch []*Entry[T],
	requests func(*Entry[T]) []wire.Request, onReply func(*Entry[T], client.Reply)) error {
	var mu sync.Mutex // keeps onReply from running after the return
	returned := false
	defer func() {
		mu.Lock()
		defer mu.Unlock()
		returned = true
	}()
	for len(batch) > 0 && ctx.Err() == nil {
		var outstanding sync.WaitGroup
		var err error
		for bytes := 0; len(batch) > 0 && bytes < maxOutstandingBytes && err == nil; batch = batch[1:] {
			e := batch[0]
			bytes += int(e.DataLength)
			for _, request := range requests(e) {
				outstanding.Add(1)
				err = conn.Go(request, func(reply client.Reply) {
					defer outstanding.Done()
					mu.Lock()
					defer mu.Unlock()
					if !returned {
						onReply(e, reply)
					}
				})
				if err != nil {
					outstanding.Done()
					break
				}
			}
		}
		answered := make(chan struct{})
		go func() {
			outstanding.Wait()
			close(answered)
		}()
		select {
		case <-answered:
		case <-ctx.Done():
		}
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}
