//go:build integration

package operator

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// The leader survives, so its last report dates from after the loss of its follower.
func TestConsole_ClaimsNothingAboutMembersDuringAnOutage(t *testing.T) {
	servertest.SkipUnlessLong(t)
	all := start(t, 2, func(c *config.Config) { c.ReadOnlyMode = true })
	b := browse(t, "en")
	b.screen(1280, 800, false)
	leader := awaitMode(t, all, state.RoleLeader)
	b.open(leader.commands + "/console/")
	b.await("document.querySelectorAll('#servers li').length === 2 && document.querySelectorAll('#servers .good').length === 1")
	b.awaitText("#checks", "up to date")
	b.watchForContradictions()
	all[1-slices.Index(all, leader)].Stop()
	b.awaitText("#role", "Partitioned")
	b.awaitText("#servers", "was the leader")
	b.picture("partitioned")
	for page, part := range map[string]string{"load": "#largest td", "tree": "#metadata dd", "sessions": "#expiries-missing p"} {
		b.run(fmt.Sprintf("location.hash = %q", page))
		b.awaitElement("#outage")
		b.awaitElement(part)
		b.picture("partitioned-" + page)
	}
	b.expectNoContradiction()
}

// Under admin.probesOnly, another machine gets the health only while it is logged in.
func TestConsole_ClaimsNoHealthWhileTheReportIsDenied(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, nil)[0]
	b := browse(t, "en")
	b.open(s.commands + "/console/")
	b.run(`{ const real = fetch; window.fetch = (url, ...rest) => (window.fault && url === '../health' ? fault() : real(url, ...rest)); }`)
	const denied = `async () => Response.json({ error: 'Not authorized', reason: 'login' }, { status: 401 })`
	for status, before := range map[string]string{"healthy": "null", "unreachable": "() => Promise.reject(new TypeError())"} {
		b.run("void (window.fault = " + before + ")")
		b.awaitElement("#badge." + status)
		b.run("void (window.fault = " + denied + ")")
		b.await("['badge', 'health'].map((id) => document.getElementById(id)).every((e) => !e.className && !e.textContent.trim())")
	}
}

// watchForContradictions checks the page after each of its changes.
func (b *browser) watchForContradictions() {
	b.run(`window.contradictions = new Set();
	new MutationObserver(() => {
		const text = document.body.innerText;
		const isShown = (selector) => [...document.querySelectorAll(selector)].some((e) => e.checkVisibility());
		for (const [a, b] of [[/Outage:|Partitioned|does not serve|no quorum/, /Healthy|Degraded|is healthy|is degraded/],
			[/Outage:|Partitioned/, /up to date|was not connected|✓ has a leader/], [/Healthy/, /is degraded|not connected|does not answer/]]) {
			if (a.test(text) && b.test(text)) contradictions.add(text.match(a) + ' and ' + text.match(b));
		}
		if (/cannot be (shown|listed|read) without/.test(text) && isShown('#cards, #sessions-list, #panes')) contradictions.add('a table that cannot be shown');
	}).observe(document.body, { subtree: true, childList: true, attributes: true })`)
}

func (b *browser) expectNoContradiction() {
	b.t.Helper()
	if seen := b.run("[...contradictions].join('; ')"); seen != "" {
		b.t.Errorf("the page has shown %s", seen)
	}
}

