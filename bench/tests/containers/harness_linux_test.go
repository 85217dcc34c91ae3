//go:build integration

package containers

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
	"troupe/bench/tests/servertest"
)

const (
	machines    = 5
	waitTimeout = 2 * time.Minute
)

// unavailable is why this machine does not allow a private network; nil if it does.
var unavailable error

func TestMain(m *testing.M) {
	if servertest.LongTestsEnabled() {
		if err := servertest.DownloadModules(releaseThatStoresWildcards); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		inside, status, err := lan.Private()
		if err == nil && !inside {
			os.Exit(status)
		}
		unavailable = err
	}
	servertest.SetParallelism(6) // these tests mostly wait
	os.Exit(servertest.Run(m))
}

// compose is the machines zoo1, zoo2 and so on.
type compose struct {
	*testing.T
	dir     string
	network *lan.LAN
	binary  string   // of the servers that start from now on
	config  []string // further lines of every zoo.cfg
	servers map[int]*servers.Server
}

func newCompose(t *testing.T, config ...string) *compose {
	t.Helper()
	servertest.SkipUnlessLong(t)
	servertest.RequireDependency(t, unavailable)
	t.Parallel()
	c := &compose{T: t, dir: t.TempDir(), binary: servertest.TroupeBinary(t), config: config, servers: make(map[int]*servers.Server)}
	runtime.LockOSThread() // never unlocked, so that the thread, which is host 0, exits with the test
	require.NoError(t, unix.Unshare(unix.CLONE_NEWNET))
	var err error
	c.network, err = lan.New(machines, 1)
	require.NoError(t, err)
	t.Cleanup(func() {
		for machine, s := range c.servers {
			if t.Failed() {
				t.Logf("zoo%d:\n%s", machine, s.LogTail())
			}
			require.NoError(t, s.Kill())
		}
		require.NoError(t, c.network.Close())
	})
	for machine := 1; machine <= machines; machine++ {
		c.writeHosts(machine, lan.IP(machine))
	}
	return c
}

func (c *compose) file(machine int, name string) string {
	return filepath.Join(c.dir, fmt.Sprint("zoo", machine), name)
}

func (c *compose) write(machine int, name, text string) {
	c.Helper()
	require.NoError(c, os.MkdirAll(filepath.Dir(c.file(machine, name)), 0o755))
	require.NoError(c, os.WriteFile(c.file(machine, name), []byte(text), 0o644))
}

func (c *compose) read(machine int, name string) string {
	c.Helper()
	text, err := os.ReadFile(c.file(machine, name))
	require.NoError(c, err)
	return string(text)
}

// writeHosts writes a machine's /etc/hosts, in which its own name has the given address.
func (c *compose) writeHosts(machine int, own string) {
	text := "127.0.0.1 localhost\n"
	for other := 1; other <= machines; other++ {
		address := lan.IP(other)
		if other == machine {
			address = own
		}
		text += fmt.Sprintf("%s zoo%d\n", address, other)
	}
	c.write(machine, "hosts", text)
}

func (c *compose) enter(machine int) func() error {
	return func() error {
		if err := c.network.Enter(machine); err != nil {
			return err
		}
		return lan.UseHostsFile(c.file(machine, "hosts"))
	}
}

// lines returns the server.N lines for the servers with the given ids, each on the machine with that number.
func lines(ids ...int) (all []string) {
	for _, id := range ids {
		all = append(all, fmt.Sprintf("server.%d=zoo%[1]d:2888:3888;2181", id))
	}
	return all
}

// wildcard returns a server's own line, as a Compose file has it.
func wildcard(id int) string { return fmt.Sprintf("server.%d=0.0.0.0:2888:3888;2181", id) }

