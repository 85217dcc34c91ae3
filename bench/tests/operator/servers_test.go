//go:build integration

package operator

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/actors/actortest/wait"
	"troupe/actors/admin/fourletter"
	"troupe/actors/admin/httpapi"
	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/audit"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
)

// server is an in-process server with its HTTP ports.
type server struct {
	*actors.Server
	facts            *monitor.ServerInfo
	admin            *httpapi.Server
	commands, export string // base URLs of the admin server and of the Prometheus endpoint
	adminEvents      chan audit.AdminEvent
}

// start starts servers, which form an ensemble if there are several, and waits until they serve.
func start(t *testing.T, n int, change func(*config.Config)) (all []*server) {
	t.Helper()
	ports, err := servers.ReserveFreePorts(2 * n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	var members []membership.Server
	for i := range n {
		members = append(members, membership.Server{ID: wire.ServerID(i + 1), Host: "127.0.0.1", QuorumPort: ports[i], ElectionPort: 1,
			ClientAddress: "127.0.0.1", ClientPort: ports[n+i]})
	}
	for i := range n {
		cfg := config.Default()
		cfg.DataDir, cfg.ClientPort, cfg.ForceSync = t.TempDir(), ports[n+i], false
		cfg.DataLogDir, cfg.Admin.Port, cfg.Exporter.Port, cfg.Exporter.Address = cfg.DataDir, 0, 0, "127.0.0.1"
		cfg.PeerTimeout = 10 * time.Second                                    // a server that is starved of CPU is not considered dead
		cfg.Admin.SuperUsersOnly, cfg.Admin.SuperUsersOnlyIsSet = false, true // most tests are about the rules of the root's ACL
		if n > 1 {
			cfg.MyID, cfg.Servers = members[i].ID, members
		}
		if change != nil {
			change(&cfg)
		}
		all = append(all, begin(t, &cfg))
	}
	for _, s := range all {
		select {
		case <-s.Serving():
		case <-time.After(time.Minute):
			t.Fatal("timed out waiting for a server to serve")
		}
	}
	wait.Until(t, "all servers know their roles", func() bool {
		return !slices.ContainsFunc(all, func(s *server) bool { return s.facts.Mode() == "" })
	})
	if n > 1 {
		leader := awaitMode(t, all, state.RoleLeader)
		wait.Until(t, "the leader knows that all are up to date", func() bool {
			return int(leader.facts.State.SyncedFollowers.Load()+leader.facts.Metrics.Ensemble.SyncedObservers.Load()) == n-1
		})
	}
	return all
}

// awaitMode waits until one of the servers is in a mode, and returns it.
func awaitMode(t *testing.T, all []*server, mode state.Role) *server {
	t.Helper()
	var i int
	wait.Until(t, "a server is "+string(mode), func() bool {
		i = slices.IndexFunc(all, func(s *server) bool { return s.facts.Mode() == mode })
		return i >= 0
	})
	return all[i]
}

// awaitPage waits until a page has the given status and matches a regular expression. It returns the page's text.
func awaitPage(t *testing.T, url string, status int, pattern string) string {
	t.Helper()
	want := regexp.MustCompile(pattern)
	var body string
	wait.NoError(t, func() error {
		got, text, _ := fetch(t, "GET", url, "", "")
		if got != status || !want.MatchString(text) {
			return fmt.Errorf("%s: %d %s, want %d and %q", url, got, text, status, pattern)
		}
		body = text
		return nil
	})
	return body
}

// allowResetCommands whitelists the four-letter words that reset statistics.
func allowResetCommands(c *config.Config) {
	for _, word := range []string{"srst", "crst", "stmk"} {
		c.FourLetterWords[word] = true
	}
}

func begin(t *testing.T, cfg *config.Config) *server {
	t.Helper()
	s := &server{adminEvents: make(chan audit.AdminEvent, 100)}
	log := zerolog.New(servertest.FailOnAlarm(t)).Level(zerolog.InfoLevel)
	var err error
	s.Server, err = actors.Start(cfg, actors.Options{Log: log, Words: func(c *config.Config, r *metrics.Registry) session.FourLetterWords {
		s.facts = monitor.New(c, r)
		return fourletter.NewFromServerInfo(s.facts)
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	mailboxes := s.Mailboxes
	s.facts.Metrics.Mailboxes.Store(&mailboxes)
	s.facts.SetServer(s.Server)
	a := httpapi.New(httpapi.Options{Info: s.facts, TreeStats: s.TreeStats, IsLive: s.IsLive, InspectZnode: s.ReadZnode, IsKnownUser: s.IsKnownUser,
		CanReadAll: s.CanReadAll, MeasureSizes: s.Measure, DialInProcess: s.Enter, ShedConnections: s.Shed, StepDown: s.Yield,
		RequestMembership: s.RequestMembershipChange, Snapshot: s.Snapshot, ReadSnapshot: s.ReadSnapshot, RecentLog: s.Recent, Restore: s.Restore, RedactedConfig: "clientPort=1\n",
		Audit: func(d audit.AdminEvent) { s.adminEvents <- d }, Log: zerolog.Nop(), Events: new(event.Bus)})
	s.admin = a
	t.Cleanup(a.Close)
	at, err := a.Listen()
	if err != nil {
		t.Fatal(err)
	}
	s.commands = "http://" + at.String()
	at, err = a.ListenMetrics()
	if err != nil {
		t.Fatal(err)
	}
	s.export = "http://" + at.String() + "/metrics"
	return s
}

// connect begins a session that ends with the test.
func connect(t *testing.T, s *server) *client.Conn {
	t.Helper()
	c, err := client.Dial(t.Context(), client.Options{Servers: []string{s.Addr().String()}, SessionTimeout: 30 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Abandon)
	return c
}

// fetch sends an HTTP request.
func fetch(t *testing.T, method, url, authorization, body string) (status int, answer string, header http.Header) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if authorization != "" {
		r.Header.Set("Authorization", authorization)
	}
	a, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	if err != nil {
		t.Fatal(err)
	}
	return a.StatusCode, string(text), a.Header
}
