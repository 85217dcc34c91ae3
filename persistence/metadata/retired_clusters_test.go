package metadata

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

// TestRetiredClusterIDs_KeepsTheLatest checks that only the latest ids are kept, and that the file equals the golden
// sample.
func TestRetiredClusterIDs_KeepsTheLatest(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, DirName), 0o750); err != nil {
		t.Fatal(err)
	}
	ids := []string{"0123456789abcdef", "zookeeper-0123456789abcdef"}
	for _, want := range [][]string{nil, ids} {
		if want != nil {
			if err := SetRetiredClusterIDs(dir, nil, want); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := RetiredClusterIDs(dir, nil); err != nil || !slices.Equal(got, want) {
			t.Errorf("retired ids = %q, %v; want the stored ids", got, err)
		}
	}
	many := make([]string, maxRetiredClusters+1)
	for i := range many {
		many[i] = strconv.Itoa(i)
	}
	other := t.TempDir()
	err := errors.Join(os.Mkdir(filepath.Join(other, DirName), 0o750), SetRetiredClusterIDs(other, nil, many))
	if got, err1 := RetiredClusterIDs(other, nil); err != nil || err1 != nil || !slices.Equal(got, many[1:]) {
		t.Errorf("stored %d ids and read %d (%v, %v), want all but the oldest", len(many), len(got), err, err1)
	}
	sample, err := os.ReadFile("testdata/left.1")
	written, err1 := os.ReadFile(filepath.Join(dir, DirName, retiredClustersFile.Name))
	if err != nil || err1 != nil || string(written) != string(sample) {
		t.Errorf("the file differs from the golden sample: %q, %v, %v", written, err, err1)
	}
}