// start starts or restarts the server on a machine. overrides replace lines of the list.
func (c *compose) start(machine, id int, list []string, overrides ...string) {
	c.Helper()
	c.kill(machine)
	c.write(machine, "data/myid", fmt.Sprint(id))
	config := servers.MergeConfig(append([]string{"initLimit=10", "syncLimit=20", "peerTimeout=10000"}, c.config...), servers.MergeConfig(list, overrides))
	s, err := servers.Start(wait.WithTimeout(c, waitTimeout), servers.ServerSpec{Kind: servers.Troupe, Binary: c.binary, Dir: c.file(machine, ""),
		Host: lan.IP(machine), Port: 2181, Config: config, EnterNamespace: c.enter(machine), WaitOnlyForPort: true})
	require.NoError(c, err)
	c.servers[machine] = s
}

// up starts servers that each list themselves at 0.0.0.0, and waits until they serve.
func (c *compose) up(ids ...int) {
	c.Helper()
	for _, id := range ids {
		c.start(id, id, lines(1, 2, 3), wildcard(id))
	}
	c.awaitServing(ids...)
}

func (c *compose) kill(machine int) {
	c.Helper()
	if s := c.servers[machine]; s != nil {
		require.NoError(c, s.Kill())
	}
}

func (c *compose) awaitServing(machines ...int) {
	c.Helper()
	for _, machine := range machines {
		require.NoError(c, c.servers[machine].WaitServing(wait.WithTimeout(c, waitTimeout)))
	}
}

// lead makes the server on a machine the leader.
func (c *compose) lead(machine int) {
	c.Helper()
	c.eventually(machine, 0, "", fmt.Sprint("ensemble transfer-leadership zoo.cfg --to ", machine))
}

// run runs a troupe command in a machine's directory.
func (c *compose) run(binary string, machine int, command string) (status int, output string) {
	c.Helper()
	var out bytes.Buffer
	cmd := exec.Command(binary, strings.Fields(command)...)
	cmd.Dir = c.file(machine, "")
	cmd.Stdout = &out
	cmd.Stderr = &out
	child, err := subprocess.SpawnWithThreadSetup(c.enter(machine), cmd)
	require.NoError(c, err)
	<-child.Exited()
	return child.ExitCode(), strings.TrimSpace(out.String())
}

// expect runs a command, and checks its status and a part of its output, which it returns.
func (c *compose) expect(machine, wantStatus int, want, command string) string {
	c.Helper()
	status, output := c.run(servertest.TroupeBinary(c), machine, command)
	c.Logf("zoo%d$ troupe %s\n%s", machine, command, output)
	if status != wantStatus || !strings.Contains(output, want) {
		c.Fatalf("status %d; want status %d and %q", status, wantStatus, want)
	}
	return output
}

// eventually is like expect, but repeats the command. A wantStatus of -1 accepts any.
func (c *compose) eventually(machine, wantStatus int, want, command string) string {
	c.Helper()
	for ctx := wait.WithTimeout(c, waitTimeout); ; {
		status, output := c.run(servertest.TroupeBinary(c), machine, command)
		done := (status == wantStatus || wantStatus < 0) && strings.Contains(output, want)
		if done || servers.Sleep(ctx, 300*time.Millisecond) != nil {
			c.Logf("zoo%d$ troupe %s\n%s", machine, command, output)
			if !done {
				c.Fatalf("status %d; want status %d and %q", status, wantStatus, want)
			}
			return output
		}
	}
}

// wantStored checks the stored membership: the machine of each server id, and that every line has its client port.
func (c *compose) wantStored(machine int, machineOf map[int]int) {
	c.Helper()
	var want string
	for id := 1; id <= machines; id++ {
		if at, isMember := machineOf[id]; isMember {
			want += fmt.Sprintf("server.%d=zoo%d:2888:3888:participant;0.0.0.0:2181\n", id, at)
		}
	}
	if got := c.eventually(machine, 0, want, "cli --server 127.0.0.1:2181 config"); strings.Count(got, "server.") != len(machineOf) {
		c.Fatalf("the membership has further servers than\n%s", want)
	}
}

func lastLine(output string) string { return output[strings.LastIndexByte(output, '\n')+1:] }
