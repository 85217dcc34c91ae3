//go:build integration

package quorum

import (
	"fmt"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
)

// Each server restarts at a new address, as pods do in a rolling update.
func TestUpgrade_ServersRestartAtNewAddresses(t *testing.T) {
	servertest.SkipUnlessLong(t)
	thoroughOnly(t)
	t.Parallel()
	m, released := manage(t, 3), servertest.ReleasedBinary(t, servertest.PreviousRelease)
	require.NoError(m.T, inParallel(3, func(i int) error { return m.startWith(i, released) }))
	m.put(0, mark)
	for i := 2; i >= 0; i-- {
		m.stop(i)
		m.at[i] = fmt.Sprintf("127.0.0.%d", i+12)
		m.setAddresses(m.at...)
		m.up(i)
		wait.Within(m.T, waitTimeout, "three servers vote", func() bool { return strings.Count(m.membership(i), ":participant") == 3 })
	}
	m.awaitMembership(0, m.at...)
	m.wantPaths(map[string]bool{mark: true})
}
