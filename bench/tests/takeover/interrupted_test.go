//go:build integration

package takeover

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// TestTakeover_ReportsCorrectOutcomeAfterSIGINT sends SIGINT at different moments. The command's message must be
// accurate: either the takeover has stopped, or the command reports that it continues.
func TestTakeover_ReportsCorrectOutcomeAfterSIGINT(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	moments := []time.Duration{30}
	if servertest.LongTestsEnabled() {
		moments = []time.Duration{0, 50, 100, 200, 400}
	}
	for _, after := range moments {
		t.Run(fmt.Sprintf("after %d ms", after), func(t *testing.T) { interrupt(t, after*time.Millisecond) })
	}
}

func interrupt(t *testing.T, after time.Duration) {
	o := newOldEnsemble(t, "3.9.6", 1)
	o.leader()
	h := startNewServers(o, 3)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	cmd := exec.CommandContext(t.Context(), servertest.TroupeBinary(t), "takeover", filepath.Join(h.sites[0].dir, "zoo.cfg"), "--reconfigure")
	var errs bytes.Buffer
	cmd.Stderr = &errs
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	out := bufio.NewReader(stdout)
	if _, err := out.ReadString('\n'); err != nil { // the first line reports that another new server follows
		t.Fatal(err)
	}
	time.Sleep(after)
	require.NoError(h.sites[0].T, cmd.Process.Signal(os.Interrupt))
	rest, err := io.ReadAll(out)
	if err != nil {
		t.Fatal(err)
	}
	failed, said := cmd.Wait(), string(rest)+errs.String()
	t.Logf("%s%v", said, failed)
	if strings.Contains(said, "still at work") {
		said, _ = h.result(0) // the error is ignored: the switch below checks the output
	}
	switch {
	case failed == nil, strings.Contains(said, "Taken over"): // the signal may have arrived just as the command finished
	case strings.Contains(said, "nothing has changed"):
		time.Sleep(time.Second) // a takeover that had continued would have finished by now
		if h.leads() {
			t.Fatal("the takeover continued, although the command reported that it had stopped")
		}
		if _, err := h.takeOver(0, "--reconfigure"); err != nil {
			t.Error(err)
		}
	default:
		t.Fatal("the command does not say how the takeover has ended")
	}
	h.leader()
}
