package load

import (
	"strings"
	"testing"
)

func TestFitData_ChangesOnlyDefaults(t *testing.T) {
	for name, c := range map[string]struct {
		value, keys int // without keys, the default counts
		fixedBound  bool
		wantKeys    int
		wantMiB     uint64
		wantText    string
	}{
		"defaults":                 {value: 1024, wantKeys: 1000, wantMiB: 16},
		"large values":             {value: 16384, wantKeys: 196, wantMiB: 16, wantText: "196 keys"},
		"large values and a bound": {value: 16384, fixedBound: true, wantKeys: 196, wantMiB: 16, wantText: "196 keys"},
		"many keys":                {value: 1024, keys: 100000, wantKeys: 100000, wantMiB: 128, wantText: "Warning"},
		"creates exceed the bound": {value: 100000, wantKeys: 83, wantMiB: 85, wantText: "Warning"},
		"many keys and a bound":    {value: 1024, keys: 100000, fixedBound: true, wantKeys: 100000, wantMiB: 16, wantText: "pass --max-data 128MiB"},
	} {
		var out strings.Builder
		o := Defaults()
		o.Progress = &out
		o.ValueBytes = c.value
		o.FixedMaxData = c.fixedBound
		if c.keys > 0 {
			o.Keys = c.keys
			o.FixedKeys = true
		}
		if err := o.fitData(); err != nil {
			out.WriteString(err.Error())
		}
		if o.Keys != c.wantKeys || o.MaxDataBytes != c.wantMiB<<20 {
			t.Errorf("%s: got %d keys in %d MiB, want %d in %d", name, o.Keys, o.MaxDataBytes>>20, c.wantKeys, c.wantMiB)
		}
		if got := out.String(); !strings.Contains(got, c.wantText) || (got == "") != (c.wantText == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.wantText)
		}
	}
}
