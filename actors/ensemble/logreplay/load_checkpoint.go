package logreplay

import (
	"errors"
	"fmt"

	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// Loading is pipelined over two goroutines. The producer reads and decodes batches of batchSize items or batchBytes
// bytes, and runs at most batchesAhead batches ahead of the consumer.
const (
	batchSize    = 512
	batchBytes   = 128 << 10
	batchesAhead = 4
)

// errAbandoned stops the producer after the consumer has failed.
var errAbandoned = errors.New("loading of the checkpoint was cancelled")

// pipeline runs the producer read in a goroutine, and passes each item to the consumer use, in order. The producer calls
// emit with each item and its size.
func pipeline[T any](read func(emit func(item T, bytes int) error) error, use func(*T) error) error {
	batches := make(chan []T, batchesAhead)
	stop := make(chan struct{})
	var unread error
	go func() {
		defer close(batches)
		batch := make([]T, 0, batchSize)
		size := 0
		give := func() error {
			select {
			case batches <- batch:
				batch = make([]T, 0, batchSize)
				size = 0
				return nil
			case <-stop:
				return errAbandoned
			}
		}
		unread = read(func(v T, bytes int) error {
			batch = append(batch, v)
			size = size + bytes
			if len(batch) < batchSize && size < batchBytes {
				return nil
			}
			return give()
		})
		if unread == nil {
			unread = give()
		}
	}()
	defer func() { // stop the producer even if the consumer panics
		close(stop)
		for range batches { // drain the channel until the producer has exited
		}
	}()
	for batch := range batches {
		for i := range batch {
			if err := use(&batch[i]); err != nil {
				return err
			}
		}
	}
	return unread
}

// loadSnapshot loads the checkpoint's nodes and sessions into a tree, and finds its newest write.
func loadSnapshot(state *snapshot.Snapshot, newest *lastWrite) (*znode.Loader, error) {
	l := znode.NewLoader()
	sessions := make(map[wire.SessionID]schema.Session)
	if err := loadNodes(state, l, sessions, newest); err != nil {
		return nil, err
	}
	for id, s := range sessions {
		l.AddSession(id, s)
	}
	return l, nil
}

func unpackSession(into map[wire.SessionID]schema.Session) func(id int64, value []byte) error {
	return func(id int64, value []byte) error {
		s, err := schema.UnpackSession(value)
		if err != nil {
			return fmt.Errorf("%w: cannot load session 0x%x from the checkpoint: %w", persistence.ErrDamaged, uint64(id), err)
		}
		into[wire.SessionID(id)] = *s
		return nil
	}
}
