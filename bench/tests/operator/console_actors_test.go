//go:build integration

package operator

import (
	"fmt"
	"net/http"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

func TestConsole_ShowsActorsTheirFailuresAndAStallWithoutAQuorum(t *testing.T) {
	servertest.SkipUnlessLong(t)
	ports, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	members, err := servers.LoopbackMembers(3)
	require.NoError(t, err)
	spec := servers.EnsembleSpec{Kind: servers.Troupe, Binary: servertest.TroupeBinary(t), Dir: t.TempDir(), Servers: 3}
	e, err := servers.NewEnsemble(spec, servers.EnsembleLayout{Members: members, AdjustSpec: func(i int, spec *servers.ServerSpec) {
		spec.FaultSocket = true
		spec.Config = servers.MergeConfig(spec.Config, []string{fmt.Sprint("admin.serverPort=", ports[i])})
	}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Kill()) })
	require.NoError(t, e.Start(t.Context()))
	admin := func(i int) string { return fmt.Sprint("http://127.0.0.1:", ports[i]) }
	matches := func(table, pattern string) string {
		return fmt.Sprintf("(document.getElementById(%[1]q).checkVisibility() && /%s/.test(document.getElementById(%[1]q).innerText))", table, pattern)
	}

	b := browse(t, "en")
	b.screen(1100, 900, false)
	b.open(admin(0) + "/console/#actors")
	b.await(matches("supervision", `tree holds the znodes\s+replica[^]*link to 2[^]*link to 3`))
	b.await(matches("failures-note", "^No actor has failed.$"))

	require.NoError(t, e.Servers[1].InjectFault("panic tree"))
	b.await(matches("failures", `\t2\ttree\tinject.Crash\trestarted the replica\t\d`))
	b.run("document.querySelectorAll('#actors-servers button')[1].click()")
	b.await(matches("supervision", "link to 1") + " && document.querySelector('tr:has([data-actor=tree]) .bad')?.textContent === '1'")
	b.picture("actors")
	awaitPage(t, admin(1)+"/metrics", http.StatusOK, `(?s)actor_failures_count\{actor="tree"\} 1\b.*actor_messages_count\{actor="tree"\} [1-9]`)

	require.NoError(t, e.Servers[1].Kill())
	require.NoError(t, e.Servers[2].Kill())
	b.await(matches("actors-missing", "server 2") + " && " + matches("outage", "This page needs no leader"))
	b.run("document.querySelector('#actors-servers button').click()")
	wait.Until(t, "the page shows a stuck link", func() bool {
		require.NoError(t, e.Servers[0].InjectFault("delay link 3600000"))
		return b.run(matches("supervision", `stuck in link\.\w+ for \d`)) == "true"
	})
	b.picture("actors-stuck")
}
