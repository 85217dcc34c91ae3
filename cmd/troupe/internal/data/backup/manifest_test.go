//go:build integration

package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRead_ErrorExplainsThatPathHasNoBackup: the error for a path without a backup says what the path contains, and names a
// backup in a subdirectory.
func TestRead_ErrorExplainsThatPathHasNoBackup(t *testing.T) {
	dir, _ := sampleBackup(t)
	for path, want := range map[string]string{
		filepath.Join(dir, "nothing"):      "no such file",
		filepath.Join(dir, manifestFile):   "is a file, not a backup",
		filepath.Join(dir, logDir):         "is not a backup: its manifest file manifest.json is missing",
		filepath.Dir(dir):                  "; did you mean " + dir + "?",
		filepath.Join(dir, logDir, "none"): "no such file",
	} {
		if _, err := read(dirStorage(path)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", path, err, want)
		}
	}
}

// TestRead_AcceptsManifestWithBOMAndCRLF reads a manifest that an editor on Windows has saved.
func TestRead_AcceptsManifestWithBOMAndCRLF(t *testing.T) {
	dir, _ := sampleBackup(t)
	path := filepath.Join(dir, manifestFile)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("\ufeff"+strings.ReplaceAll(string(text), "\n", "\r\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	if m, err := read(dirStorage(dir)); err != nil || m.Zxid != 12 {
		t.Errorf("got %+v, %v, want the manifest at zxid 12", m, err)
	}
}
