package load

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/internal/runner"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// The names of targets. ExternalTarget stands for servers that were not started by the benchmark.
const (
	Troupe         = string(servers.Troupe)
	Apache         = string(servers.Apache)
	ApacheNetty    = runner.ApacheNetty
	TroupeTLS      = Troupe + runner.TLSSuffix
	ApacheTLS      = Apache + runner.TLSSuffix
	NoOpBaseline   = "ceiling"
	Etcd           = "etcd"
	ExternalTarget = "connected"
)

// Targets are the targets that the benchmark starts by default.
var Targets = []string{Troupe, Apache, NoOpBaseline}

// DisplayName returns a target's name for sentences and legends.
func DisplayName(target string) string {
	names := map[string]string{Troupe: "Troupe", Apache: "ZooKeeper", ApacheNetty: "ZooKeeper with Netty",
		NoOpBaseline: "no-op baseline", ExternalTarget: "running ensemble"}
	return cmp.Or(names[target], target)
}

// target is a server or an ensemble to be measured.
type target struct {
	name   string
	addrs  []string     // where clients connect
	pids   []int        // process ids of the servers; none for ExternalTarget
	stop   func() error // ends all processes; never nil
	data   *dataset
	groups int            // number of znode groups of the ClickHouseProduction workload that exist
	client client.Options // TLS settings and credentials

	external *external // only for ExternalTarget

	servers    []*servers.Server // only for Troupe and Apache
	leader     int               // index of the ensemble's leader in pids; -1 if there is none
	logOffsets []int64           // per server, the log offset up to which slow requests have been read
	dir        string            // holds the servers' data
}

// startTarget starts the named target, with its data below dir.
func startTarget(ctx context.Context, name, dir string, o *Options) (_ *target, err error) {
	dir = filepath.Join(dir, name)
	switch name {
	case NoOpBaseline:
		return startNoOpTarget(dir, o)
	case Etcd:
		return startEtcd(ctx, dir, o)
	}
	system, isTLSTarget := strings.CutSuffix(name, runner.TLSSuffix)
	t, spec := &target{name: name}, o.serverSpec(system, dir)
	if o.TLS || isTLSTarget {
		settings, err := enableTLS(&spec)
		if err != nil {
			return nil, err
		}
		t.client.TLS = client.SameTLS(settings)
	}
	if o.QuorumRSABits > 0 || isTLSTarget {
		if err := enableQuorumTLS(&spec, cmp.Or(o.QuorumRSABits, DefaultRSABits)); err != nil {
			return nil, err
		}
	}
	t.servers, t.stop, err = o.startServers(ctx, spec)
	if err != nil {
		return nil, err
	}
	t.dir = t.servers[0].Dir
	for _, s := range t.servers {
		t.addrs, t.pids = append(t.addrs, s.Addr), append(t.pids, s.Pid())
	}
	if err := t.placeClients(ctx, o.ClientsOn); err != nil {
		return nil, errors.Join(err, t.stop())
	}
	return t, nil
}

func stopAll(targets []*target) (err error) {
	for _, t := range targets {
		err = errors.Join(err, t.stop())
	}
	return err
}

// serverSpec returns the configuration of a target's servers: the settings common to all benchmarks, plus the load
// benchmark's options.
func (o *Options) serverSpec(name, dir string) servers.ServerSpec {
	s := o.Spec(name, dir)
	s.EnterNamespace = o.applyCPULimit
	if name == Troupe {
		if o.SlowRequestMillis > 0 {
			s.Config = append(s.Config, fmt.Sprintf("request.warningthresholdms=%d", o.SlowRequestMillis), "request.warningsPerMinute=1000000")
		}
		if o.GOMAXPROCS > 0 {
			s.Env = []string{"GOMAXPROCS=" + strconv.Itoa(o.GOMAXPROCS)}
		}
	}
	return s
}

// StartNoOpServer starts the no-op baseline for an ensemble of the given size, and returns its client address. self is the
// binary to run, as in Options.ChildProcessBinary. Each read reply has valueBytes of data.
func StartNoOpServer(dir, self string, size, valueBytes int) (addr string, stop func() error, err error) {
	t, err := startNoOpTarget(dir, &Options{ChildProcessBinary: self, Servers: size, ValueBytes: valueBytes})
	if err != nil {
		return "", nil, err
	}
	return t.addrs[0], t.stop, nil
}

