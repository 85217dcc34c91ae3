//go:build integration

package backup

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
)

// The package's test in bench/tests/pages unmounts a real file system.
func TestCheckMounted_FailsOnlyBelowALostMount(t *testing.T) {
	top := resolved(t.TempDir())
	lost, link := filepath.Join(top, "lost"), filepath.Join(top, "link")
	require.NoError(t, os.Mkdir(lost, 0o700))
	require.NoError(t, os.Symlink(lost, link))
	for _, c := range []struct {
		name, dir, mountPoint string
		fails                 bool
	}{
		{"the first backup", lost, "", false},
		{"still mounted", lost, mountPointOf(lost), false},
		{"deleted on a mounted file system", filepath.Join(top, "deleted", "backup"), mountPointOf(top), false},
		{"a link that now leads elsewhere", link, filepath.Join(top, "old"), false},
		{"at the mount point", lost, lost, true},
		{"below the mount point", filepath.Join(lost, "missing", "backup"), lost, true},
		{"behind a link", filepath.Join(link, "missing"), lost, true},
	} {
		if err := checkMounted(c.dir, c.mountPoint); (err != nil) != c.fails {
			t.Errorf("%s: got %v, want a failure: %v", c.name, err, c.fails)
		}
	}
}
