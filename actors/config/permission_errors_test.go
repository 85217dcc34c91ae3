package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestExplainPermission_NamesOwnerAndUser fakes the errors of an inaccessible directory, because root would not get
// them.
func TestExplainPermission_NamesOwnerAndUser(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	refused := fmt.Errorf("pid file: %w", &fs.PathError{Op: "open", Path: filepath.Join(dir, "data", "pid"), Err: syscall.EACCES})
	me := userName(os.Geteuid())
	want := refused.Error() + ": " + dir + " belongs to " + me + " (drwx------), and this process runs as " + me
	once := ExplainPermission(refused)
	if once.Error() != want || !errors.Is(once, fs.ErrPermission) {
		t.Errorf("%v\nwant %s", once, want)
	}
	if twice := ExplainPermission(fmt.Errorf("start: %w", once)); twice.Error() != "start: "+want {
		t.Errorf("ExplainPermission added its explanation twice: %v", twice)
	}
	if other := errors.New("other"); ExplainPermission(other) != other || ExplainPermission(nil) != nil {
		t.Error("ExplainPermission changed nil or an unrelated error, want it returned as is")
	}
}

func TestExplainPermission_NamesNoOwnerForAnObjectStoresRefusal(t *testing.T) {
	refused := &fs.PathError{Op: "put", Path: "s3://bucket/backup", Err: fmt.Errorf("AccessDenied: %w", fs.ErrPermission)}
	if got := ExplainPermission(refused); got != error(refused) {
		t.Errorf("got %q, want the store's error unchanged", got)
	}
}
