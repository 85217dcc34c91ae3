package metadata

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/persistence/internal/diskerr"
)

func TestQuorumRules_RoundTripAndMatchGoldenFile(t *testing.T) {
	dir := t.TempDir()
	if got, err := QuorumRules(dir, nil); got != nil || err != nil {
		t.Fatalf("rules = %q, %v; want none", got, err)
	}
	if err := os.Mkdir(filepath.Join(dir, DirName), 0o750); err != nil {
		t.Fatal(err)
	}
	one, other := "server.1=participant\nserver.2=participant\n", "server.1=participant\ngroup.1=1\nweight.1=3\n"
	for _, rules := range [][]string{{one}, {one, other}} {
		if err := SetQuorumRules(dir, nil, rules); err != nil {
			t.Fatal(err)
		}
		if got, err := QuorumRules(dir, nil); !slices.Equal(got, rules) || err != nil {
			t.Errorf("%q came back as %q, %v", rules, got, err)
		}
	}
	file := filepath.Join(dir, DirName, QuorumRulesFile.Name)
	sample, err := os.ReadFile("testdata/voters.1")
	written, err1 := os.ReadFile(file)
	if err != nil || err1 != nil || string(written) != string(sample) {
		t.Errorf("the file differs from the golden sample: %q, %v, %v", written, err, err1)
	}
	for text, want := range map[string]error{"troupe voters 2\nx\n": diskerr.ErrNewerFormat, "": diskerr.ErrDamaged, "x\n": diskerr.ErrDamaged,
		string(sample[:len(sample)-2]): diskerr.ErrDamaged, string(sample) + "\n": diskerr.ErrDamaged} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := QuorumRulesFile.Read(DirOf(dir, nil)); !errors.Is(err, want) {
			t.Errorf("%q: %q, %v; want %v", text, got, err, want)
		}
		// A damaged file reads as missing, and is removed at the next start. That of a later release is kept.
		damaged := want == diskerr.ErrDamaged
		if got, err := QuorumRules(dir, nil); got != nil || (err == nil) != damaged {
			t.Errorf("%q: rules = %q, %v; want none, and an error only for a later format", text, got, err)
		}
		if removed, err := RemoveDamagedAdvisoryFiles(dir, nil); err != nil || (len(removed) == 1) != damaged {
			t.Errorf("%q: removed %q, %v; want the file removed only if it is damaged", text, removed, err)
		}
	}
}

func TestMetadataFile_CorruptionIsNotMistakenForNewerFormat(t *testing.T) {
	sample, err := os.ReadFile("testdata/voters.1")
	if err != nil {
		t.Fatal(err)
	}
	for at := range sample {
		corrupt := [][]byte{sample[:at], append(slices.Clone(sample[:at]), make([]byte, len(sample)-at)...)}
		for bit := range 8 {
			flipped := slices.Clone(sample)
			flipped[at] ^= 1 << bit
			corrupt = append(corrupt, flipped)
		}
		for _, b := range corrupt {
			if IsLaterVersion(b, QuorumRulesFile.headerLine()) {
				t.Errorf("%q counts as a later version, want damage", b)
			}
		}
	}
}
