package peermsg

import (
	"bytes"
	"math/rand"
	"reflect"
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestPackParts_EncodesLikePackMessage(t *testing.T) {
	p := NewPacker()
	for _, m := range everyPeerMessage(rand.New(rand.NewSource(1))) {
		if got, want := slices.Concat(p.PackParts(m)...), p.PackMessage(nil, m); !bytes.Equal(got, want) {
			t.Errorf("%T: the parts are %x, want %x", m, got, want)
		}
	}
}

func TestPackParts_SharesLargeRecords(t *testing.T) {
	large := make([]byte, 100_000)
	rand.New(rand.NewSource(1)).Read(large)
	longName := []wire.ID{{Scheme: "x509", ID: string(large[:1000])}} // outgrows the buffer between two shared parts
	for _, m := range []PeerMessage{
		&Propose{Committed: 3, Entries: []schema.Entry{{Zxid: 4, Data: large}, {Zxid: 5, Data: large[1:9]}, {Zxid: 6, Data: large}}},
		&SubmitRequest{Requests: []schema.Record{{Cxid: 1, Body: large}, {Cxid: 2}, {Cxid: 3, Auth: longName, Body: large}, {Cxid: 4, Body: []byte{}}}},
	} {
		parts := NewPacker().PackParts(m)
		if got, err := UnpackMessage(slices.Concat(parts...)); err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("%T came back changed, error %v", m, err)
		}
		copied := slices.DeleteFunc(parts, func(part []byte) bool { return len(part) > 0 && &part[0] == &large[0] })
		if n := copied.Len(); n > 2000 {
			t.Errorf("%T: %d bytes were copied, want only the small fields", m, n)
		}
	}
}

func TestPackParts_ResultsStayIntactUntilRelease(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	all := everyPeerMessage(random)
	for _, size := range []int{1, 1000, minSharedBytes - 1, minSharedBytes, maxKeptBytes + 1} {
		data := make([]byte, size)
		random.Read(data)
		longName := []wire.ID{{Scheme: "x509", ID: string(data)}} // exceeds the size hint
		all = append(all, &SnapshotChunk{Data: data}, &Propose{Entries: []schema.Entry{{Data: data}, {Data: data}}},
			&SubmitRequest{Requests: []schema.Record{{Auth: longName, Body: data}}})
	}
	p := NewPacker()
	for range 100 {
		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		var results []Parts
		for _, m := range all[:random.Intn(len(all))] {
			results = append(results, p.PackParts(m))
		}
		for i, got := range results {
			if !bytes.Equal(got.AppendTo(nil), NewPacker().PackMessage(nil, all[i])) {
				t.Fatalf("message %d of %d, a %T, has changed before Release", i, len(results), all[i])
			}
		}
		p.Release()
		if n := cap(p.buffer); n > maxKeptBytes {
			t.Fatalf("the Packer keeps %d bytes, want at most %d", n, maxKeptBytes)
		}
	}
}
