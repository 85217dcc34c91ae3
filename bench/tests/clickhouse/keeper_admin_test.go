//go:build integration

package clickhouse

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/probe"
)

// troupe runs a command with the server's configuration file, and returns all of its output.
func (k keeper) troupe(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command(servertest.TroupeBinary(t), append(args, k.file)...).CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		require.NoError(t, err)
	}
	return string(out)
}

// awaitOutput repeats a command until its output contains a text.
func (k keeper) awaitOutput(t *testing.T, want string, args ...string) {
	t.Helper()
	wait.Succeeds(t, fmt.Sprint("the output of ", args), func() error {
		if out := k.troupe(t, args...); !strings.Contains(out, want) {
			time.Sleep(100 * time.Millisecond) // poll slowly, because each attempt starts a process
			return fmt.Errorf("got %q, want %q", out, want)
		}
		return nil
	})
}

func TestReload_AppliesAllowListAndUsesKeeperKeyNames(t *testing.T) {
	t.Parallel()
	const before = "<four_letter_word_allow_list>ruok,conf</four_letter_word_allow_list>"
	k := startKeeper(t, 1, []int{9234}, before)
	wait.Succeeds(t, "HTTP is served", func() error { return has(k.http, "/api/v1/commands/conf", "server_id") })
	text, err := os.ReadFile(k.file)
	require.NoError(t, err)
	after := strings.Replace(before, "conf", "mntr", 1) +
		"<coordination_settings><quorum_reads>1</quorum_reads><stale_log_gap>5</stale_log_gap></coordination_settings>"
	require.NoError(t, os.WriteFile(k.file, bytes.Replace(text, []byte(before), []byte(after), 1), 0o644))
	if got, want := k.troupe(t, "reload"), "reloaded, but these changes need a restart: keeper_server.coordination_settings.quorum_reads\n"; got != want {
		t.Errorf("reload printed %q, want %q", got, want)
	}
	for word, want := range map[string]int{"conf": http.StatusForbidden, "mntr": http.StatusOK} {
		r, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/api/v1/commands/%s", k.http, word))
		require.NoError(t, err)
		require.NoError(t, r.Body.Close())
		if r.StatusCode != want {
			t.Errorf("%s after the reload: status %d, want %d", word, r.StatusCode, want)
		}
	}
}

