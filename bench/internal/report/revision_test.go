package report

import (
	"os"
	"path/filepath"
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
