//go:build integration

package operator

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// consoleEnsemble is an ensemble of processes that can be partitioned, and a browser at the console of the first.
type consoleEnsemble struct {
	*browser
	ensemble *mesh.Ensemble
	console  string
}

func TestConsole_FiguresAreCurrentOrDated(t *testing.T) {
	servertest.SkipUnlessLong(t)
	ports, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	e, err := mesh.New(mesh.Spec{Partitionable: true,
		Kind: servers.Troupe, Binary: servertest.TroupeBinary(t), Dir: t.TempDir(), Servers: 3, Config: []string{"tickTime=1000"},
		PerServerConfig: func(i int) []string { return []string{fmt.Sprint("admin.serverPort=", ports[i])} },
		AdjustSpec:      func(_ int, spec *servers.ServerSpec) { spec.FaultSocket = true }})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Kill()) })
	require.NoError(t, e.Start(t.Context()))
	s := consoleEnsemble{browser: browse(t, "en"), ensemble: e, console: fmt.Sprintf("http://127.0.0.1:%d/console/", ports[0])}
	s.screen(1280, 800, false)
	s.open(s.console)
	s.checkLeadersCrash()
	s.checkPartition()
	s.checkLossOfTheOthers()
	s.checkLossOfTheConsolesServer()
}

func (s consoleEnsemble) dial(server int, timeout time.Duration) *client.Conn {
	c, err := client.Dial(s.t.Context(), client.Options{Servers: []string{s.ensemble.Addr(server)}, SessionTimeout: timeout})
	require.NoError(s.t, err)
	s.t.Cleanup(c.Abandon)
	return c
}

// read sends about 100 reads per second to a server, until the returned function is called.
func (s consoleEnsemble) read(server int) (stop func()) {
	c := s.dial(server, 20*time.Second)
	ctx, cancel := context.WithCancel(s.t.Context())
	var reader sync.WaitGroup
	reader.Go(func() {
		for pace := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-pace {
			_, _ = c.Exists(ctx, "/", false) // it fails during an outage
		}
	})
	return func() {
		cancel()
		reader.Wait()
	}
}

func (s consoleEnsemble) show(page string) { s.run(fmt.Sprintf("location.hash = %q", page)) }

// expectKorean checks that a part of the page has no run of English words, apart from commands.
func (s consoleEnsemble) expectKorean(selector string) {
	s.t.Helper()
	text := regexp.MustCompile(`troupe( [a-z-]+)+`).ReplaceAllString(s.run(query(selector)+".innerText"), "")
	if english := regexp.MustCompile(`[A-Za-z]+ [a-z]+ [a-z]+|undefined|\{\d?\}`).FindString(text); english != "" {
		s.t.Errorf("%s has %q:\n%s", selector, english, text)
	}
}

func (s consoleEnsemble) expectNoGoError() {
	s.t.Helper()
	text := s.run("document.body.innerText")
	if raw := regexp.MustCompile(`EOF|dial tcp|read tcp|context (deadline|canceled)|i/o timeout|reset by peer`).FindString(text); raw != "" {
		s.t.Errorf("the page has %q:\n%s", raw, text)
	}
}

func (s consoleEnsemble) checkLeadersCrash() {
	leader, err := s.ensemble.Leader(s.t.Context())
	require.NoError(s.t, err)
	_, err = s.ensemble.Servers[leader].CrashActor(wait.Context(s.t), "tree")
	require.NoError(s.t, err)
	s.show("events")
	s.awaitText("#events-list", fmt.Sprintf("The previous leader, server %d, crashed", leader+1))
	s.awaitText("#events-list", fmt.Sprintf("Server %d lost the connection to server", leader+1))
	s.picture("crash-events")
	s.expectNoGoError()
	s.awaitText("#badge", "Healthy")
}

