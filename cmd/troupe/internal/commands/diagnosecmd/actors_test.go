//go:build integration

package diagnosecmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/admin/faultsocket"
	"troupe/actors/supervise"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire/client"
)

func actorsOf(t *testing.T, selection ...string) (r actorsResult) {
	t.Helper()
	status, out, errs := cmdtest.Run(t, append([]string{"actors", "--json"}, selection...)...)
	if err := json.Unmarshal([]byte(out), &r); err != nil || status != 0 {
		t.Fatalf("troupe actors %q: status %d, %v; want a result:\n%s%s", selection, status, err, out, errs)
	}
	return r
}

func TestRenderActors_DrawsTheTreeAndAStuckActor(t *testing.T) {
	row := func(depth int, kind string) supervise.Row {
		return supervise.Row{Kind: kind, Depth: depth, Count: 1, AgeSeconds: 7200}
	}
	rows := []supervise.Row{row(0, "server"), row(1, "peer"), row(2, "link"), row(1, "gateway"), row(2, "session"), row(0, "quorum")}
	rows[2].Peer = "2"
	rows[2].Busy = 1
	rows[2].Stuck = &supervise.Stuck{MessageType: "link.tick", Seconds: 2.5}
	rows[4].Count = 50000
	const want = `server 1: not serving
ACTOR                  AGE  MAILBOX  MSG/S  BUSY   FAILURES  STUCK IN
server                 2 h  0        0      0 %    0
├─ peer                2 h  0        0      0 %    0
│  └─ link to 2        2 h  0        0      100 %  0         link.tick for 2.5 s
└─ gateway             2 h  0        0      0 %    0
   └─ session x 50000  2 h  0        0      0 %    0
quorum                 2 h  0        0      0 %    0

No actor has failed.
`
	if got := string(renderActors(actorsResult{Server: 1, Actors: rows}, 0)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestActors_AnswersWhileAnActorIsStuck(t *testing.T) {
	t.Parallel()
	kinds := []string{"tree", "session", "gateway", "txlog", "leader"}
	for _, kind := range kinds[:servertest.Rounds(1, len(kinds))] {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t), FaultSocket: true, Config: []string{"admin.enableServer=false"}})
			wait.Until(t, kind+" is shown as stuck", func() bool {
				require.NoError(t, s.InjectFault("delay "+kind+" 3600000"))
				// A new session passes through each of the kinds.
				if c, err := client.Dial(wait.WithTimeout(t, 500*time.Millisecond), cmdtest.OptionsOf(s.Addr)); err == nil {
					c.Abandon()
				}
				return slices.ContainsFunc(actorsOf(t, cmdtest.ConfigOf(s)).Actors, func(r supervise.Row) bool { return r.Kind == kind && r.Stuck != nil })
			})
			require.NoError(t, s.InjectFault("delay "+kind+" 0"))
			wait.Until(t, "no actor is shown as stuck", func() bool {
				return !slices.ContainsFunc(actorsOf(t, cmdtest.ConfigOf(s)).Actors, func(r supervise.Row) bool { return r.Stuck != nil })
			})
		})
	}
}

func TestEnsembleCrash_IsReportedWithAndWithoutAQuorum(t *testing.T) {
	t.Parallel()
	e := cmdtest.StartLocalIn(t, filepath.Join(t.TempDir(), "Ann's $HOME")) // the printed commands must quote it
	configOf := func(id any) string { return filepath.Join(e.Dir, fmt.Sprint("server.", id), "zoo.cfg") }
	paste := func(line string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "bash", "-c", `troupe() { "$0" "$@"; }; `+line, cmdtest.Binary(t)).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return string(out)
	}
	crash := func(status int, want, kind, member string) {
		t.Helper()
		cmdtest.Expect(t, status, want, "ensemble", "crash", kind, "--member", member, "--dir", e.Dir)
	}

	_, show, _ := strings.Cut(paste(e.Wait(`^To crash an actor of the leader: (.*)`)[1]), "To see its actors: ")
	if out := paste(show); !strings.Contains(out, "tree   inject.Crash  restarted the replica") {
		t.Errorf("%s does not show the failure:\n%s", show, out)
	}
	crash(0, "server.1: elector panicked, and its supervisor restarted the replica\nserver.1 served again after", "elector", "1")
	crash(2, "want one of checkpoint, elector,", "nobody", "1")
	cmdtest.Expect(t, 0, "an actor of server 1 failed (elector)", "events", configOf(1))
	r := actorsOf(t, configOf(2), "--member", "3")
	if r.Server != 3 || len(r.Failures) != 2 || r.Failures[1].Server != 1 {
		t.Errorf("got server %d and the failures %#v, want server 3 and two failures, the second on server 1", r.Server, r.Failures)
	}

	crash(0, "gateway panicked, and the process exited", "gateway", "2")
	restart := e.Wait(`To start it again: (.*)`)[1]
	crash(0, "the process exited", "replica", "3")
	wait.Until(t, "server 1 has lost its quorum", func() bool { return actorsOf(t, configOf(1)).Mode == "" })
	cmdtest.Expect(t, 0, "link to 3", "actors", "--server", fmt.Sprint("127.0.0.1:", e.Base))

	cmdtest.KillAtEnd(t, filepath.Join(e.Dir, "server.2", "data"))
	paste(restart)
	crash(1, "server.2 accepts no faults", "tree", "2")
}

func TestFaults_AbsentFromAnOrdinaryServer(t *testing.T) {
	t.Parallel()
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t),
		Env:    []string{"TROUPE_FAULTS=" + faultsocket.Name},
		Config: []string{faultsocket.Flag + "=3", "4lw.commands.whitelist=*", "admin.enableServer=true", fmt.Sprint("admin.serverPort=", ports[0])}})
	if err := s.InjectFault("panic tree"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("InjectFault = %v, want ErrNotExist", err)
	}
	wait.Until(t, "the admin server listens", func() bool { return strings.Contains(string(s.LogTail()), "admin_listening") })
	if log := s.LogTail(); strings.Contains(string(log), "fault_injection_enabled") {
		t.Errorf("the server has enabled fault injection:\n%s", log)
	}
	if got := actorsOf(t, "--admin", fmt.Sprint("127.0.0.1:", ports[0])).Failures; len(got) != 0 {
		t.Errorf("failures = %#v, want none", got)
	}
	require.NoError(t, s.Kill())
	cmdtest.Expect(t, 1, "is not their socket", "server", cmdtest.ConfigOf(s), "--"+faultsocket.Flag+"=3")
}

func TestFaults_ReleasedTestServerCannotCorruptData(t *testing.T) {
	t.Parallel()
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t), FaultSocket: true, Config: []string{"admin.enableServer=false"}})
	for _, fault := range []string{"disk lose", "disk error", "drop tree 1", "clock +1h"} {
		if err := s.InjectFault(fault); !errors.Is(err, faultsocket.ErrRefused) {
			t.Errorf("%s: got %v, want ErrRefused", fault, err)
		}
	}
}
