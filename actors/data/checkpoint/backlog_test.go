package checkpoint

import (
	"fmt"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestBacklog_OnlyOverwrittenLargeValuesDeferACheckpoint(t *testing.T) {
	value := make([]byte, 1<<20)
	set := func(key, size int) wire.Request {
		return &wire.SetData{Path: fmt.Sprint("/", key), Data: value[:size], Version: -1}
	}
	for _, c := range []struct {
		name    string
		request func(i int) wire.Request
		wantMiB int64
	}{
		{"a few large values", func(i int) wire.Request { return set(i%20, 900_000) }, 96},
		{"a few large values in multis", func(i int) wire.Request { return &wire.Multi{Ops: []wire.Request{set(0, 10), set(1+i%20, 100_000)}} }, 96},
		{"many large values", func(i int) wire.Request { return set(i, 900_000) }, 32},
		{"large creates", func(int) wire.Request {
			return &wire.Create{Kind: wire.OpCreate, Path: "/a", Data: value, ACL: wire.OpenACL}
		}, 32},
		{"one small value", func(int) wire.Request { return set(0, 10_000) }, 32},
		{"small values in large multis", func(int) wire.Request { return &wire.Multi{Ops: []wire.Request{set(0, 20_000), set(0, 20_000)}} }, 32},
	} {
		var b Backlog
		var e wire.Encoder
		for i := 0; b.Bytes() < MaxBytes; i++ {
			request := c.request(i)
			e.Reset()
			e.EncodeRequest(request)
			b.Add(&schema.Record{Op: request.Op(), Body: e.Bytes()})
		}
		if got := b.loggedBytes >> 20; got != c.wantMiB {
			t.Errorf("%s: a checkpoint is due after %d MiB, want %d", c.name, got, c.wantMiB)
		}
	}
}
