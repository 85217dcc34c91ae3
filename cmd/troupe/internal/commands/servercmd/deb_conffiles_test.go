//go:build integration

package servercmd

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"troupe/bench/tests/servertest"
)

// packaged is the earliest released commit with a Debian package.
const packaged = "a472d00"

// If a package ships a changed conffile, dpkg asks every operator who has edited the file which version to keep, and
// fails without a terminal.
func TestPackage_ConffilesMatchReleasedOnes(t *testing.T) {
	t.Parallel()
	source := servertest.ReleasedSource(t, packaged)
	for _, name := range []string{"zoo.cfg", "deb/logrotate"} {
		then, err := os.ReadFile(filepath.Join(source, "cmd", "release", name))
		if err != nil {
			t.Fatal(err)
		}
		now, err := os.ReadFile(filepath.Join("../../../../release", name))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(now, then) {
			t.Errorf("cmd/release/%s is not as it was released", name)
		}
	}
}
