//go:build integration

package ensemblecmd

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/ensemble/healthcheck"
)

func TestHealth_TracksFailuresAndRefusesUnsafeStop(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{"admin.enableServer=false"}})
	timeout := cmdtest.Timeout.String()
	cmdtest.Expect(t, 0, "healthy: 3 of 3 voters healthy, failure tolerance 1", "ensemble", "health", "--server", e.Addrs(), "--wait", timeout)

	load := cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(e.Addrs(), ","), Writers: 2})
	followers := e.Followers(wait.WithTimeout(t, cmdtest.Timeout))
	asked, next := e.Servers[followers[0]], followers[1]
	cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(asked), "--wait", timeout)
	cmdtest.Expect(t, 1, "server 9 is not a member", "ensemble", "transfer-leadership", cmdtest.ConfigOf(asked), "--to", "9")
	cmdtest.Expect(t, 0, fmt.Sprint("to server ", next+1), "ensemble", "transfer-leadership", cmdtest.ConfigOf(asked), "--to", fmt.Sprint(next+1), "--wait", timeout)
	cmdtest.Expect(t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(asked), "--wait", timeout)
	if err := load.AwaitWritesPerWriter(wait.WithTimeout(t, cmdtest.Timeout), 10); err != nil {
		t.Fatal(err)
	}
	cmdtest.StopLoad(t, load)
	cmdtest.HasWrites(t, asked.Addr, load.RequestLogs())

	third := 3 - followers[0] - next
	cmdtest.Expect(t, 0, "STOPPED", "stop", cmdtest.ConfigOf(e.Servers[third]), "--keep-quorum")
	wait.NoError(t, func() error {
		if status, out, _ := cmdtest.Run(t, "ensemble", "health", cmdtest.ConfigOf(asked)); status != 3 ||
			!strings.Contains(out, fmt.Sprintf("server %d is down", third+1)) {
			return fmt.Errorf("status %d, output %q; want status 3 and a server that is down", status, out)
		}
		return nil
	})
	cmdtest.Expect(t, 0, "Ensemble: degraded", "status", cmdtest.ConfigOf(asked))
	if s := cmdtest.CommandJSON[statusJSON](t, 0, "status", cmdtest.ConfigOf(asked)); s.Mode != "follower" || s.Ensemble == nil || s.Ensemble.Status != health.Degraded {
		t.Errorf("status = %+v, want a follower of a degraded ensemble", s)
	}
	if l := cmdtest.CommandJSON[memberList](t, 0, "ensemble", "members", "--server", asked.Addr); l.Members[next].State != "leader" ||
		l.Members[third].State != "unreachable" || l.Members[next].Version == "" {
		t.Errorf("members = %+v, want leader %d with a version, and %d unreachable", l, next+1, third+1)
	}
	if r := cmdtest.CommandJSON[healthcheck.Result](t, 1, "ensemble", "health", cmdtest.ConfigOf(asked), "--can-stop",
		"self"); r.ErrorCode != output.PreconditionFailed || *r.SafeToStop {
		t.Errorf("health --can-stop self = %+v, want a refusal", r)
	}
	cmdtest.Expect(t, 0, "it is safe to stop", "ensemble", "health", "--server", asked.Addr, "--can-stop", fmt.Sprint(third+1))
	cmdtest.Expect(t, 1, "refusing to stop the server", "stop", cmdtest.ConfigOf(asked), "--keep-quorum")
	cmdtest.Expect(t, 1, "refusing to stop the server", "restart", cmdtest.ConfigOf(asked), "--keep-quorum")

	cmdtest.Expect(t, 0, "warning: stopping this server makes the ensemble unavailable", "stop", cmdtest.ConfigOf(asked))
	wait.NoError(t, func() error {
		if status, out, _ := cmdtest.Run(t, "ensemble", "health", cmdtest.ConfigOf(e.Servers[next])); status != 1 || !strings.HasPrefix(out, "unavailable") {
			return fmt.Errorf("status %d, output %q; want status 1 and unavailable", status, out)
		}
		return nil
	})
	if r := cmdtest.CommandJSON[healthcheck.Result](t, 1, "ensemble", "health", "--server", asked.Addr); r.ErrorCode != output.Unreachable || r.Status != health.Unavailable {
		t.Errorf("health of a stopped server = %+v, want Unreachable", r)
	}
	if s := cmdtest.CommandJSON[statusJSON](t, 1, "status", cmdtest.ConfigOf(asked)); s.ErrorCode != output.NotRunning {
		t.Errorf("status of a stopped server = %+v, want NotRunning", s)
	}
}

