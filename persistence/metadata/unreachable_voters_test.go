package metadata

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestMergeLegacyAbsentVoters_MovesTheGoldenFileIntoTheMembership(t *testing.T) {
	dir := t.TempDir()
	legacy := filepath.Join(dir, DirName, unreachableFile.Name)
	sample, err := os.ReadFile("testdata/unasked.1")
	if err := errors.Join(err, SetMembership(dir, nil, Membership{ServerID: 2}), os.WriteFile(legacy, sample, 0o600)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := MergeLegacyAbsentVoters(dir, nil); err != nil {
			t.Fatal(err)
		}
		if got, err := MembershipOf(dir, nil); err != nil || got != (Membership{ServerID: 2, AbsentVoters: "3 12"}) {
			t.Errorf("membership = %+v, %v; want server 2, with the absent voters 3 and 12", got, err)
		}
	}
	if _, err := os.Stat(legacy); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the old file: %v, want it removed", err)
	}
}
