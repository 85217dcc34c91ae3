package tree

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

func TestSequenceWarning_NamesTheZnodeBeforeAndAtTheEnd(t *testing.T) {
	var log logtest.Buffer
	tree := New(Options{Tree: znode.New(), Log: zerolog.New(&log)})
	create := &wire.Create{Kind: wire.OpCreate, Path: "/lock", ACL: wire.OpenACL}
	createChild := &wire.Create{Kind: wire.OpCreate, Path: "/lock/a", ACL: wire.OpenACL}
	deleteChild := &wire.Delete{Path: "/lock/a", Version: -1}
	raise := func(to int32) wire.Request {
		return &wire.Multi{Ops: []wire.Request{&wire.RaiseVersions{Path: "/lock", NextSequence: to}}}
	}
	seen := 0
	for i, step := range []struct {
		request   wire.Request
		wantLog   string
		wantCount int
	}{
		{create, "", 0},
		{raise(1_717_986_915), "", 0},
		{createChild, "sequence_counter_near_limit /lock", 1},
		{deleteChild, "", 1},
		{raise(math.MaxInt32 - 1), "", 1},
		{createChild, "sequence_counter_wrapped /lock", 1},
		{deleteChild, "", 1},
		{&wire.Delete{Path: "/lock", Version: -1}, "", 0},
		{create, "", 0},
		{createChild, "", 0},
	} {
		mustApply(t, tree, step.request)
		tree.reportHighCounters(nil, &Commit{})
		var logged []string
		for _, e := range log.Entries(t)[seen:] {
			logged = append(logged, fmt.Sprint(e["code"], " ", e["path"]))
			seen++
		}
		if count := tree.Stats().HighSequenceCounters; strings.Join(logged, ", ") != step.wantLog || count != step.wantCount {
			t.Errorf("step %d: logged %q and counted %d, want %q and %d", i, logged, count, step.wantLog, step.wantCount)
		}
	}
}