// checkPartition cuts the console's server off, while the others expire the session of its client.
func (s consoleEnsemble) checkPartition() {
	early, owner := s.dial(0, 2*time.Second), s.dial(0, 4*time.Second)
	for path, c := range map[string]*client.Conn{"/early": early, "/owned": owner} {
		_, err := c.Create(s.t.Context(), path, nil, wire.OpenACL, wire.ModeEphemeral)
		require.NoError(s.t, err)
	}
	early.Abandon()
	s.show("sessions")
	s.awaitText("#expiries-list", "/early")
	s.awaitText("#sessions-list", owner.SessionID().String())
	s.ensemble.Isolate(0)
	s.awaitElement("#outage")
	s.await(fmt.Sprintf("!%s.checkVisibility() || %s.checkVisibility()", query("#sessions-list"), query("#age")))
	s.picture("partition-begins")
	s.click("#language")
	s.expectKorean("#outage")
	s.await("!" + query("#sessions-list") + ".checkVisibility()")
	s.awaitText("#outage", "필요한 투표 서버: 2")
	s.awaitText("#expiries-missing", "2번")
	s.awaitText("#expiries-list", early.SessionID().String())
	s.picture("partition-korean")
	s.expectKorean("main")
	s.show("events")
	s.awaitText("#events-list", "리더가 없어")
	s.picture("partition-events")
	s.expectKorean("#events-list [data-code=server_unavailable]")
	s.click("#language")

	s.show("sessions")
	witness := s.dial(1, 20*time.Second)
	wait.Until(s.t, "the majority expires the session", func() bool {
		_, err := witness.Exists(s.t.Context(), "/owned", false)
		return errors.Is(err, wire.NoNode)
	})
	s.ensemble.Heal()
	s.awaitText("#sessions-list", witness.SessionID().String())
	s.fill("#sessions-filter", "/owned")
	s.await(fmt.Sprintf("!%s.checkVisibility() && document.querySelectorAll('#expiries-list tbody').length === 1", query("#sessions-list")))
	s.awaitText("#expiries-list", owner.SessionID().String())
	s.picture("expiry-by-path")
	s.fill("#sessions-filter", "0x")
}

const presentReads = "document.querySelector('#charts .legend b').textContent"

// checkLossOfTheOthers kills the server that has the load, and pauses the third.
func (s consoleEnsemble) checkLossOfTheOthers() {
	defer s.read(1)()
	s.show("ensemble")
	chartTop := "Number(" + query("#charts .y span") + "?.textContent)"
	s.click("#chart-span [data-minutes='5']")
	s.await(query("#chart-span [data-minutes='5']") + ".ariaPressed === 'true' && " + chartTop + " >= 50") // the load has filled a point
	s.click("#chart-span [data-minutes='60']")
	s.await(query("#chart-span [data-minutes='60']") + ".ariaPressed === 'true' && Number(" + presentReads + ") > 20")
	require.NoError(s.t, s.ensemble.Servers[1].Kill())
	require.NoError(s.t, s.ensemble.Servers[2].Signal(syscall.SIGSTOP))
	s.awaitText("#health-title", "Outage")
	s.await("!/not connected|up to date/.test(" + query("#servers") + ".innerText)")
	s.await("Number(" + presentReads + ") < 1")
	s.picture("outage-hour")

	s.open(s.console + "?afresh")
	s.click("#chart-span [data-minutes='5']")
	s.await(query("#chart-span [data-minutes='5']") + ".ariaPressed === 'true'")
	s.awaitText("#charts-note", "2, 3")
	s.await(chartTop + " >= 20") // the dead member's traffic is still there
	s.picture("outage-ensemble")
	s.expectNoGoError()
	s.click("#language")
	s.awaitText("#health-problems", "투표 서버")
	s.expectKorean("#health")
	s.picture("outage-korean")
	s.click("#language")
	for page, part := range map[string]string{"sessions": "#expiries-missing p", "actors": "#supervision td", "events": "#events-missing p"} {
		s.show(page)
		s.awaitElement(part)
		s.expectNoGoError()
	}
	require.NoError(s.t, s.ensemble.Servers[2].Signal(syscall.SIGCONT))
	s.awaitText("#badge", "Degraded")
}

func (s consoleEnsemble) checkLossOfTheConsolesServer() {
	defer s.read(0)()
	own := s.ensemble.Servers[0]
	for page, part := range map[string]string{"sessions": "#sessions-list", "load": "#top-clients", "tree": "#znode-body", "actors": "#supervision"} {
		s.show(page)
		s.awaitElement(part + ":not(.outdated) :is(td, dd)")
		require.NoError(s.t, own.Signal(syscall.SIGSTOP))
		s.awaitText("#age", "s ago")
		s.awaitElement(part + ".outdated")
		s.picture("hung-" + page)
		require.NoError(s.t, own.Signal(syscall.SIGCONT))
		s.awaitText("#badge", "Degraded")
	}
	s.show("ensemble")
	s.await("Number(" + presentReads + ") > 20")
	require.NoError(s.t, own.Kill())
	s.awaitText("#age", "s ago")
	s.await(presentReads + " === '–' && [...document.querySelectorAll('#charts polyline')].every((line) => [...line.points].every((p) => p.x < 99))")
	s.picture("dead")
}