// startNoOpTarget starts the baseline's replicas, and then the server that all sessions use.
func startNoOpTarget(dir string, o *Options) (*target, error) {
	t := &target{name: NoOpBaseline, dir: dir}
	var children []*subprocess.Child
	t.stop = func() error {
		var errs []error
		for _, c := range children {
			errs = append(errs, c.Kill())
		}
		return errors.Join(errs...)
	}
	var peers []string
	for i := range o.Servers {
		args := []string{"--value", strconv.Itoa(o.ValueBytes)}
		if i < o.Servers-1 {
			args = []string{"--peer"}
		} else if len(peers) > 0 {
			args = append(args, "--peers", strings.Join(peers, ","))
		}
		child, addr, err := spawnNoOpServer(filepath.Join(dir, strconv.Itoa(i)), o, args)
		if err != nil {
			return nil, errors.Join(err, t.stop())
		}
		children, peers = append(children, child), append(peers, addr)
		t.pids, t.addrs = append(t.pids, child.Pid()), []string{addr}
	}
	return t, nil
}

// spawnNoOpServer starts one process of the no-op baseline, and reads its address from the first line of its output.
func spawnNoOpServer(dir string, o *Options, args []string) (*subprocess.Child, string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, "", err
	}
	read, write, err := os.Pipe()
	if err != nil {
		return nil, "", err
	}
	defer read.Close()
	cmd := exec.Command(o.ChildProcessBinary, append([]string{"bench", NoOpServerCommand, "--dir", dir}, args...)...)
	cmd.Stdout, cmd.Stderr = write, os.Stderr
	child, err := subprocess.SpawnWithThreadSetup(o.applyCPULimit, cmd)
	write.Close() // the child has a descriptor of its own
	if err != nil {
		return nil, "", fmt.Errorf("start ceiling: %w", err)
	}
	line, err := bufio.NewReader(read).ReadString('\n')
	if err != nil {
		if errors.Is(err, io.EOF) {
			err = errors.New("it ended")
		}
		return nil, "", errors.Join(fmt.Errorf("start ceiling: no address: %w", err), child.Kill())
	}
	return child, strings.TrimSpace(line), nil
}

// options returns the client options of the sessions that load this target.
func (t *target) options() client.Options {
	o := t.client
	o.SessionTimeout = loadgen.SessionTimeout
	return o
}

// withServerLog adds a server's exit status and log tail to an error, if one of the target's servers has exited.
func (t *target) withServerLog(err error) error {
	for _, s := range t.servers {
		if !s.Running() {
			return fmt.Errorf("%w: the server ended with status %d; its log:\n%s", err, s.ExitCode(), s.LogTail())
		}
	}
	return err
}

// leaderIndex returns the index of the ensemble's leader, or -1 if there is none.
func (t *target) leaderIndex(ctx context.Context) int {
	if len(t.servers) < 2 {
		return -1
	}
	for i, s := range t.servers {
		if mode, err := s.Mode(ctx); err == nil && mode == "leader" {
			return i
		}
	}
	return -1
}

// awaitIdle waits until all servers together use less than a tenth of a CPU during one polling interval, since they may
// keep working after a run. The two durations are that interval and the maximum wait.
func awaitIdle(ctx context.Context, targets []*target, while, atMost time.Duration) error {
	deadline := time.Now().Add(atMost)
	ticker := time.NewTicker(while)
	defer ticker.Stop()
	for last := time.Duration(-1); time.Now().Before(deadline); {
		var total time.Duration
		for _, t := range targets {
			for _, pid := range t.pids {
				spent, err := cpuTime(pid)
				if err != nil {
					return err
				}
				total += spent
			}
		}
		if last >= 0 && total-last <= while/10 {
			return nil
		}
		last = total
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// verify checks that the target returns data of the size that was written, and that a multi succeeds. The measured runs
// do not inspect the bodies of replies.
func (t *target) verify(ctx context.Context, asked []Workload) error {
	if t.external != nil {
		return t.external.retry(ctx, func(conn *client.Conn) error { return t.verifyOn(ctx, conn, asked) })
	}
	o := t.options()
	o.Servers = t.addrs
	conn, err := client.Dial(ctx, o)
	if err != nil {
		return err
	}
	return errors.Join(t.verifyOn(ctx, conn, asked), conn.Close(ctx))
}

func (t *target) verifyOn(ctx context.Context, conn *client.Conn, asked []Workload) error {
	data, _, err := conn.Get(ctx, t.data.paths[0], false)
	if err == nil && len(data) != t.data.values.Size {
		err = fmt.Errorf("a read returned %d bytes, %d were written", len(data), t.data.values.Size)
	}
	if err == nil && slices.Contains(asked, Multi) {
		_, err = conn.Multi(ctx, t.data.requestGenerator(Multi, 0)().(*wire.Multi).Ops...)
	}
	return err
}
