package responder

import (
	"testing"

	"troupe/wire"
)

// TestReaper_DeletesNeverUsedContainersAfterTheInterval: a container that never had a child is deleted after
// NeverUsedMillis, but time before SetContainerAgeBase does not count. A container whose children were deleted goes at
// once.
func TestReaper_DeletesNeverUsedContainersAfterTheInterval(t *testing.T) {
	r := newHarness(t)
	container := func(path string) wire.Request {
		return &wire.Create{Kind: wire.OpCreateContainer, Path: path, ACL: wire.OpenACL, Mode: wire.ModeContainer}
	}
	for _, q := range []wire.Request{container("/old"), container("/used"), create("/used/x", ""), &wire.Delete{Path: "/used/x", Version: -1}} {
		r.commit(0, 0, q)
	}
	r.SetContainerAgeBase(10_000)
	for _, c := range []struct {
		now  int64
		want int
	}{{9_000, 1}, {10_000, 1}, {10_500, 1}, {10_501, 2}} {
		if got := r.FindExpiredNodes(&FindExpiredNodes{NowMillis: c.now, Max: 9, NeverUsedMillis: 500}, noPause); len(got.Nodes) != c.want {
			t.Errorf("at %d: %+v, want %d", c.now, got.Nodes, c.want)
		}
	}
	if got := r.FindExpiredNodes(&FindExpiredNodes{NowMillis: 1 << 40, Max: 9}, noPause); len(got.Nodes) != 1 {
		t.Errorf("with TTL znodes disabled, got %+v; want one znode", got.Nodes)
	}
}

func noPause(int) {}
