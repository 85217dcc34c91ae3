package schema

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"testing"

	"troupe/wire/internal/wiretest"
)

// The test inserts msgpack headers that announce huge values at every offset of every valid input.
func TestUnpack_BoundsAllocationOnBadLengths(t *testing.T) {
	for kind, frame := range packed() {
		unpack := func(b []byte) { _, _ = unpackers[kind](b) }
		for at := range frame {
			for _, header := range []byte{0xdb, 0xc6, 0xdd, 0xdf, 0xc9} { // msgpack's type codes for str, bin, array, map and ext with 32-bit lengths
				for _, n := range wiretest.BadLengths {
					long := binary.BigEndian.AppendUint32([]byte{header}, n)
					inserted := append(append(bytes.Clone(frame[:at]), long...), frame[at:]...)
					wiretest.CheckAllocation(t, kind, unpack, inserted)
					replaced := append(append(bytes.Clone(frame[:at]), long...), frame[at+1:]...)
					wiretest.CheckAllocation(t, kind, unpack, replaced)
					wiretest.CheckAllocation(t, kind, unpack, replaced[:at+5])
				}
			}
		}
	}
}

// TestUnpack_BoundsAllocationOnManyTinyElements decodes the values that take most memory for their length.
func TestUnpack_BoundsAllocationOnManyTinyElements(t *testing.T) {
	ids := append([]byte{0x9b, 1, 1, 1, 1, 1, 1, 1, 1, 0, 0xdd, 0, 0x04, 0, 0}, bytes.Repeat([]byte{0x92, 0xa0, 0xa0}, 1<<18)...)
	acls := append([]byte{0x9d, 1, 0, 1, 1, 1, 1, 1, 1, 1, 1, 1, 0xdd, 0, 0x04, 0, 0}, bytes.Repeat([]byte{0x93, 0, 0xa0, 0xa0}, 1<<18)...)
	wiretest.CheckAllocation(t, "record", func(b []byte) { _, _ = UnpackRecord(b) }, append(ids, 0xc0))
	wiretest.CheckAllocation(t, "znode", func(b []byte) { _, _ = UnpackZnode(b) }, append(acls, 0xc0))
	if r, err := UnpackRecord(append(ids, 0xc0)); err != nil || len(r.Auth) != 1<<18 {
		t.Errorf("the dense record does not decode: %v", err)
	}
	if z, err := UnpackZnode(append(acls, 0xc0)); err != nil || len(*z.ACL) != 1<<18 {
		t.Errorf("the dense znode does not decode: %v", err)
	}
}

func FuzzUnpackRecord(f *testing.F) { fuzzUnpack(f, "record") }

func FuzzUnpackZnode(f *testing.F) { fuzzUnpack(f, "znode") }

func FuzzUnpackSession(f *testing.F) { fuzzUnpack(f, "session") }

func fuzzUnpack(f *testing.F, kind string) {
	f.Add(packed()[kind])
	f.Add([]byte("\xdd\x7f\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		wiretest.CheckAllocation(t, kind, func(b []byte) { _, _ = unpackers[kind](b) }, b)
		v, err := unpackers[kind](b)
		if err != nil {
			return
		}
		if again, err := unpackers[kind](encode(v)); err != nil || !reflect.DeepEqual(again, v) {
			t.Fatalf("%+v came back as %+v, %v", v, again, err)
		}
	})
}
