//go:build integration

package quorum

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
)

// twoEnsembles plans six servers with one quorum secret: production (0 to 2) and staging (3 to 5). It returns the
// addresses that each server's configuration lists, which the test may change.
func twoEnsembles(t *testing.T, static bool) (m *managed, listed [][]string) {
	m = manage(t, 6)
	for i := range m.at {
		listed = append(listed, slices.Clone(m.at[i/3*3:][:3]))
	}
	m.lines = func(i int) (lines []string) {
		if !static {
			return []string{"ensemble.servers=" + strings.Join(listed[i], fmt.Sprintf(":%d,", m.quorum[0])) + fmt.Sprint(":", m.quorum[0])}
		}
		for j, host := range listed[i] {
			lines = append(lines, fmt.Sprintf("server.%d=", j+1)+fmt.Sprintf("%s:%d:%d", host, m.quorum[0], m.quorum[1]))
		}
		require.NoError(t, os.MkdirAll(m.data(i), 0o750))
		require.NoError(t, os.WriteFile(filepath.Join(m.data(i), "myid"), fmt.Appendln(nil, i%3+1), 0o600))
		return append(lines, "ensemble.servers=", "ensemble.dns=", "ensemble.address=", "ensemble.size=")
	}
	return m, listed
}

// wantNeverFenced fails the test unless the servers accept writes, and have never been fenced.
func (m *managed) wantNeverFenced(which ...int) {
	m.Helper()
	for _, i := range which {
		m.writable(i)
		if strings.Contains(m.log(i), "this server is fenced") {
			m.Errorf("server %d was fenced", i+1)
		}
	}
}

// TestSplitBrain_WrongAddressStopsNeitherEnsemble also lets a new release meet the last one.
func TestSplitBrain_WrongAddressStopsNeitherEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "split_brain", "cluster_id_mismatch")
	for name, c := range map[string]struct {
		static   bool
		released []int // the servers that run the last release
	}{
		"static":                     {static: true},
		"self-managed":               {},
		"production is not upgraded": {static: true, released: []int{0, 1, 2}},
		"staging is not upgraded":    {static: true, released: []int{3, 4, 5}},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.ExpectAlarms(t, "split_brain", "cluster_id_mismatch")
			if name != "static" {
				thoroughOnly(t)
			}
			t.Parallel()
			m, listed := twoEnsembles(t, c.static)
			start := func(which ...int) {
				programs := []string{binary(t), binary(t)}
				if c.released != nil {
					programs[c.released[0]/3] = servertest.ReleasedBinary(t, servertest.PreviousRelease)
				}
				require.NoError(t, inParallel(len(which), func(i int) error { return m.startWith(which[i], programs[which[i]/3]) }))
			}
			start(0, 1, 2, 3, 4, 5)
			m.put(0, "/production")
			m.put(3, "/staging")
			m.stop(3, 4, 5)
			listed[3][2], listed[4][2] = m.at[2], m.at[2]
			start(3, 4)

			for _, i := range []int{0, 1, 2, 3, 4} {
				m.awaitLog(i, `"code":"split_brain"`)
			}
			m.wantNeverFenced(0, 1, 2, 3, 4)
			m.stop(0) // an election must succeed too
			start(0)
			m.wantPaths(map[string]bool{"/production": true, "/staging": false}, 0, 1, 2)
		})
	}
}

func TestDuplicate_CopyOfARunningMemberNeverVotes(t *testing.T) {
	testCopyNeverVotes(t, func(m *managed) {
		m.put(0, mark)
		m.wantEqualTrees(0, 1, 2)
	})
}

func TestDuplicate_CopyFromBeforeTheFirstWriteNeverVotes(t *testing.T) {
	testCopyNeverVotes(t, func(*managed) {})
}

// testCopyNeverVotes copies the disk of a new ensemble's member after prepare, and starts the copy beside the member.
func testCopyNeverVotes(t *testing.T, prepare func(*managed)) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "duplicate_id")
	t.Parallel()
	m := manage(t, 4)
	m.setAddresses(m.at[:3]...)
	m.up(0, 1, 2)
	prepare(m)
	m.stop(2)
	require.NoError(t, os.RemoveAll(m.data(3)))
	require.NoError(t, os.CopyFS(m.data(3), os.DirFS(m.data(2))))
	m.up(2)
	m.startWithoutWaiting(3)
	m.awaitLog(3, `"code":"duplicate_id".*does not vote or serve`)
	m.awaitStatusText(3, "Code: duplicate_id")

	for _, i := range []int{2, 1, 0} {
		m.stop(i)
		m.put((i+1)%3, fmt.Sprint("/without", i))
		m.up(i)
		if m.serves(3) {
			t.Fatalf("the copy serves after the restart of server %d", i+1)
		}
	}
	m.awaitMembership(0, m.at[:3]...)
	m.wantPaths(map[string]bool{"/without0": true, "/without1": true, "/without2": true}, 0, 1, 2)
}

func TestDuplicate_OldMachineYieldsAfterItsMemberHasMoved(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "duplicate_id")
	thoroughOnly(t)
	t.Parallel()
	m := manage(t, 4)
	m.setAddresses(m.at[:3]...)
	m.up(0, 1, 2)
	m.put(0, mark)
	m.wantEqualTrees(0, 1, 2)
	m.stop(2)
	require.NoError(t, os.RemoveAll(m.data(3)))
	require.NoError(t, os.CopyFS(m.data(3), os.DirFS(m.data(2))))
	m.up(3)
	m.awaitMembership(0, m.at[0], m.at[1], m.at[3])

	m.startWithoutWaiting(2)
	m.awaitLog(2, `"code":"duplicate_id".*does not vote or serve`)
	m.stop(1)
	m.up(1)
	wait.Within(t, waitTimeout, "the moved member serves", func() bool { return m.serves(3) })
	m.put(1, "/later")
	m.wantPaths(map[string]bool{"/later": true}, 0, 1, 3)
	if m.serves(2) {
		t.Error("the old machine serves")
	}
}
