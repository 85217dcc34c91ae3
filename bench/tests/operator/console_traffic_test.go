//go:build integration

package operator

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// Nobody asks the first server for a chart before the second has died, so only the members' queries can have brought its traffic.
func TestConsole_FirstOpenedAfterADeathShowsThatMembersTraffic(t *testing.T) {
	servertest.SkipUnlessLong(t)
	ports, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	e, err := mesh.New(mesh.Spec{
		Kind: servers.Troupe, Binary: servertest.TroupeBinary(t), Dir: t.TempDir(), Servers: 3,
		PerServerConfig: func(i int) []string { return []string{fmt.Sprint("admin.serverPort=", ports[i])} }})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Kill()) })
	require.NoError(t, e.Start(t.Context()))

	type point struct{ Reads float64 }
	awaitReads := func(server int, route string, fromPoint int) {
		t.Helper()
		url := fmt.Sprintf("http://127.0.0.1:%d/console/%s?minutes=5", ports[server], route)
		wait.Within(t, 2*time.Minute, "reads in "+url, func() bool {
			response, err := http.Get(url)
			require.NoError(t, err)
			var chart struct{ Points []point }
			require.NoError(t, json.NewDecoder(response.Body).Decode(&chart))
			require.NoError(t, response.Body.Close())
			return len(chart.Points) > fromPoint && slices.ContainsFunc(chart.Points[fromPoint:], func(p point) bool { return p.Reads >= 5 })
		})
	}

	reader := consoleEnsemble{browser: &browser{t: t}, ensemble: e}
	defer reader.read(1)()
	awaitReads(1, "own_overview", 2) // the load is older than several queries
	require.NoError(t, e.Servers[1].Kill())
	awaitReads(0, "overview", 0)
}
