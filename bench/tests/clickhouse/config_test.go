//go:build integration

package clickhouse

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/probe"
)

const keeperXML = `<clickhouse>
  <logger><level>trace</level></logger>
  <prometheus><port>%[3]d</port></prometheus>
  <keeper_server>
    <tcp_port>%[2]d</tcp_port>
    <server_id from_env="KEEPER_ID"/>
    <storage_path>%[1]s</storage_path>
    <http_control><port>%[4]d</port></http_control>
    <feature_flags><try_remove>0</try_remove></feature_flags>
  </keeper_server>
</clickhouse>`

// TestConfig_EnsembleStartsFromKeeperFiles: three servers start from Keeper's XML configuration, with the server list
// in a YAML file next to it and their ids in the environment.
func TestConfig_EnsembleStartsFromKeeperFiles(t *testing.T) {
	t.Parallel()
	program := servertest.TroupeBinary(t)
	ports, err := servers.ReserveFreePorts(12)
	require.NoError(t, err)
	list := "keeper_server:\n  raft_configuration:\n    server:\n"
	for i := range 3 {
		list += fmt.Sprintf("    - {id: %d, hostname: 127.0.0.1, port: %d}\n", i+1, ports[4*i+3])
	}
	var files []string
	troupe := func(server int, command string) *exec.Cmd {
		cmd := exec.Command(program, command, files[server])
		cmd.Env = append(os.Environ(), fmt.Sprint("KEEPER_ID=", server+1))
		return cmd
	}
	says := func(server int, command, want string) error {
		if out, err := troupe(server, command).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			return fmt.Errorf("%s: %v, want %q in: %s", command, err, want, out)
		}
		return nil
	}
	for i := range 3 {
		dir := t.TempDir()
		files = append(files, filepath.Join(dir, "keeper_config.xml"))
		require.NoError(t, errors.Join(os.WriteFile(files[i], fmt.Appendf(nil, keeperXML, dir, ports[4*i], ports[4*i+1], ports[4*i+2]), 0o644),
			os.Mkdir(filepath.Join(dir, "keeper_config.d"), 0o755), os.WriteFile(filepath.Join(dir, "keeper_config.d", "servers.yaml"), []byte(list), 0o644)))
		require.NoError(t, says(i, "check", "keeper_config.xml:2: logger: ignored"))
		run(t, troupe(i, "server"))
	}
	for i := range 3 {
		wait.Succeeds(t, "the server serves", func() error { return says(i, "status", "Mode: ") })
	}
	addr := fmt.Sprint("127.0.0.1:", ports[0])
	awaitFeatures(t, addr)
	wait.Succeeds(t, "it tells what the files say", func() error {
		flags, err := probe.FourLetterWord(wait.Context(t), addr, "ftfl")
		version, err2 := probe.FourLetterWord(wait.Context(t), addr, "apiv")
		if !strings.Contains(flags, "multi_read\t1\n") || !strings.Contains(flags, "try_remove\t0\n") || version != "3" {
			return fmt.Errorf("ftfl %q, %v; apiv %q, %v", flags, err, version, err2)
		}
		return errors.Join(has(ports[1], "/metrics", "\nClickHouseAsyncMetrics_KeeperZnodeCount "), has(ports[2], "/ready", `"status":"ok"`))
	})
	wait.Succeeds(t, "a request above ZooKeeper's limit is accepted", func() error {
		_, err := connect(t, addr, nil).Create(wait.Context(t), "/large", make([]byte, 3<<20), wire.OpenACL, wire.ModePersistentSequential)
		return err
	})
}

// has reports whether an HTTP page contains a text.
func has(port int, path, want string) error {
	r, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d%s", port, path))
	if err != nil {
		return err
	}
	defer r.Body.Close()
	if page, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(page), want) {
		return fmt.Errorf("%s lacks %q: %s, %v", path, want, r.Status, err)
	}
	return nil
}
