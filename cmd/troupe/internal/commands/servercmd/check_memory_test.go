//go:build integration

package servercmd

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestCheck_WarnsOfMemoryLimitBelowTheMinimum(t *testing.T) {
	t.Parallel()
	for limit, want := range map[string]bool{"40MiB": true, "100MiB": false} {
		check := exec.CommandContext(t.Context(), cmdtest.Binary(t), "check", cmdtest.WriteConfig(t, "dataDir="+t.TempDir(), cmdtest.ClientPort(t)))
		check.Env = append(os.Environ(), "GOMEMLIMIT="+limit)
		out, err := check.CombinedOutput()
		if got := strings.Contains(string(out), "below the minimum"); got != want || err != nil {
			t.Errorf("GOMEMLIMIT=%s: warned = %v, error %v; want %v and success:\n%s", limit, got, err, want, out)
		}
	}
}
