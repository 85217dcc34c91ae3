//go:build integration

package load

import (
	"strings"
	"testing"
)

func TestFitData_ChangesOnlyDefaults(t *testing.T) {
	const usual = "1x1,50x1,10x40"
	for name, c := range map[string]struct {
		value, keys             int // without keys, the default counts
		workload                Workload
		fixedShapes, fixedBound bool
		wantKeys                int
		wantShapes              string
		wantMiB                 uint64
		wantText                string
	}{
		"defaults":           {value: 1024, wantKeys: 1000, wantShapes: usual, wantMiB: 16},
		"large values":       {value: 200000, wantKeys: 41, wantShapes: "1x1,21x1,10x2", wantMiB: 16, wantText: "41 keys"},
		"largest values":     {value: 1000000, wantKeys: 8, wantShapes: "1x1,4x1", wantMiB: 16, wantText: "shapes 1x1,4x1 instead of " + usual},
		"values in flight":   {value: 200000, workload: Set, wantKeys: 42, wantShapes: "1x1,41x1,10x4", wantMiB: 16, wantText: "shapes"},
		"no value in flight": {value: 200000, workload: Exists, wantKeys: 83, wantShapes: usual, wantMiB: 16, wantText: "83 keys"},
		"many keys":          {value: 1024, keys: 100000, wantKeys: 100000, wantShapes: usual, wantMiB: 128, wantText: "Warning"},
		"chosen shapes":      {value: 100000, fixedShapes: true, wantKeys: 21, wantShapes: usual, wantMiB: 79, wantText: "Warning"},
		"chosen shapes and a bound": {value: 200000, workload: Set, fixedShapes: true, fixedBound: true,
			wantKeys: 11, wantShapes: usual, wantMiB: 16, wantText: "Warning"},
		"many keys and a bound": {value: 1024, keys: 100000, fixedBound: true,
			wantKeys: 100000, wantShapes: usual, wantMiB: 16, wantText: "pass --max-data 128MiB"},
	} {
		var out strings.Builder
		o := Defaults()
		o.Progress = &out
		o.ValueBytes = c.value
		o.FixedShapes = c.fixedShapes
		o.FixedMaxData = c.fixedBound
		if c.keys > 0 {
			o.Keys = c.keys
			o.FixedKeys = true
		}
		if c.workload != "" {
			o.Workloads = []Workload{c.workload}
		}
		if err := o.fitData(); err != nil {
			out.WriteString(err.Error())
		}
		if shapes := formatShapes(o.ConcurrencyLevels); o.Keys != c.wantKeys || shapes != c.wantShapes || o.MaxDataBytes != c.wantMiB<<20 {
			t.Errorf("%s: got %d keys and %s in %d MiB, want %d and %s in %d", name, o.Keys, shapes, o.MaxDataBytes>>20, c.wantKeys, c.wantShapes, c.wantMiB)
		}
		if got := out.String(); !strings.Contains(got, c.wantText) || (got == "") != (c.wantText == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.wantText)
		}
	}
}

func TestFitData_NoDefaultExceedsTheBound(t *testing.T) {
	for workload, valuesPerRequest := range map[Workload]int{Get: 1, Mixed: 1, Create: 2, Delete: 2, Multi: 4} {
		for value := 0; value <= maxValue; value += 1 + value/10 {
			o := Defaults()
			o.Workloads = []Workload{workload}
			o.ValueBytes = value
			if err := o.fitData(); err != nil || o.MaxDataBytes != 16<<20 {
				t.Fatalf("%s of %d bytes: the bound is %d (%v), want 16 MiB", workload, value, o.MaxDataBytes, err)
			}
			for _, shape := range append(o.ConcurrencyLevels, o.externalWarmupShape()) {
				requests := shape.Sessions * shape.Outstanding
				if requests < 1 || o.Keys < 1 || (o.Keys+requests*valuesPerRequest)*value > 16<<20 {
					t.Fatalf("%s of %d bytes: got %d keys and %v, want a load within 16 MiB", workload, value, o.Keys, shape)
				}
			}
		}
	}
}
