package logreplay

import (
	"errors"
	"testing"

	"troupe/persistence"
	"troupe/wire/schema"
)

// TestDecode_DistinguishesNewerVersionFromCorruption: a record from a later release and a corrupt record yield
// different errors, because the first needs an upgrade and the second a restore.
func TestDecode_DistinguishesNewerVersionFromCorruption(t *testing.T) {
	pack := func(r *schema.Record) []byte { return schema.NewPacker().PackRecord(nil, r) }
	later := pack(&schema.Record{Zxid: 7, ClusterVersion: 1})
	const formatAt = 1 // offset of the format: the number of fields comes first
	later[formatAt]++
	for what, c := range map[string]struct {
		data []byte
		want error
	}{
		"a record":                   {pack(&schema.Record{Zxid: 7, ClusterVersion: schema.MaxClusterVersion}), nil},
		"a later cluster version":    {pack(&schema.Record{Zxid: 7, ClusterVersion: schema.MaxClusterVersion + 1}), persistence.ErrNewerFormat},
		"a later format":             {later, persistence.ErrNewerFormat},
		"half a record":              {later[:3], persistence.ErrDamaged},
		"rubbish":                    {[]byte("x"), persistence.ErrDamaged},
		"a record with another zxid": {pack(&schema.Record{Zxid: 8, ClusterVersion: 1}), persistence.ErrDamaged},
	} {
		if r, err := DecodeRecord(schema.Entry{Zxid: 7, Data: c.data}); !errors.Is(err, c.want) || (err == nil) != (r != nil) {
			t.Errorf("%s: DecodeRecord = %+v, %v; want the error %v", what, r, err, c.want)
		}
	}
}