// TestConsole_ShowsHealthAndLinksToOtherMembers: the web console links to the other members' consoles, and tracks the
// ensemble's health from healthy to degraded to unavailable.
func TestConsole_ShowsHealthAndLinksToOtherMembers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	var ports []int
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	all := start(t, 3, func(c *config.Config) {
		one, err := servers.ReserveFreePorts(1)
		if err != nil {
			t.Fatal(err)
		}
		ports = append(ports, one...)
		c.Admin.Port = one[0]
	})
	c := connect(t, all[0])
	if _, err := c.Create(t.Context(), "/e", nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	b := browse(t, "en")
	b.open(all[1].commands + "/console/")
	b.await("document.querySelectorAll('#servers .notes a').length === 2 && document.querySelectorAll('#servers .good').length === 2")
	b.await("document.querySelectorAll('#servers .resources').length === 3 && document.querySelectorAll('#servers .stop.safe').length === 3")
	for _, s := range all {
		b.await(fmt.Sprintf("[...document.querySelectorAll('#servers .address')].some((e) => e.textContent === 'Clients: %s')", s.Addr()))
	}
	b.await("/^[ -~]+$/.test(document.getElementById('language').textContent)")
	b.picture("others")
	// As with a slow disk, one answer of /readyz is late. The servers must still be listed when it comes.
	b.run(`{ const real = fetch; window.fetch = async (url, ...rest) => {
		if (String(url).endsWith('/readyz') && !window.listedMeanwhile) {
			await new Promise((end) => setTimeout(end, 3000));
			window.listedMeanwhile = document.querySelectorAll('#servers .stop').length;
		}
		return real(url, ...rest);
	}; }`)
	b.await("window.listedMeanwhile === 3")
	// As with a hung server, requests get no answer. Here they do not time out either.
	b.run("{ const real = fetch, hang = new Promise((end) => { window.endHang = end; }); window.fetch = (...all) => hang.then(() => real(...all)); }")
	b.await("document.getElementById('badge').className === 'unreachable' && !document.querySelector('#servers .stop')")
	b.await("document.querySelectorAll('#servers .notes a').length === 2")
	b.picture("hung")
	b.run("endHang()")
	b.await("document.querySelectorAll('#servers .stop.safe').length === 3")
	b.run("location.hash = '#sessions'")
	b.awaitText("#sessions-list td.client", "127.0.0.1:")
	b.awaitText("#sessions-list td.server", "1")

	b.open(all[1].commands + "/console/")
	b.await("document.querySelectorAll('#servers li').length === 3")
	b.await("document.getElementById('health').className === 'healthy' && document.getElementById('health-summary').textContent.includes('Failure tolerance: 1')")
	b.watchForContradictions()
	all[0].Stop()
	b.await("document.getElementById('badge').className === 'degraded' && document.getElementById('health-problems').textContent.includes('Server 1 is down')")
	b.await("document.querySelectorAll('#servers .stop.unsafe').length === 2")
	b.picture("degraded")
	all[2].Stop()
	b.await("document.getElementById('health').className === 'unavailable'")
	b.await("document.getElementById('role').textContent === 'This server does not serve clients' && document.querySelectorAll('#servers li').length === 3")
	b.picture("lost")
	if led := b.run("[...document.querySelectorAll('#servers .lag')].filter((e) => e.textContent.includes('was the leader')).length"); led != "1" {
		t.Errorf("the console marks %s servers as the former leader, want 1", led)
	}
	for _, page := range []string{"sessions", "tree", "load"} {
		b.run(fmt.Sprintf("location.hash = %q", page))
		b.await(fmt.Sprintf("!document.getElementById('%s-page').hidden && document.body.innerText.includes('not part of a quorum') && ", page) +
			"!document.body.innerText.includes('ZooKeeper instance') && ![...document.querySelectorAll('h2:not(#expiries-title)')].some((h) => h.checkVisibility())")
	}
	b.expectNoContradiction()
}

// TestConsole_ShowsLearnerOutsideTheMembership: every server's console shows a learner that follows the leader but is
// not in the membership.
func TestConsole_ShowsLearnerOutsideTheMembership(t *testing.T) {
	servertest.SkipUnlessLong(t)
	change := func(c *config.Config) { c.Reconfig, c.QuorumSecret = true, config.Secret("a secret of all servers") }
	all := start(t, 3, change)
	ports, err := servers.ReserveFreePorts(2)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	cfg := *all[0].facts.Config
	cfg.MyID, cfg.DataDir, cfg.ClientPort = 4, t.TempDir(), ports[0]
	cfg.DataLogDir = cfg.DataDir
	cfg.Servers = append(slices.Clone(cfg.Servers), membership.Server{ID: 4, Host: "127.0.0.1", QuorumPort: ports[1], ElectionPort: 1})
	begin(t, &cfg)
	b := browse(t, "en")
	for _, s := range all {
		b.open(s.commands + "/console/")
		b.await("[...document.querySelectorAll('#servers li')].some((e) => e.textContent === '4connected, but not a memberup to date')")
	}
}

