package peermsg

import (
	"math/rand"
	"reflect"
	"testing"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"troupe/wire/schema"
)

// everyPeerMessage returns a message of each kind, with random fields.
func everyPeerMessage(rnd *rand.Rand) (all []PeerMessage) {
	for kind := range uint64(256) { // iterate in a fixed order, so that the test is deterministic
		fresh := newMessages[kind]
		if fresh == nil {
			continue
		}
		m := fresh()
		fill(rnd, reflect.ValueOf(m).Elem())
		switch m := m.(type) {
		case *Notification:
			m.State %= Observing + 1
		case *FaultReport:
			m.Faults = faultsOf(m.Faults.entries()) // without the reserved values, and with nil for an empty list
		case *FollowerInfo:
			m.Listed = ListedRule{} // these fields are not encoded
			m.HasStandaloneData = false
		}
		all = append(all, m)
	}
	return all
}

// fill sets a message field to a random value, by reflection.
func fill(rnd *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(rnd.Intn(2) == 0)
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(rnd.Uint64() >> rnd.Intn(64) & (1<<v.Type().Bits() - 1))
	case reflect.Int32, reflect.Int64:
		v.SetInt(int64(int32(rnd.Uint32())))
	case reflect.String:
		v.SetString("text"[:rnd.Intn(5)])
	case reflect.Slice:
		n := rnd.Intn(4)
		if n == 0 {
			return // an empty list is decoded as nil
		}
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(rnd, v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name != "Request" && name != "DecodeErr" && name != "SharedBody" {
				fill(rnd, v.Field(i))
			}
		}
	}
}

func TestPeer_EveryMessageRoundTrips(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	p := NewPacker()
	kinds := 0
	for range 200 {
		all := everyPeerMessage(rnd)
		kinds = len(all)
		for _, m := range all {
			b := p.PackMessage(nil, m)
			got, err := UnpackMessage(b)
			if err != nil || !reflect.DeepEqual(got, m) {
				t.Fatalf("%T: %+v came back as %+v, %v", m, m, got, err)
			}
			for n := range len(b) {
				if _, propose := m.(*Propose); propose {
					break // a Propose has no entry count, so a truncated one may be valid
				}
				if _, err := UnpackMessage(b[:n]); err == nil {
					t.Fatalf("%T truncated to %d of %d bytes was accepted, want an error", m, n, len(b))
				}
			}
			if _, err := UnpackMessage(append(b, 0)); err == nil {
				t.Fatalf("%T with a trailing byte was accepted, want an error", m)
			}
		}
	}
	if kinds != 40 {
		t.Errorf("got %d message kinds, want 40", kinds)
	}
}

// Released servers encode the length of each record in a Propose in four bytes, however short the record is. That must
// still be decoded.
func TestPropose_DecodesFourByteLengths(t *testing.T) {
	head := NewPacker().PackMessage(nil, &Propose{JoinAttemptID: 7, Committed: 5})
	got, err := UnpackMessage(append(head, 6, msgpcode.Bin32, 0, 0, 0, 2, 'a', 'b'))
	want := &Propose{JoinAttemptID: 7, Committed: 5, Entries: []schema.Entry{{Zxid: 6, Data: []byte("ab")}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want no error and %+v", got, err, want)
	}
}

func FuzzUnpackPeer(f *testing.F) {
	rnd := rand.New(rand.NewSource(1))
	p := NewPacker()
	for range 3 {
		for _, m := range everyPeerMessage(rnd) {
			f.Add(p.PackMessage(nil, m))
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := UnpackMessage(b)
		if err != nil {
			return
		}
		again, err := UnpackMessage(p.PackMessage(nil, m))
		if err != nil || !reflect.DeepEqual(again, m) {
			t.Fatalf("%+v came back as %+v, %v", m, again, err)
		}
	})
}

// Zab drops a message that does not belong to the current join attempt.
func TestJoinAttemptOf_KnowsEveryKindThatZabReceives(t *testing.T) {
	for _, empty := range newMessages {
		m := empty()
		want := JoinAttemptID(7)
		switch m.(type) {
		case *Notification, *ApplyLatency:
			want = 0
		}
		if field := reflect.ValueOf(m).Elem().FieldByName("JoinAttemptID"); field.IsValid() {
			field.SetUint(7)
		}
		if got := JoinAttemptOf(m); got != want {
			t.Errorf("%T belongs to the join attempt %d, want %d: its first field must be JoinAttemptID", m, got, want)
		}
	}
}
