//go:build integration

package quorum

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/cluster/health"
)

// wantOutput runs a command with a server's zoo.cfg.
func (e *ensemble) wantOutput(server int, command, want string) {
	e.Helper()
	out, err := exec.Command(binary(e.T), append(strings.Fields(command), filepath.Join(e.Dir(server), "zoo.cfg"))...).CombinedOutput()
	if err != nil || !strings.Contains(string(out), want) {
		e.Fatalf("troupe %s: got %q (error %v), want %q", command, out, err, want)
	}
}

func TestServerLines_RestartDoesNotTurnAMissedFileIntoAnEdit(t *testing.T) {
	t.Parallel()
	three := []int{0, 1, 2}
	r := startResizable(t, 5, three)
	l := r.load(3, 10)
	r.listed = []int{0, 1, 2, 3, 4}
	r.restartUnder(l, 0)
	r.up(3, 4)
	r.restartUnder(l, 1)
	r.awaitVoters(2, r.listed...)

	r.listed = three
	r.restartUnder(l, 2)
	r.awaitNeedRestart(0, 2)
	r.restartUnder(l, 1) // for this server, the same lines are an edit
	r.awaitNeedRestart(0, 0)
	l.end()
}

func TestServerLines_OnlyAnEditAfterACommandIsReported(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 4, []int{0, 1, 2, 3})
	r.awaitVoters(0, r.listed...)
	r.wantOutput(0, "check", "defined by the server.N lines")
	r.wantOutput(0, "ensemble remove 4", "editing the server.N lines no longer changes it")
	r.stop(3)
	restartAndAwait := func(what string, warns bool) {
		r.stop(0)
		r.up(0)
		for i := range 3 {
			r.awaitReport(i, what, func(h health.Report) bool {
				return h.MembershipSource == health.SourceReconfig && strings.Contains(strings.Join(h.Warnings, " "), "has no effect") == warns
			})
		}
	}
	restartAndAwait("nothing about an untouched file", false)
	r.listed = []int{0, 1}
	restartAndAwait("the edit", true)
	r.wantOutput(0, "check", "the edit of server.3 has no effect")
	r.listed = []int{0, 1, 2}
	restartAndAwait("nothing about an updated file", false)
}

func TestServerLines_OutageNamesTheFormerIDs(t *testing.T) {
	t.Parallel()
	renumber := strings.NewReplacer()
	spec := mesh.Spec{AdjustSpec: func(_ int, s *servers.ServerSpec) {
		s.Config = strings.Split(renumber.Replace(strings.Join(s.Config, "\n")), "\n")
	},
		Servers: 3}
	e := plan(t, spec)
	e.up(0, 1, 2)
	e.awaitVoters(0, 0, 1, 2)
	e.stop(0, 1, 2)
	renumber = strings.NewReplacer("server.2=", "server.4=", "server.3=", "server.5=")
	e.startWithoutWaiting(0)
	const want = "had the id 2, and now has 4"
	e.awaitReport(0, want, func(h health.Report) bool { return strings.Contains(strings.Join(h.Problems, " "), want) })
	e.wantOutput(0, "check", want)
}
