package metadata

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

func TestMigrationState_RoundTripsAndMatchesGoldenFile(t *testing.T) {
	dir := t.TempDir()
	if got, err := LoadMigrationState(dir, nil); !reflect.DeepEqual(got, MigrationState{}) || err != nil {
		t.Fatalf("migration state = %+v, %v; want the zero value", got, err)
	}
	if err := os.Mkdir(filepath.Join(dir, DirName), 0o750); err != nil {
		t.Fatal(err)
	}
	for _, f := range []MigrationState{{},
		{OldElectionAddresses: []string{"old1:3888", "old2:3888"}, CutoverZxid: wire.MakeZxid(2, 9), SplitBrainReport: "server 3 has a write"}} {
		if err := SaveMigrationState(dir, nil, f); err != nil {
			t.Fatal(err)
		}
		if got, err := LoadMigrationState(dir, nil); !reflect.DeepEqual(got, f) || err != nil {
			t.Errorf("%+v came back as %+v, %v", f, got, err)
		}
	}
	file := filepath.Join(dir, DirName, migrationFile.Name)
	sample, err := os.ReadFile("testdata/followed.1")
	written, err1 := os.ReadFile(file)
	if err != nil || err1 != nil || string(written) != string(sample) {
		t.Errorf("the file differs from the golden sample: %q, %v, %v", written, err, err1)
	}
	text := []byte("troupe followed 1\nlater 1\n")
	if err := os.WriteFile(file, append(text, checksumText(text)...), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := LoadMigrationState(dir, nil); !errors.Is(err, diskerr.ErrNewerFormat) {
		t.Errorf("reading an unknown key: %v, want ErrNewerFormat", err)
	}
}