func TestAllowList_AlsoKeepsAnonymousCallersFromTransferringLeadership(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	raft, err := servers.ReserveFreePorts(2)
	require.NoError(t, err)
	restricted := startKeeper(t, 1, raft, "<four_letter_word_allow_list>ruok,rqld</four_letter_word_allow_list>")
	open := startKeeper(t, 2, raft, "")
	// Server 9 is not a member, so an authorized request ends with a conflict.
	for k, want := range map[*keeper]int{&restricted: http.StatusForbidden, &open: http.StatusConflict} {
		k.awaitOutput(t, "leadership cannot be transferred", "ensemble", "transfer-leadership", "--to", "9") // as the server's user
		q, err := http.NewRequest(http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d/commands/transfer_leadership?to=9", k.http), nil)
		require.NoError(t, err)
		q.Header.Set("Authorization", "ip")
		wait.Succeeds(t, "the anonymous request is answered", func() error {
			r, err := http.DefaultClient.Do(q)
			if err != nil {
				return err
			}
			require.NoError(t, r.Body.Close())
			if r.StatusCode != want {
				return fmt.Errorf("status %d, want %d", r.StatusCode, want)
			}
			return nil
		})
	}
	q, err := http.NewRequest(http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d/commands/handover", restricted.http), nil)
	require.NoError(t, err)
	q.Header.Set("Authorization", "ip")
	r, err := http.DefaultClient.Do(q)
	require.NoError(t, err)
	require.NoError(t, r.Body.Close())
	if r.StatusCode != http.StatusForbidden {
		t.Errorf("an anonymous handover has status %d, want 403", r.StatusCode)
	}
}

func TestCommands_ReportSettingsByKeeperKeyNames(t *testing.T) {
	t.Parallel()
	raft, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	keepWaiting := strings.NewReplacer("<troupe>", "<troupe><initLimit>1000</initLimit>") // a long initLimit keeps the two servers waiting for the third
	k := startEditedKeeper(t, 1, raft, "", keepWaiting)
	startEditedKeeper(t, 2, raft, "", keepWaiting)
	for _, command := range [][]string{{"status"}, {"status", "--json"}, {"ensemble", "health"}} {
		k.awaitOutput(t, " troupe.initLimit", command...)
	}
	if out := k.troupe(t, "ensemble", "hold"); strings.Contains(out, "zoo.cfg") {
		t.Errorf("ensemble hold printed %q, want no mention of a zoo.cfg", out)
	}
}

func TestPriorityZero_LeaderTransfersLeadership(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	raft, err := servers.ReserveFreePorts(2)
	require.NoError(t, err)
	// server 2 gets priority 0; it would otherwise win the election by its higher id
	edit := strings.NewReplacer("</server2>", "<priority>0</priority></server2>")
	first, second := startEditedKeeper(t, 1, raft, "", edit), startEditedKeeper(t, 2, raft, "", edit)
	first.awaitOutput(t, "Mode: leader", "status")
	second.awaitOutput(t, `"mode":"follower"`, "status", "--json")
	second.awaitOutput(t, " leader ", "ensemble", "members")
}

func TestMetrics_CountFailedSnapshots(t *testing.T) {
	t.Parallel()
	k := startKeeper(t, 1, []int{9234}, "")
	add(t, asClickHouse(t, k.addr), "/written", wire.ModePersistent)
	const metric = "\nClickHouseProfileEvents_KeeperSnapshotCreationsFailed "
	wait.Succeeds(t, "HTTP is served", func() error { return has(k.http, "/metrics", metric+"0") })
	for number := range 20 { // make the snapshot fail: put directories where LevelDB will create its next tables
		err := os.Mkdir(filepath.Join(filepath.Dir(k.file), "snapshots", "troupe", "state", fmt.Sprintf("%06d.ldb", number)), 0o700)
		if !os.IsExist(err) { // the first start has written a table
			require.NoError(t, err)
		}
	}
	_, _ = probe.FourLetterWord(wait.Context(t), k.addr, "csnp") // the failing snapshot may close the connection, so the error is ignored
	wait.Succeeds(t, "the failure is counted", func() error { return has(k.http, "/metrics", metric+"1") })
}

func TestRunbook_AddsServersWhoseConfigsAlreadyListEachOther(t *testing.T) {
	t.Parallel()
	raft, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	const settings = "<enable_reconfiguration>true</enable_reconfiguration>"
	first := startKeeper(t, 1, raft[:1], settings)
	add(t, asClickHouse(t, first.addr), "/before", wire.ModePersistent)
	var joiners []keeper
	for id := 2; id <= 3; id++ {
		end := fmt.Sprintf("</server%d>", id)
		joiners = append(joiners, startEditedKeeper(t, id, raft, settings, strings.NewReplacer(end, "<start_as_follower>true</start_as_follower>"+end)))
	}
	for i, k := range joiners {
		wait.Succeeds(t, "the server is added", func() error {
			_, err := keeperReconfig(first.addr, fmt.Sprintf("server.%d=127.0.0.1:%d;participant;1", i+2, raft[i+1]), "")
			if err != nil {
				time.Sleep(100 * time.Millisecond) // retry slowly, because each attempt is a write
			}
			return err
		})
		wait.Succeeds(t, "the new server has the data", func() error {
			_, err := connect(t, k.addr, nil).Exists(wait.Context(t), "/before", false)
			return err
		})
	}
	first.awaitOutput(t, "healthy: 3 of 3", "ensemble", "health")
}
