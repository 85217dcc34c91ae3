package recipe

import (
	"bytes"
	"context"
	"fmt"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// readBatchSize is the number of znodes that are read at a time.
const readBatchSize = 500

// reading is what has been read of a znode.
type reading struct {
	data     []byte
	stat     wire.Stat
	children []string
	err      error
}

func entriesOf(paths []string) []*treewalk.Entry[*reading] {
	batch := make([]*treewalk.Entry[*reading], len(paths))
	for i, znode := range paths {
		batch[i] = &treewalk.Entry[*reading]{Path: znode}
	}
	return batch
}

// readBatch reads znodes, and the children of those for which list is true. It asks for their sizes first, unless they
// are few: hundreds of large values at once would delay the reply to a ping until the client drops the connection.
func readBatch(ctx context.Context, conn *connection, batch []*treewalk.Entry[*reading], watch bool, list func(znode string) bool) error {
	const few = 4
	onReply := func(e *treewalk.Entry[*reading], reply client.Reply) {
		body, err := reply.Body()
		if err != nil {
			e.Value.err = fmt.Errorf("read %s: %w", e.Path, err)
		}
		switch body := body.(type) {
		case *wire.StatReply:
			e.DataLength = body.Stat.DataLength
		case *wire.NamesStatReply:
			e.DataLength = body.Stat.DataLength
			e.Value.children = body.Names
		case *wire.DataReply:
			e.Value.data = bytes.Clone(body.Data)
			e.Value.stat = body.Stat
		}
	}
	err := treewalk.Pipeline(ctx, conn, batch, func(e *treewalk.Entry[*reading]) []wire.Request {
		e.Value = new(reading)
		switch {
		case list(e.Path):
			return []wire.Request{&wire.GetChildren{Path: e.Path, Watch: watch, WithStat: true}}
		case len(batch) > few:
			return []wire.Request{&wire.Exists{Path: e.Path}}
		}
		return nil
	}, onReply)
	if err != nil {
		return err
	}
	return treewalk.Pipeline(ctx, conn, batch, func(e *treewalk.Entry[*reading]) []wire.Request {
		if e.Value.err != nil {
			return nil
		}
		return []wire.Request{&wire.GetData{Path: e.Path, Watch: watch}}
	}, onReply)
}
