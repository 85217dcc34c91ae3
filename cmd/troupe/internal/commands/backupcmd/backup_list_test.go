//go:build integration

package backupcmd

import (
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/data/backup"
)

func TestPrintBackupReport_UsesSingularForOne(t *testing.T) {
	var out strings.Builder
	err := printBackupReport(&out, &backup.Report{Location: "b", Snapshots: 1, Logs: 2, Bytes: 9})
	if want := "b: 1 snapshot, 2 logs, 9 bytes\n"; err != nil || !strings.HasPrefix(out.String(), want) {
		t.Errorf("report = %q (%v), want it to begin with %q", out.String(), err, want)
	}
}
