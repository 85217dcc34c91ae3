package schema

import (
	"math"
	"reflect"
	"testing"

	"troupe/wire"
	"troupe/wire/internal/pack"
)

// TestZnode_FastPathMatchesGeneralDecoder: unpackFast decodes a znode like the general decoder, and refuses a znode
// that it cannot decode.
func TestZnode_FastPathMatchesGeneralDecoder(t *testing.T) {
	acl := []wire.ACL{{Perms: 31, ID: wire.ID{Scheme: "world", ID: "anyone"}}}
	usual := func(change func(*Znode)) *Znode {
		z := &Znode{ACL: &acl, Czxid: 1 << 40, Mzxid: 300, Pzxid: 70000, Ctime: 1 << 41, Mtime: 127, Version: 128, Aversion: 3,
			ChildrenCreated: math.MaxInt32, Kind: wire.TTL, OwnerOrTTL: 5}
		change(z)
		return z
	}
	data := func(n int) func(*Znode) {
		return func(z *Znode) { z.Data = make([]byte, n); z.Data = z.Data[:n:n] }
	}
	for name, c := range map[string]struct {
		z     *Znode
		quick bool
	}{
		"no data":          {usual(func(*Znode) {}), true},
		"empty data":       {usual(data(0)), true},
		"255 bytes":        {usual(data(255)), true},
		"256 bytes":        {usual(data(256)), true},
		"65535 bytes":      {usual(data(math.MaxUint16)), true},
		"65536 bytes":      {usual(data(math.MaxUint16 + 1)), false},
		"negative version": {usual(func(z *Znode) { z.Version = -1 }), false},
		"negative time":    {usual(func(z *Znode) { z.Ctime = math.MinInt64 }), false},
		"highest zxid":     {usual(func(z *Znode) { z.Czxid = math.MaxUint64 }), true},
		"other ACL":        {usual(func(z *Znode) { z.ACL = &[]wire.ACL{{Perms: 1}} }), false},
	} {
		b := NewPacker().PackZnode(nil, c.z)
		known := pack.Cache[*[]wire.ACL]{Value: &acl, Encoded: packedACL(&acl)}
		var got Znode
		if quick := got.unpackFast(b, &known); quick != c.quick || quick && !reflect.DeepEqual(&got, c.z) {
			t.Errorf("%s: quick %t: %+v, want %+v", name, quick, got, c.z)
		}
		if err := got.Unpack(b); err != nil || !reflect.DeepEqual(&got, c.z) {
			t.Errorf("%s: %v, %+v, want %+v", name, err, got, c.z)
		}
		for n := range min(len(b), 300) {
			if got.unpackFast(b[:n], &known) {
				t.Errorf("%s: unpackFast accepted %d of %d bytes, want it to refuse", name, n, len(b))
			}
		}
		if got.unpackFast(append(b, 0), &known) {
			t.Errorf("%s: unpackFast accepted a trailing byte, want it to refuse", name)
		}
	}
}

// packedACL encodes an ACL as it is stored in a znode.
func packedACL(acl *[]wire.ACL) []byte {
	b := NewPacker().PackZnode(nil, &Znode{ACL: acl})
	return b[2+len(znodeLimits) : len(b)-1]
}

func TestZnode_StatDerivesCversionAndOwner(t *testing.T) {
	z := Znode{Data: []byte("abc"), Czxid: 1, Mzxid: 2, Pzxid: 3, Ctime: 4, Mtime: 5, Version: 6, Aversion: 7, ChildrenCreated: 8,
		Kind: wire.Ephemeral, OwnerOrTTL: 9}
	want := wire.Stat{Czxid: 1, Mzxid: 2, Ctime: 4, Mtime: 5, Version: 6, Cversion: 13, Aversion: 7, EphemeralOwner: 9,
		DataLength: 3, NumChildren: 3, Pzxid: 3}
	if got := z.Stat(3); got != want {
		t.Errorf("got %+v, want %v", got, want)
	}
	for _, kind := range []wire.NodeKind{wire.Persistent, wire.Container, wire.TTL} {
		z.Kind = kind
		if z.Stat(0).EphemeralOwner != 0 {
			t.Errorf("a znode of kind %d has an EphemeralOwner, want 0", kind)
		}
	}
}
