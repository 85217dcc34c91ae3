package metadata

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/wire"
)

func TestUnreachableAtBootstrap_RoundTripsAndMatchesGoldenFile(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, DirName), 0o750); err != nil {
		t.Fatal(err)
	}
	for _, ids := range [][]wire.ServerID{nil, {3, 12}} {
		if got, err := UnreachableAtBootstrap(dir, nil); err != nil || len(got) != 0 {
			t.Errorf("unreachable voters = %v, %v; want none", got, err)
		}
		if err := SetUnreachableAtBootstrap(dir, nil, ids); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := UnreachableAtBootstrap(dir, nil); err != nil || !slices.Equal(got, []wire.ServerID{3, 12}) {
		t.Errorf("unreachable voters = %v, %v; want 3 and 12", got, err)
	}
	sample, err := os.ReadFile("testdata/unasked.1")
	written, err1 := os.ReadFile(filepath.Join(dir, DirName, unreachableFile.Name))
	if err != nil || err1 != nil || string(written) != string(sample) {
		t.Errorf("the file differs from the golden sample: %q, %v, %v", written, err, err1)
	}
}
