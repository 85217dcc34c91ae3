package persistence

import (
	"bytes"
	"errors"
	"testing"

	"troupe/persistence/internal/diskerr"
)

func FuzzCurrent(f *testing.F) {
	f.Add(encodeCurrent(1))
	f.Add(encodeCurrent(12))
	f.Add([]byte("troupe current 2\nanything\n"))
	f.Add([]byte("troupe current 1\nstate state.02\nlog log.2\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := decodeCurrent(b)
		if err != nil {
			if !errors.Is(err, diskerr.ErrCorrupt) && !errors.Is(err, diskerr.ErrNewerFormat) {
				t.Fatal(err)
			}
			return
		}
		if !bytes.Equal(encodeCurrent(p), b) {
			t.Fatalf("%q decodes as generation %d, which encodes differently", b, p)
		}
		if q, ok := parseGeneration(stateName, p.name(stateName)); !ok || q != p {
			t.Fatalf("the directory name of generation %d is parsed as %d, want the same number", p, q)
		}
	})
}
