package znode

import (
	"fmt"
	"slices"
	"testing"

	"troupe/wire"
)

// clientView returns what a client can read about the paths.
func clientView(tree *Tree, paths []string) string {
	view := fmt.Sprintln(tree.Ephemerals(testSession))
	for _, path := range paths {
		names, bytes := tree.Children(path)
		view += fmt.Sprintln(path, slices.Sorted(slices.Values(names)), bytes)
		if z, children := tree.Lookup(path); z != nil {
			view += fmt.Sprintln(z.Data, z.Stat(children))
		}
	}
	return view
}

func TestApplyTxnIncrementally_IsAtomicForReaders(t *testing.T) {
	paths := []string{"", "/", "/a", "/a/again", "/a/mine", "/a/new", "/a/brief", "/b", "/b/c"}
	for _, q := range []wire.Request{
		multi(set("/a", "1"), del("/a/again"), create("/a/again"), del("/a/mine"), createMode("/a/new", wire.ModeEphemeral),
			create("/a/brief"), del("/a/brief"), create("/b"), create("/b/c"), set("/a", "2")),
		removeAll("/a", 10),
		&wire.CloseSession{},
	} {
		w, atOnce := newFixture(t), newFixture(t)
		setup := multi(create("/a"), create("/a/again"), createMode("/a/mine", wire.ModeEphemeral))
		w.ok(setup)
		atOnce.ok(setup, q)
		before := clientView(w.tree, paths)
		r := w.record(q)
		txn, _ := Evaluate(w.tree, r)
		var events []Event
		w.tree.ApplyTxnIncrementally(r, &txn, func(int) {
			if got := clientView(w.tree, paths); got != before {
				t.Fatalf("during %v, a client reads\n%swant\n%s", q.Op(), got, before)
			}
			checkMissedEvents(t, w.tree, paths[1:], events)
		}, func(e *Event) { events = append(events, *e) })
		if got, want := clientView(w.tree, paths), clientView(atOnce.tree, paths); got != want || eventNames(events) != eventNames(atOnce.events) {
			t.Errorf("after %v, a client reads\n%swith the events %v; want\n%swith %v", q.Op(), got, events, want, atOnce.events)
		}
	}
}

// checkMissedEvents checks that a watch that is set now gets the same event as one that was set before the record.
func checkMissedEvents(t *testing.T, tree *Tree, paths []string, fired []Event) {
	t.Helper()
	for isChildWatch, triggers := range map[bool][]wire.EventType{
		false: {wire.EventNodeCreated, wire.EventNodeDataChanged, wire.EventNodeDeleted},
		true:  {wire.EventNodeChildrenChanged, wire.EventNodeDeleted},
	} {
		for _, path := range paths {
			want := 1 + slices.IndexFunc(fired, func(e Event) bool { return e.Path == path && slices.Contains(triggers, e.Type) })
			if got, missed := tree.MissedEvent(path, isChildWatch); int(got.Position) != want || missed != (want > 0) {
				t.Fatalf("a watch for %v on %s has missed %+v, want number %d of %v", triggers, path, got, want, eventNames(fired))
			}
		}
	}
}
