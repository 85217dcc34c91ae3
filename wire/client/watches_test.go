package client

import (
	"reflect"
	"testing"

	"troupe/wire"
)

func TestWatches_RemovingOneTypeKeepsOthers(t *testing.T) {
	all := WatchSet{Data: true, Child: true, Persistent: true, Recursive: true}
	for kind, want := range map[wire.WatcherType]WatchSet{
		wire.WatcherChildren:   {Data: true, Persistent: true, Recursive: true},
		wire.WatcherData:       {Child: true, Persistent: true, Recursive: true},
		wire.WatcherPersistent: {Data: true, Child: true, Recursive: true},
		wire.WatcherRecursive:  {Data: true, Child: true, Persistent: true},
		wire.WatcherAny:        {},
	} {
		w := newWatches()
		for _, set := range []pathSet{w.data, w.child, w.persistent, w.recursive} {
			set["/a"] = struct{}{}
		}
		if got := w.watchesOn("/a"); got != all {
			t.Fatalf("watches = %+v, want %+v", got, all)
		}
		w.onReply(&wire.Watches{Kind: wire.OpRemoveWatches, Path: "/a", Type: kind}, nil)
		if got := w.watchesOn("/a"); got != want {
			t.Errorf("type %d removed: %+v are left, want %+v", kind, got, want)
		}
	}
}

// The client must track every request that can set a watch, so that it can set the watch again after a reconnect.
func TestWatches_TracksEveryWatchRequest(t *testing.T) {
	for op := wire.OpCode(-20); op < 520; op++ {
		q := wire.NewRequest(op)
		if q == nil {
			continue
		}
		if wants := reflect.ValueOf(q).Elem().FieldByName("Watch"); wants.IsValid() {
			wants.SetBool(true)
			w := newWatches()
			w.onReply(q, nil)
			if len(w.data)+len(w.child) == 0 {
				t.Errorf("a watch that %v sets is not noted", op)
			}
		}
	}
}
