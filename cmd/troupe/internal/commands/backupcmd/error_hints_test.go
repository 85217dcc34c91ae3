//go:build integration

package backupcmd

import (
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// The error of each client command must distinguish a port that requires TLS from a server without a leader.
func TestHints_DistinguishTLSPortFromLeaderlessServer(t *testing.T) {
	t.Parallel()
	const wantsTLS, noLeader = "require TLS?", "runs, but serves no clients: run 'troupe status' on that server for the reason"
	secure, serving := cmdtest.ClosingPort(t, ""), cmdtest.ClosingPort(t, "Mode: follower\n")
	waiting := cmdtest.ClosingPort(t, "This ZooKeeper instance is not currently serving requests\n")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"compare", secure, secure}, wantsTLS},
		{[]string{"compare", waiting, waiting}, noLeader},
		{[]string{"compare", serving, serving}, ""},
		{[]string{"ensemble", "members", "--server", secure, "--wait", "2s"}, wantsTLS},
		{[]string{"cli", "--server", waiting, "-timeout", "2000", "ls", "/"}, noLeader},
	} {
		status, _, errs := cmdtest.Run(t, c.args...)
		for _, hint := range []string{wantsTLS, noLeader} {
			if status != 1 || strings.Contains(errs, hint) != (hint == c.want) {
				t.Errorf("%v: status %d, %s, want %q", c.args, status, errs, c.want)
			}
		}
	}
}

// If a server is running, the error of 'troupe restore' says to stop it, rather than to use another dataDir.
func TestRestore_TellsOperatorToStopARunningServer(t *testing.T) {
	cfg := cmdtest.ConfigOf(cmdtest.Foreground(t))
	status, _, errs := cmdtest.Run(t, "restore", cfg, "--from", t.TempDir(), "--replace")
	if status != 1 || !strings.Contains(errs, "'troupe stop "+cfg+"'") || strings.Contains(errs, "its own dataDir") {
		t.Errorf("got status %d, %s; want 1 and the hint to run troupe stop", status, errs)
	}
}
