package responder

import (
	"bytes"
	"fmt"
	"math"
	"testing"

	"troupe/wire"
)

func encoded(body wire.Body) []byte {
	var e wire.Encoder
	body.Encode(&e)
	return e.Bytes()
}

// The list is encoded only after its children have been changed or deleted.
func TestPackedList_EncodesLikeACopyMadeAtTheSameTime(t *testing.T) {
	r := clients(t)
	r.commit(0, 0, create("/p", ""))
	sizes := []int{0, 1, 300, 2047, 2048, math.MaxUint16, math.MaxUint16 + 1}
	for i := range 3 * statsPerBlock {
		q := create(fmt.Sprint("/p/", i), "")
		q.Data = nil
		if i%2 == 0 {
			q.Data = bytes.Repeat([]byte{byte(i)}, sizes[i%len(sizes)]>>(i/100))
		}
		if i%5 == 0 {
			q.Mode = wire.ModeEphemeral
		}
		r.commit(1, 1, q)
		if i%7 == 0 {
			r.commit(0, 0, set(fmt.Sprint("/p/", i/2), "changed"))
		}
	}
	packed, want := map[wire.ListChildren]wire.ChunkedBody{}, map[wire.ListChildren][]byte{}
	for _, kind := range []wire.ChildKind{wire.AllChildren, wire.PersistentChildren, wire.EphemeralChildren} {
		for i := range 4 {
			q := wire.ListChildren{Path: "/p", Kind: kind, More: true, Stats: i&1 != 0, Data: i&2 != 0}
			var a, b wire.NamesStatReply
			a.Names, a.Bytes = r.view.children("/p")
			b = a
			copied, _ := r.reader.copyChildren(&q, &a, local, nil)
			packed[q], _ = r.reader.packChildren(&q, &b, local, nil)
			want[q] = encoded(copied)
		}
	}
	for i := range 3 * statsPerBlock {
		if path := fmt.Sprint("/p/", i); i%2 == 0 {
			r.commit(0, 0, set(path, "later"))
		} else {
			r.commit(0, 0, &wire.Delete{Path: path, Version: -1})
		}
	}
	for q, list := range packed {
		if got := encoded(list); !bytes.Equal(got, want[q]) || list.Size() != len(got) {
			t.Errorf("%+v: encoded %d bytes with Size() = %d, want the %d bytes of the copy", q, len(got), list.Size(), len(want[q]))
		}
	}
}

func TestPackedList_EncodesExtremeStatsAndNoChildren(t *testing.T) {
	extreme := []wire.Stat{{Czxid: math.MaxInt64, Ctime: math.MinInt64, Version: math.MinInt32, EphemeralOwner: math.MinInt64},
		{Ctime: math.MaxInt64, Version: math.MaxInt32, EphemeralOwner: math.MaxInt64, Pzxid: 1, Mzxid: 2, Mtime: 3, Cversion: 4,
			Aversion: 5, DataLength: 6, NumChildren: 7}}
	for _, stats := range [][]wire.Stat{nil, extreme} {
		names, p := wire.NamesStatReply{Names: make([]string, len(stats))}, newListPacker(0)
		for _, s := range stats {
			p.addStat(s)
		}
		if got, want := encoded(p.finish(names)), encoded(&wire.ChildrenReply{NamesStatReply: names, Stats: stats}); !bytes.Equal(got, want) {
			t.Errorf("encoding of %+v = %x, want %x", stats, got, want)
		}
	}
}