// TestMembers_EveryServerReportsFollowerLag: the leader reports each server's replication lag to all other servers.
func TestMembers_EveryServerReportsFollowerLag(t *testing.T) {
	t.Parallel()
	all := start(t, 3, nil)
	c := connect(t, all[0])
	if err := c.Sync(t.Context(), "/"); err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		var got struct {
			Leader  int64  `json:"leader_id"`
			Told    *int64 `json:"told_ms"`
			Servers []struct {
				ID      int64
				This    bool
				Leads   bool
				Serving *bool
				Missing *int64 `json:"missing_records"`
			}
		}
		wait.NoError(t, func() error {
			_, text, _ := fetch(t, "GET", s.commands+"/commands/servers", "", "")
			if err := json.Unmarshal([]byte(text), &got); err != nil {
				t.Fatalf("response is not JSON: %v: %s", err, text)
			}
			current := got.Told != nil && len(got.Servers) == 3
			for _, one := range got.Servers {
				known := one.Missing != nil && *one.Missing == 0 && one.Serving != nil && *one.Serving
				current = current && one.Leads == (one.ID == got.Leader) && known != one.Leads
				if one.This && (s.facts.Mode() == state.RoleLeader) != one.Leads {
					t.Fatalf("the response has the wrong role for the server that sent it: %s", text)
				}
			}
			if current {
				return nil
			}
			return fmt.Errorf("server %d does not report the other servers' lag: %s", s.facts.Config.MyID, text)
		})
	}
}

func TestConsole_ShowsLockHolderAndWaiters(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, nil)[0]
	holder, waiter := connect(t, s), connect(t, s)
	if _, err := holder.Create(t.Context(), "/lock", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	for i, c := range []*client.Conn{holder, waiter} {
		if _, err := c.Create(t.Context(), fmt.Sprintf("/lock/_c_%c-lock-", 'z'-i), nil, wire.OpenACL, wire.ModeEphemeralSequential); err != nil {
			t.Fatal(err)
		}
	}
	b := browse(t, "en")
	b.open(s.commands + "/console/#tree/lock")
	b.await("document.getElementById('holder')")
	b.picture("lock")
	want := fmt.Sprintf("_c_z-lock-0000000000,_c_y-lock-0000000001,#sessions/0x%x", uint64(holder.SessionID()))
	b.awaitText(row("/lock/_c_z-lock-0000000000"), "holds the lock")
	if got := b.run("[...[...document.querySelectorAll('#znodes [aria-level=\"3\"] .stored')].map((a) => a.textContent), " +
		"document.getElementById('holder').hash].join()"); got != want {
		t.Errorf("children and holder = %s, want %s", got, want)
	}
}

func TestConsole_NamesLockHoldersByHostAndLabel(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, nil)[0]
	c, err := recipe.Connect(t.Context(), s.Addr().String())
	require.NoError(t, err)
	defer c.Close(t.Context())
	labels := []string{"backup.sh", "<b>report</b>"}
	for _, label := range labels {
		_, err := c.Lock(t.Context(), "/semaphore", recipe.WithLimit(2), recipe.WithLabel(label))
		require.NoError(t, err)
	}
	host, err := os.Hostname()
	require.NoError(t, err)
	b := browse(t, "en")
	b.open(s.commands + "/console/#tree/semaphore")
	for _, label := range labels {
		b.await(fmt.Sprintf("document.body.innerText.includes(%q)", fmt.Sprintf("%s · %s · process %d", host, label, os.Getpid())))
	}
	b.picture("holders")
	b.run("location.hash = '#ensemble'")
	b.await(fmt.Sprintf("document.body.innerText.includes('Clients: %s')", s.Addr()))
	b.picture("standalone")
}
