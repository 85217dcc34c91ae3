//go:build integration

package diagnosecmd

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// startWithOneAdminPort starts three servers of which only the first has an admin port, and returns that port's URL.
func startWithOneAdminPort(t *testing.T, lines ...string) (e *servers.Ensemble, url string) {
	t.Helper()
	members, err := servers.LoopbackMembers(3)
	if err != nil {
		t.Fatal(err)
	}
	port := cmdtest.AdminPort(t)
	e, err = servers.NewEnsemble(servers.EnsembleSpec{Kind: servers.Troupe, Dir: t.TempDir(), Servers: 3, Binary: cmdtest.Binary(t)},
		servers.EnsembleLayout{Members: members, AdjustSpec: func(i int, spec *servers.ServerSpec) {
			admin := []string{port, "admin.serverPort=0", "admin.enableServer=false"}[i]
			spec.Config = slices.Concat(spec.Config, lines, []string{cmdtest.LongPeerTimeout, "admin.serverAddress=127.0.0.1", admin})
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Kill() }) // a test may have killed some already
	if err := e.Start(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	cmdtest.Ready(t, e.Servers...)
	return e, "http://127.0.0.1:" + strings.TrimPrefix(port, "admin.serverPort=")
}

func TestCommands_ReachAllMembersThroughOne(t *testing.T) {
	t.Parallel()
	e, url := startWithOneAdminPort(t, cmdtest.SuperDigest)
	first := cmdtest.ConfigOf(e.Servers[0])
	holder := cmdtest.ReconnectWithZxid(t, []string{e.Servers[2].Addr}, 0)
	cmdtest.Create(t, holder, "/held", wire.ModeEphemeral)

	t.Run("sessions", func(t *testing.T) {
		wait.Until(t, "sessions lists the session of server 3", func() bool {
			return slices.ContainsFunc(cmdtest.CommandJSON[sessionsResult](t, 0, "sessions", first).Sessions, func(s sessionRow) bool {
				return s.Session == holder.SessionID().String() && s.Server == 3
			})
		})
		cmdtest.Expect(t, 0, holder.SessionID().String(), "sessions", first, "--owner-of", "/held/")
	})
	t.Run("log-level", func(t *testing.T) {
		cmdtest.Expect(t, 0, "debug", "log-level", first, "--set", "debug")
		cmdtest.Expect(t, 0, "debug", "log-level", cmdtest.ConfigOf(e.Servers[2]), "--member", "self")
		cmdtest.Expect(t, 0, "info", "log-level", first, "--set", "info", "--member", "2")
		cmdtest.Expect(t, 0, "debug\nserver 2: info\n", "log-level", first)
		cmdtest.Expect(t, 1, "matches no member", "log-level", first, "--member", "9")
	})
	t.Run("debug", func(t *testing.T) {
		bundle := cmdtest.CommandJSON[struct{ Files, Missing []string }](t, 0, "debug", first, "--cpu-profile", "0", "--to", filepath.Join(t.TempDir(), "b.tar.gz"))
		for id := 1; id <= 3; id++ {
			if want := fmt.Sprintf("server-%d/recent.log", id); !slices.Contains(bundle.Files, want) {
				t.Errorf("the bundle lacks %s: %+v", want, bundle)
			}
		}
	})
	t.Run("access rules", func(t *testing.T) {
		cmdtest.Expect(t, 0, "", "cli", "--server", e.Servers[1].Addr, "--auth", "digest:super:test", "setAcl", "/", "world:anyone:r")
		for _, c := range []struct {
			method, route, authorization string
			want                         int
		}{
			{"GET", "2/commands/srvr", "", 200},
			{"GET", "2/debug/log", "", 401},
			{"GET", "2/debug/log", "digest super:test", 200},
			{"POST", "2/commands/set_log_level?level=info", "", 401},
			{"POST", "2/commands/set_log_level?level=info", "digest owner:guess", 403},
			{"GET", "2/commands/snapshot", "digest super:test", 404},
			{"GET", "2/members/3/health", "", 404},
			{"GET", "3/health", "digest super:test", 403}, // its admin server is disabled
			{"GET", "9/health", "", 404},
		} {
			q, _ := http.NewRequestWithContext(t.Context(), c.method, url+"/members/"+c.route, nil) // the URL is valid
			if c.authorization != "" {
				q.Header.Set("Authorization", c.authorization)
			}
			r, err := http.DefaultClient.Do(q)
			if err != nil {
				t.Fatal(err)
			}
			body, _ := io.ReadAll(r.Body) // only for the message
			_ = r.Body.Close()
			if r.StatusCode != c.want {
				t.Errorf("%+v: status %d: %.200s", c, r.StatusCode, body)
			}
		}
	})
	t.Run("a process at a member's IP address cannot relay", func(t *testing.T) {
		list := cmdtest.CommandJSON[membersJSON](t, 0, "ensemble", "members", first)
		c, err := net.Dial("tcp", list.Members[1].Addresses[0])
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		offer := peermsg.NodeInfo{AdminOffer: &peermsg.AdminTicket{Token: "made up", From: 1, To: 2},
			AdminRequest: &peermsg.AdminRequest{Method: "GET", URL: "/debug/log", Authenticated: true, IDs: []wire.ID{{Scheme: "super"}}}}
		if _, err := c.Write(offer.Pack()); err != nil {
			t.Fatal(err)
		}
		if answer, err := io.ReadAll(c); !strings.Contains(string(answer), "does not confirm the request") {
			t.Errorf("answer = %.300s, %v; want a refusal", answer, err)
		}
	})
	t.Run("a dead member is named", func(t *testing.T) {
		if err := e.Servers[2].Kill(); err != nil {
			t.Fatal(err)
		}
		cmdtest.Expect(t, 0, "server 3 is not included", "log-level", first)
	})
}

type membersJSON struct {
	Members []memberJSON
}

type memberJSON struct {
	Addresses   []string `json:"quorum_addresses"`
	ID          wire.ServerID
	State, Zxid string
	ClientPort  int `json:"client_port"`
}
