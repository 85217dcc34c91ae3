package treewalk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"troupe/wire"
	"troupe/wire/client"
)

func TestWalk_VisitsDepthFirstAndReadsAheadInBoundedBatches(t *testing.T) {
	const batchSize, fanOut, depth = 8, 5, 4
	var visited []string
	reads, batches := 0, 0
	err := Walk(&Entry[int]{Path: "/"}, batchSize, func(batch []*Entry[int]) error {
		reads, batches = reads+len(batch), batches+1
		if len(batch) > batchSize || reads-len(visited) > depth*readAheadBatches*batchSize {
			return fmt.Errorf("a batch of %d, with %d entries read and %d visited", len(batch), reads, len(visited))
		}
		for _, e := range batch {
			for i := 0; i < fanOut && e.Value < depth; i++ {
				e.AddChild(fmt.Sprint(i)).Value = e.Value + 1
			}
		}
		return nil
	}, func(e *Entry[int]) error {
		visited = append(visited, e.Path)
		return nil
	})
	const want = 1 + 5 + 25 + 125 + 625
	if err != nil || len(visited) != want || reads != want || batches > want/batchSize+2*depth {
		t.Fatalf("error %v, %d visits, %d reads in %d batches; want %d of each, batched", err, len(visited), reads, batches, want)
	}
	if !slices.IsSorted(visited) || visited[4] != strings.Repeat("/0", depth) {
		t.Errorf("the order begins with %q, want depth first", visited[:10])
	}
}

// heldReplies is a Sender whose replies the test sends.
type heldReplies chan func(client.Reply)

func (h heldReplies) Go(_ wire.Request, done func(client.Reply)) error {
	h <- done
	return nil
}

func TestPipeline_AsksForLargeValuesAFewAtATimeAndIgnoresRepliesAfterItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		batch := make([]*Entry[int], 100)
		for i := range batch {
			batch[i] = &Entry[int]{DataLength: 1 << 20}
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		conn, ended := make(heldReplies, len(batch)), make(chan error)
		replies := 0
		go func() {
			ended <- Pipeline(ctx, conn, batch, func(*Entry[int]) []wire.Request { return []wire.Request{&wire.GetData{}} },
				func(*Entry[int], client.Reply) { replies++ })
		}()
		answer := func() {
			synctest.Wait()
			if len(conn) != 4 {
				t.Errorf("%d MiB are outstanding, want 4", len(conn))
			}
			for range len(conn) {
				(<-conn)(client.Reply{})
			}
		}
		answer()
		synctest.Wait()
		cancel()
		err := <-ended
		answer()
		if !errors.Is(err, context.Canceled) || replies != 4 {
			t.Errorf("got %v after %d replies, want Canceled after 4", err, replies)
		}
	})
}
