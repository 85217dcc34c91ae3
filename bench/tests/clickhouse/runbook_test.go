//go:build integration

package clickhouse

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// keeper is a Troupe server that was started from a ClickHouse Keeper configuration file.
type keeper struct {
	addr string
	http int
	file string
	*program
}

// startKeeper starts the server with the given id from a Keeper configuration file. raft has the Raft ports of all
// servers in that file, from server 1 on. settings is XML for the keeper_server section.
func startKeeper(t *testing.T, id int, raft []int, settings string) keeper {
	t.Helper()
	return startEditedKeeper(t, id, raft, settings, strings.NewReplacer())
}

// startEditedKeeper is like startKeeper, with an edit of the file.
func startEditedKeeper(t *testing.T, id int, raft []int, settings string, edit *strings.Replacer) keeper {
	t.Helper()
	ports, err := servers.ReserveFreePorts(2)
	require.NoError(t, err)
	list := ""
	for i, port := range raft {
		list += fmt.Sprintf("<server%d><id>%[1]d</id><hostname>127.0.0.1</hostname><port>%d</port></server%[1]d>", i+1, port)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "keeper_config.xml")
	require.NoError(t,
		os.WriteFile(file,
			[]byte(edit.Replace(fmt.Sprintf(`<clickhouse><troupe><peerTimeout>10000</peerTimeout></troupe><keeper_server>%s<tcp_port>%d</tcp_port><server_id>%d</server_id>
		<storage_path>%s</storage_path><http_control><port>%d</port><readiness><endpoint>/up</endpoint></readiness></http_control>
		<raft_configuration>%s</raft_configuration></keeper_server></clickhouse>`, settings, ports[0], id, dir, ports[1], list))), 0o644))
	return keeper{fmt.Sprint("127.0.0.1:", ports[0]), ports[1], file, run(t, exec.Command(servertest.TroupeBinary(t), "server", file))}
}

// asClickHouse connects as ClickHouse and its keeper-client do.
func asClickHouse(t *testing.T, addr string) *client.Conn {
	t.Helper()
	awaitFeatures(t, addr)
	c := connect(t, addr, nil)
	_, _, err := c.Get(wait.Context(t), flagsPath, false)
	require.NoError(t, err)
	return c
}

// keeperReconfig sends the bytes of clickhouse-keeper-client's reconfig, which has empty strings where ZooKeeper's
// clients send null.
func keeperReconfig(addr, joining, leaving string) (members string, err error) {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		return "", err
	}
	text := func(s string) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(s))), s...) }
	var reply []byte
	for _, fields := range [][]any{
		{int32(0), int64(0), int32(30000), int64(0), text(string(make([]byte, 16)))},
		{int32(1), wire.OpGetData, text(flagsPath), false},
		{int32(2), wire.OpReconfig, text(joining), text(leaving), text(""), int64(-1)},
	} {
		var request []byte
		for _, f := range fields {
			request, err = binary.Append(request, binary.BigEndian, f)
			if err != nil {
				return "", err
			}
		}
		var size uint32
		_, err = conn.Write(text(string(request)))
		if err := errors.Join(err, binary.Read(conn, binary.BigEndian, &size)); err != nil {
			return "", err
		}
		reply = make([]byte, size)
		if _, err := io.ReadFull(conn, reply); err != nil {
			return "", err
		}
	}
	if code := wire.ErrorCode(binary.BigEndian.Uint32(reply[12:])); code != wire.OK {
		return "", code
	}
	return string(reply[wire.ReplyHeaderSize+4 : len(reply)-wire.StatSize]), nil
}

func TestRunbook_StandaloneServerAnswersKeeperHealthProbes(t *testing.T) {
	t.Parallel()
	k := startKeeper(t, 1, []int{9234}, "<four_letter_word_allow_list>ruok,conf</four_letter_word_allow_list>")
	if members, _, err := asClickHouse(t, k.addr).Get(wait.Context(t), "/keeper/config", false); string(members) != "server.1=127.0.0.1:9234;participant;1" {
		t.Errorf("/keeper/config = %q, %v; want this server's line", members, err)
	}
	wait.Succeeds(t, "HTTP is served", func() error { return has(k.http, "/up", `"status":"ok"`) })
	require.NoError(t, errors.Join(has(k.http, "/api/v1/commands?command=ruok", "imok"), has(k.http, "/api/v1/commands/conf", `server_id=1\n`),
		has(k.http, "/metrics", "\nClickHouseProfileEvents_KeeperSnapshotCreationsFailed 0")))
	for _, word := range []string{"ydld", "rqld", "csnp", "cons", "srvr"} {
		for _, form := range []string{"/", "?command="} {
			r, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/api/v1/commands%s%s", k.http, form, word))
			require.NoError(t, err)
			require.NoError(t, r.Body.Close())
			if r.StatusCode != http.StatusForbidden {
				t.Errorf("%s%s: status %d, want 403", form, word, r.StatusCode)
			}
		}
	}
	if listener, err := net.Listen("tcp", "[::1]:0"); err == nil { // skip this check without IPv6; the server must have started anyway
		require.NoError(t, listener.Close())
		if answer, err := probe.FourLetterWord(wait.Context(t), strings.Replace(k.addr, "127.0.0.1", "[::1]", 1), "ruok"); answer != "imok" {
			t.Errorf("ruok at ::1 = %q, %v; want imok", answer, err)
		}
	}
}

