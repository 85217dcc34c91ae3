// Package etcd runs etcd as a point of comparison for the benchmarks: a cluster on loopback, and a client for its KV API.
package etcd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
)

const (
	program      = "etcd" // looked up in PATH
	startTimeout = time.Minute
	pollInterval = 20 * time.Millisecond
)

// Cluster is a running etcd cluster.
type Cluster struct {
	Addrs []string // the members' client addresses
	Pids  []int

	members []*subprocess.Child
	ports   []int
}

// Version returns the installed etcd's version line, such as "etcd Version: 3.4.16".
func Version(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, program, "--version").Output()
	if err != nil {
		return "", fmt.Errorf("etcd --version: %w", err)
	}
	line, _, _ := strings.Cut(string(out), "\n")
	return line, nil
}

// Start starts a cluster of n members with their data and logs in dir, and waits until every member accepts writes. The
// callback, if not nil, runs on the thread that starts each process, like servers.ServerSpec.EnterNamespace.
func Start(ctx context.Context, dir string, n int, enter func() error) (_ *Cluster, err error) {
	c := &Cluster{}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("start etcd: %w", err), c.Kill())
		}
	}()
	c.ports, err = servers.ReserveFreePorts(2 * n)
	if err != nil {
		return nil, err
	}
	var initial []string
	for i := range n {
		c.Addrs = append(c.Addrs, fmt.Sprintf("127.0.0.1:%d", c.ports[i]))
		initial = append(initial, fmt.Sprintf("member%d=http://127.0.0.1:%d", i, c.ports[n+i]))
	}
	for i, member := range initial {
		name, peerURL, _ := strings.Cut(member, "=")
		cmd := exec.Command(program, "--name", name, "--data-dir", filepath.Join(dir, name),
			"--listen-client-urls", "http://"+c.Addrs[i], "--advertise-client-urls", "http://"+c.Addrs[i],
			"--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL, "--initial-cluster", strings.Join(initial, ","),
			// Raise the quota: etcd keeps every revision, and would reject writes at its default of 2 GiB.
			"--quota-backend-bytes", fmt.Sprint(int64(8<<30)))
		if err := c.spawn(cmd, filepath.Join(dir, name+".log"), enter); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for i := range n {
		if err := c.awaitWritable(ctx, i); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (c *Cluster) spawn(cmd *exec.Cmd, logPath string, enter func() error) error {
	if err := os.MkdirAll(filepath.Dir(logPath), 0o755); err != nil {
		return err
	}
	log, err := os.Create(logPath)
	if err != nil {
		return err
	}
	defer log.Close() // the child has its own descriptor
	cmd.Stdout, cmd.Stderr = log, log
	child, err := subprocess.SpawnWithThreadSetup(enter, cmd)
	if err != nil {
		return err
	}
	c.members, c.Pids = append(c.members, child), append(c.Pids, child.Pid())
	return nil
}

// awaitWritable polls a member until a put succeeds, the member exits, or the context ends.
func (c *Cluster) awaitWritable(ctx context.Context, member int) error {
	for {
		client, err := Dial(c.Addrs[member])
		if err != nil {
			return err
		}
		if err = errors.Join(client.Put(ctx, "ready", nil), client.Close()); err == nil {
			return nil
		}
		if child := c.members[member]; !child.Running() {
			return fmt.Errorf("member %d exited with status %d", member, child.ExitCode())
		}
		if timeout := servers.Sleep(ctx, pollInterval); timeout != nil {
			return fmt.Errorf("member %d accepts no writes: %w (%w)", member, timeout, err)
		}
	}
}

// Kill kills all members and reaps them.
func (c *Cluster) Kill() error {
	var errs []error
	for _, m := range c.members {
		errs = append(errs, m.Kill())
	}
	servers.ReleasePorts(c.ports...)
	return errors.Join(errs...)
}
