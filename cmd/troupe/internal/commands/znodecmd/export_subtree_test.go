//go:build integration

package znodecmd

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestExport_ToSymlinkReplacesTargetOnlyOnSuccess(t *testing.T) {
	dir := t.TempDir()
	target, link := filepath.Join(dir, "app.yaml"), filepath.Join(dir, "latest.yaml")
	if err := errors.Join(os.WriteFile(target, []byte("old"), 0o600), os.Symlink("app.yaml", link)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		failure error
		want    string
	}{{io.ErrUnexpectedEOF, "old"}, {nil, "new"}} {
		err := writeExportFile(link, func(w io.Writer) error {
			_, err := io.WriteString(w, "new")
			return errors.Join(err, c.failure)
		})
		if got, unread := os.ReadFile(target); !errors.Is(err, c.failure) || string(got) != c.want {
			t.Errorf("got error %v and content %q (%v), want %v and %q", err, got, unread, c.failure, c.want)
		}
	}
}