func TestRunbook_OversizedReplyWarningIsNotLoggedForClickHouse(t *testing.T) {
	t.Parallel()
	for _, clickHouse := range []bool{true, false} {
		k := startKeeper(t, 1, []int{9234}, "<coordination_settings><max_request_size>1000</max_request_size></coordination_settings>")
		c := asClickHouse(t, k.addr)
		if !clickHouse {
			c = connect(t, k.addr, nil)
		}
		for range 10 {
			add(t, c, "/"+strings.Repeat("n", 200), wire.ModePersistentSequential)
		}
		_, _, err := c.Children(wait.Context(t), "/", false)
		require.NoError(t, errors.Join(err, k.child.Signal(syscall.SIGTERM)))
		<-k.child.Exited()
		if logged := strings.Contains(k.log.String(), "clients reject"); logged == clickHouse {
			t.Errorf("ClickHouse %v: warning logged = %v, want %v", clickHouse, logged, !clickHouse)
		}
	}
}

func TestRunbook_KeeperClientReconfigAddsAndRemovesServers(t *testing.T) {
	t.Parallel()
	raft, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	const settings = "<enable_reconfiguration>true</enable_reconfiguration><coordination_settings><quorum_reads>true</quorum_reads></coordination_settings>"
	first := startKeeper(t, 1, raft[:1], settings)
	add(t, asClickHouse(t, first.addr), "/before", wire.ModePersistent)
	reconfig := func(joining, leaving string, want []string) {
		t.Helper()
		wait.Succeeds(t, "the membership changes", func() error {
			members, err := keeperReconfig(first.addr, joining, leaving)
			if err == nil && members != strings.Join(want, "\n") {
				t.Fatalf("reconfig answers %q, want %q", members, want)
			}
			return err
		})
	}
	lines := []string{fmt.Sprintf("server.1=127.0.0.1:%d;participant;1", raft[0])}
	for id := 2; id <= 3; id++ {
		k := startKeeper(t, id, raft[:id], settings)
		lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d;participant;1", id, raft[id-1]))
		reconfig(lines[id-1], "", lines)
		wait.Succeeds(t, "the new server has the data", func() error {
			_, err := connect(t, k.addr, nil).Exists(wait.Context(t), "/before", false)
			return err
		})
	}
	if _, _, err := connect(t, first.addr, nil).Reconfig(wait.Context(t), &wire.Reconfig{Leaving: "3", ConfigID: -1}); !errors.Is(err, wire.NoAuth) {
		t.Errorf("reconfig by a ZooKeeper client without authentication: %v, want NoAuth", err)
	}
	reconfig("", "3", lines[:2])
}

func TestClickHouse_ConnectsByLocalhostAndReportsOutOfMemory(t *testing.T) {
	needEngine(t)
	k := startKeeper(t, 1, []int{9234}, "")
	awaitFeatures(t, k.addr)
	startEngine(t, strings.Replace(k.addr, "127.0.0.1", "localhost", 1)).play(`
		create table k (k UInt64) engine=KeeperMap('/k') primary key k
		select count() from k => 0`)

	full := startKeeper(t, 1, []int{9234}, "<max_memory_usage_soft_limit>1000</max_memory_usage_soft_limit>")
	c := asClickHouse(t, full.addr)
	wait.Succeeds(t, "the server is full", func() error {
		if _, err := c.Create(wait.Context(t), "/n", nil, wire.OpenACL, wire.ModePersistentSequential); !errors.Is(err, wire.OutOfMemory) {
			return fmt.Errorf("create: %v, want OutOfMemory", err)
		}
		return nil
	})
	e := startEngine(t, full.addr) // ClickHouse fails to start, because the full server refuses its session znode
	select {
	case <-e.child.Exited():
	case <-wait.Context(t).Done():
		t.Fatal("the engine has started, want it to fail")
	}
	if !strings.Contains(e.log.String(), "Coordination error: Out of Memory") {
		t.Errorf("the engine has printed %q, want Out of Memory", e.log)
	}
}
