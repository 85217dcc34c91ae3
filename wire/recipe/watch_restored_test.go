package recipe_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// After a restore, a znode can reach a version again with other data. The second server stands for the restored one.
func TestWatchChanges_ReportsOtherDataAtTheSameVersion(t *testing.T) {
	t.Parallel()
	original, restored := inmemory.Start(t), inmemory.Start(t)
	write := func(server, data string, otherWrites int) {
		writer := connect(t, server)
		create(t, writer, "/t", "")
		set := func(znode string) {
			_, err := conn(t, writer).Do(t.Context(), &wire.SetData{Path: znode, Data: []byte(data), Version: -1})
			require.NoError(t, err)
		}
		for range otherWrites {
			set("/")
		}
		set("/t")
	}
	write(original.Addr(), "before", 0)
	write(restored.Addr(), "after", 50)

	var target atomic.Value
	target.Store(original.Addr())
	c := connect(t, original.Addr(), recipe.WithClientOptions(client.Options{Dial: func(ctx context.Context, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", target.Load().(string))
	}}))
	expect := follow(t, func(yield func(string, error) bool) {
		for changes, err := range c.WatchChanges(t.Context(), "/t") {
			data := ""
			for _, change := range changes {
				data = string(change.Data)
			}
			yield(data, err)
		}
	})
	expect("before")
	target.Store(restored.Addr())
	original.Kill()
	expect("after")
}
