//go:build integration

package diagnosecmd

import (
	"path/filepath"
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestInvalidValues_AreRefusedBeforeAServerIsSelected(t *testing.T) {
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "app")
	for line, want := range map[string]string{
		"sessions --end zz":                           "want a session id",
		"sessions --owner-of locks":                   "want the path of a znode",
		"sessions --client 10.0.0.1:5000":             "without a port",
		"sessions --expired --client web@10.0.0.2:50": "or the address 10.0.0.2",
		"trace --client digest:web@10.0.0.1:50992":    "or the address 10.0.0.1",
		"log-level --member leader":                   "want a server id, or self",
	} {
		cmdtest.Expect(t, 2, want, append(strings.Fields(line), missing)...)
	}
	cmdtest.Expect(t, 1, "--path selects a znode", "trace", missing)
}
