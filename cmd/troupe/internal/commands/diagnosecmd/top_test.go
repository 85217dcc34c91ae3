//go:build integration

package diagnosecmd

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

func TestTop_AggregatesAllServersAndListedSessionCanBeClosed(t *testing.T) {
	t.Parallel()
	members, err := servers.LoopbackMembers(3)
	if err != nil {
		t.Fatal(err)
	}
	ports := []string{cmdtest.AdminPort(t), cmdtest.AdminPort(t), cmdtest.AdminPort(t)}
	e, err := servers.NewEnsemble(servers.EnsembleSpec{Kind: servers.Troupe, Dir: t.TempDir(), Servers: 3, Binary: cmdtest.Binary(t)},
		servers.EnsembleLayout{Members: members, AdjustSpec: func(i int, spec *servers.ServerSpec) {
			spec.Config = append(spec.Config, "peerTimeout=10000", "fairness.weight.127.0.0.1=3", "admin.serverAddress=127.0.0.1", ports[i])
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Kill() }) // kill the servers, since nothing else stops them
	if err := e.Start(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	const hot = "/hot\u202e"
	holder := cmdtest.ReconnectWithZxid(t, []string{e.Servers[1].Addr}, 0)
	cmdtest.Create(t, holder, hot, wire.ModeEphemeral)
	for _, s := range e.Servers {
		if _, err := cmdtest.ReconnectWithZxid(t, []string{s.Addr}, holder.LastZxid()).
			Do(wait.WithTimeout(t, cmdtest.Timeout), &wire.GetData{Path: hot, Watch: true}); err != nil {
			t.Fatal(err)
		}
	}
	wait.Until(t, "top has the watches of all servers", func() bool {
		var r topResult
		status, out, _ := cmdtest.Run(t, "top", "--server", e.Servers[0].Addr, "--json", "--sort", "watches")
		return status == 0 && json.Unmarshal([]byte(out), &r) == nil && len(r.Clients) == 1 && r.Clients[0].Watches == 3 &&
			len(r.Paths) > 0 && r.Paths[0].Path == hot && r.Paths[0].Watches == 3
	})
	if _, out, _ := cmdtest.Run(t, "top", "--server", e.Servers[0].Addr); !strings.Contains(out, `"/hot\u202e"`) || !strings.Contains(out, "weight 3") {
		t.Errorf("top = %s, want the path quoted, and the weight", out)
	}
	for path, acl := range map[string][]wire.ACL{"/large": wire.OpenACL, "/secret": {{Perms: wire.PermRead, ID: wire.ID{Scheme: "ip", ID: "192.0.2.1"}}}} {
		if _, err := holder.Create(wait.Context(t), path, make([]byte, 900_000), acl, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	wait.Until(t, "top lists the large znodes, and hides the path that an ACL protects", func() bool {
		_, out, _ := cmdtest.Run(t, "top", "--server", e.Servers[0].Addr, "--auth", "digest:eve:x")
		return strings.Count(out, "85 %") == 2 && strings.Contains(out, "/large") && !strings.Contains(out, "/secret")
	})
	_, port, _ := strings.Cut(ports[2], "=")
	for scope, want := range map[string]int{"ensemble": 3, "server": 1} {
		wait.Until(t, "the admin API has the watches of the "+scope, func() bool {
			var r topResult
			response, err := http.Get("http://127.0.0.1:" + port + "/commands/top?scope=" + scope)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			return json.NewDecoder(response.Body).Decode(&r) == nil && len(r.Servers) == want && len(r.Clients) == 1 && r.Clients[0].Watches == int64(want)
		})
	}
	id := holder.SessionID().String()
	cmdtest.Expect(t, 0, id, "sessions", "--server", e.Servers[0].Addr, "--client", "127.0.0.1")
	cmdtest.Expect(t, 0, "Session "+id+" has ended.", "sessions", "--server", e.Servers[1].Addr, "--end", id)
	cmdtest.Expect(t, 1, "there is no session", "sessions", "--server", e.Servers[1].Addr, "--end", id)
	if err := e.Servers[2].Kill(); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "top names the member that is down", func() bool {
		_, out, _ := cmdtest.Run(t, "top", "--server", e.Servers[0].Addr)
		return strings.Contains(out, "2 of 3 servers") && strings.Contains(out, "server 3 is not included")
	})
	cmdtest.Expect(t, 0, "or the address 10.0.0.2", "sessions", "--server", e.Servers[0].Addr, "--client", "web@10.0.0.2:50")
	cmdtest.Expect(t, 2, "--sort", "top", "--sort", "nothing")
}
