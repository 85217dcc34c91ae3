package report

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

func TestRevision_IsThatOfTheMeasuredBinary(t *testing.T) {
	other := filepath.Join(t.TempDir(), "troupe")
	require.NoError(t, os.WriteFile(other, []byte("abc"), 0o755))
	got, err := revisionOf(t.Context(), other)
	if want := "binary with SHA-256 ba7816bf8f01"; got != want || err != nil {
		t.Errorf("revision = %q, %v; want %q", got, err, want)
	}
	t.Chdir(t.TempDir())
	if got, err := revisionOf(t.Context(), ""); got == "" || err != nil {
		t.Errorf("outside a checkout, the revision of a binary without a commit is %q, %v", got, err)
	}
}

func TestPublishedResults_NameTheirCommitAndTheirTable(t *testing.T) {
	files, err := filepath.Glob("../results/*.json")
	require.NoError(t, err)
	index, err := os.ReadFile("../results/README.md")
	require.NoError(t, err)
	if len(files) == 0 {
		t.Fatal("there are no results")
	}
	commit := regexp.MustCompile(`"revision": *"[0-9a-f]{8}`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		if !commit.Match(text) {
			t.Errorf("%s names no commit: measure with a binary that was built in a checkout", file)
		}
		if !strings.Contains(string(index), "`"+filepath.Base(file)+"`") {
			t.Errorf("results/README.md does not say which table uses %s: add it, or delete the file", file)
		}
	}
}