func TestHealth_HTTPStatusReflectsEnsembleHealth(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port)
	admin, err := new(remote.Identity).AdminClientAt("127.0.0.1:" + strings.TrimPrefix(port, "admin.serverPort="))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for query, want := range map[string]int{"": 200, "?require=healthy": 200, "?can_stop=self": 503, "?can_stop=7": 503,
		"?can_stop=x": 400, "?canstop=1": 400} {
		if got, body, err := admin.GetUnauthenticated(wait.WithTimeout(t, cmdtest.Timeout), "/health"+query); got != want || !json.Valid(body) {
			t.Errorf("/health%s = %d %s (%v), want status %d and JSON", query, got, body, err, want)
		}
	}
}

func TestJSON_ErrorsHaveACode(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "zoo.cfg")
	for _, c := range []struct {
		status int
		code   output.ErrorCode
		args   []string
	}{
		{2, output.Usage, []string{"status", "--no-such-flag"}},
		{2, output.Usage, []string{"ensemble", "health", "--can-stop", "x"}},
		{1, output.InvalidConfig, []string{"status", cmdtest.WriteConfig(t, "clientPort=x")}},
		{1, output.InvalidConfig, []string{"status", missing}},
		{1, output.InvalidConfig, []string{"check", missing}},
		{1, output.InvalidConfig, []string{"ensemble", "health", missing}},
		{1, output.InvalidConfig, []string{"ensemble", "members", t.TempDir()}},
		{1, output.InvalidConfig, []string{"backup", missing, "--to", t.TempDir()}},
		{1, output.InvalidConfig, []string{"cli", "--client-configuration", missing}},
		{1, output.NotRunning, []string{"ensemble", "transfer-leadership", cmdtest.WriteConfig(t, "dataDir="+t.TempDir(), "clientPort=0")}},
		{1, output.Unreachable, []string{"ensemble", "members", "--server", cmdtest.ClosingPort(t, ""), "--wait", "100ms"}},
	} {
		if got := cmdtest.CommandJSON[output.Result](t, c.status, c.args...); got.OK || got.ErrorCode != c.code || got.Error == "" {
			t.Errorf("troupe %q = %+v, want code %s", c.args, got, c.code)
		}
	}
}

type statusJSON struct {
	output.Result
	Mode     string
	Ensemble *health.Report
}

func TestHealth_ShowsAllHostsToAnAuthenticatedUser(t *testing.T) {
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3,
		Config: cmdtest.JaasLines(t, "admin.enableServer=false", "sessionRequireClientSASLAuth=true", "4lw.commands.whitelist=")})
	command := []string{"ensemble", "health", "--server", e.Addr(0), "--wait", cmdtest.Timeout.String()}
	if r := cmdtest.CommandJSON[healthcheck.Result](t, 0, command...); !r.HidesAddresses() {
		t.Errorf("without credentials, the members are %+v, want hidden hosts", r.Members)
	}
	wait.Until(t, "the user sees all hosts", func() bool { // a stall may outlast the command's time for its session
		r := cmdtest.CommandJSON[healthcheck.Result](t, 0, append(command, "--auth", "sasl:bob:bobsecret")...)
		return len(r.Members) == 3 && !r.HidesAddresses()
	})
}
