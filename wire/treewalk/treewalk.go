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

	read     bool
	children []*Entry[T]
}

// AddChild includes a child in the walk. Children are visited in the order in which they are added.
func (e *Entry[T]) AddChild(name string) *Entry[T] {
	child := &Entry[T]{Path: strings.TrimSuffix(e.Path, "/") + "/" + name}
	e.children = append(e.children, child)
	return child
}

// readAheadBatches limits what is read before the next znode is visited, and with it the memory of a walk.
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

// readAhead reads the entries at the top of the stack, and then their descendants, level by level.
func readAhead[T any](stack []*Entry[T], batchSize int, read func([]*Entry[T]) error) error {
	var queue []*Entry[T]
	for i := len(stack) - 1; i >= 0 && len(queue) < batchSize && !stack[i].read; i-- {
		queue = append(queue, stack[i])
	}
	for done := 0; done < len(queue); {
		batch := queue[done:min(done+batchSize, len(queue))]
		if err := read(batch); err != nil {
			return err
		}
		done += len(batch)
		for _, e := range batch {
			e.read = true
			queue = append(queue, e.children[:min(len(e.children), readAheadBatches*batchSize-len(queue))]...)
		}
	}
	return nil
}

// Pipeline sends the requests for all entries of a batch at once, and waits for the replies. It calls onReply for each,
// one at a time and in order; a reply is valid only during that call. If ctx ends first, Pipeline closes the connection.
func Pipeline[T any](ctx context.Context, conn *client.Conn, batch []*Entry[T],
	requests func(*Entry[T]) []wire.Request, onReply func(*Entry[T], client.Reply)) error {
	defer context.AfterFunc(ctx, conn.Abandon)() // fails the outstanding requests
	var outstanding sync.WaitGroup
	defer outstanding.Wait()
	for _, e := range batch {
		for _, request := range requests(e) {
			outstanding.Add(1)
			err := conn.Go(request, func(reply client.Reply) {
				defer outstanding.Done()
				onReply(e, reply)
			})
			if err != nil {
				outstanding.Done()
				return err
			}
		}
	}
	outstanding.Wait()
	return context.Cause(ctx)
}
