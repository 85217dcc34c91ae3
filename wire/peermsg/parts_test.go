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

func TestPackParts_ResultsNeverChange(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	all := everyPeerMessage(random)
	for _, size := range []int{1, 1000, schema.MinSharedBytes - 1, schema.MinSharedBytes} {
		data := make([]byte, size)
		random.Read(data)
		longName := []wire.ID{{Scheme: "x509", ID: string(data)}} // exceeds the size hint
		all = append(all, &SnapshotChunk{Data: data}, &Propose{Entries: []schema.Entry{{Data: data}, {Data: data}}},
			&SubmitRequest{Requests: []schema.Record{{Auth: longName, Body: data}}})
	}
	p := NewPacker()
	for range 20 {
		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		var results []Parts
		for _, m := range all[:random.Intn(len(all))] {
			results = append(results, p.PackParts(m))
		}
		for i, got := range results {
			if !bytes.Equal(got.AppendTo(nil), NewPacker().PackMessage(nil, all[i])) {
				t.Fatalf("message %d of %d, a %T, has changed", i, len(results), all[i])
			}
		}
	}
}

// An entry that refers to its record's body is encoded like a whole one, at the same cost as a small one.
func TestPackParts_SharesTheBodyOfAnEntry(t *testing.T) {
	records := schema.NewPacker()
	for _, size := range []int{1, schema.MinSharedBytes - 1, schema.MinSharedBytes, 900_000} {
		r := &schema.Record{Zxid: 4, Cxid: 7, Body: make([]byte, size)}
		rand.New(rand.NewSource(1)).Read(r.Body)
		entry, _ := records.PackEntry([]byte("an earlier record"), r)
		whole := schema.Entry{Zxid: 4, Data: records.PackRecord(nil, r)}
		if !bytes.Equal(entry.Bytes(), whole.Data) || entry.Size() != len(whole.Data) {
			t.Errorf("a body of %d bytes: the entry differs from the encoded record", size)
		}
		m := &Propose{Entries: []schema.Entry{entry, entry}}
		parts := NewPacker().PackParts(m)
		want := NewPacker().PackMessage(nil, &Propose{Entries: []schema.Entry{whole, whole}})
		if !bytes.Equal(parts.AppendTo(nil), want) || !bytes.Equal(NewPacker().PackMessage(nil, m), want) {
			t.Errorf("a body of %d bytes: the message differs from one with whole entries", size)
		}
		isShared := slices.ContainsFunc(parts, func(part []byte) bool { return &part[0] == &r.Body[0] })
		if isShared != (size >= schema.MinSharedBytes) {
			t.Errorf("a body of %d bytes: shared = %v", size, isShared)
		}
	}
}
