//go:build integration

package stock_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/sys/subprocess"
	"troupe/bench/tests/servertest"
)

// A driver is a process that uses one client library. Its last arguments are an address and a session timeout in
// milliseconds. It caches the children of /cache by watches, and retries a read only after a lost connection. It answers
// each line of its input with one line:
//
//	dump                     the cached values that are not empty, separated by |
//	write PREFIX SIZE COUNT  pipelines COUNT sequential creates PREFIX0-, PREFIX1-, ... without retries; the number that succeeded
//	events                   (Java only) the number of events of a recursive watch on /burst
//
// It connects with mTLS if DRIVER_IDENTITY and DRIVER_CA name PEM files. It authenticates by SASL if DRIVER_USER and
// DRIVER_PASSWORD are set, which the JAAS file DRIVER_JAAS repeats. If DRIVER_DEFAULTS is set, it changes none of
// the library's other settings but the session timeout, and Curator's driver not even that.
type driverKind struct {
	name     string
	inGate   bool // the short matrix includes it
	supports security
	command  func(t *testing.T) *exec.Cmd
}

// The drivers for kazoo's latest release, and for the one that Debian 12 has.
const (
	currentKazoo = "kazoo-2.11.0"
	oldKazoo     = "kazoo-2.8.0"
)

var driverKinds = []driverKind{
	{"java", true, mTLSAndSASL, javaDriver("plain")},
	{"TreeCache", true, mTLSAndSASL, javaDriver("TreeCache")},
	{"CuratorCache", false, mTLSAndSASL, javaDriver("CuratorCache")},
	{oldKazoo, false, mTLSAndSASL, pipDriver(python, "kazoo", oldKazoo, "six-1.17.0")},
	{currentKazoo, true, mTLSAndSASL, pipDriver(python, "kazoo", currentKazoo)},
	{"aiozk", true, plaintext, pipDriver(python, "aiozk", "aiozk-0.32.0")},
	{"rust", false, mTLSAndSASL, rustDriver},
	{"node", false, plaintext, func(t *testing.T) *exec.Cmd {
		modules, err := nodeModules(t.Context())
		servertest.RequireDependency(t, err)
		return nodeCommand(t, modules, "matrix/driver.js")
	}},
	// Debian builds the C client without TLS and SASL.
	{"c", false, plaintext, func(t *testing.T) *exec.Cmd { return pythonCommand(t, "matrix/driver.py", "c") }},
	{"go-zookeeper", true, security{mTLS: true}, func(t *testing.T) *exec.Cmd {
		self, err := os.Executable()
		require.NoError(t, err)
		return exec.Command(self, goDriverArg)
	}},
	{"clickhouse", false, security{mTLS: true}, clickHouseDriver("clickhouse")},
}

// compressingClickHouse cannot run behind a wire checker, which does not decompress.
var compressingClickHouse = driverKind{"clickhouse-lz4", false, security{mTLS: true}, clickHouseDriver("clickhouse-lz4")}

func javaDriver(kind string) func(*testing.T) *exec.Cmd {
	return javaDriverOn(servertest.ApacheVersion, kind)
}

// javaDriverOn is like javaDriver, with the jar of any ZooKeeper release.
func javaDriverOn(version, kind string) func(*testing.T) *exec.Cmd {
	return func(t *testing.T) *exec.Cmd {
		classPath := servertest.CuratorClassPathOf(t, version)
		classes, err := servertest.CompileJava("testdata/matrix", servertest.CuratorClassPath(t))
		require.NoError(t, err)
		return exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
			"-cp", classes+":"+classPath, "Driver", kind)
	}
}

// clickHouseDriver runs the last engine that takes its functions from Keeper, which are the driver's cache. That engine
// has no build for Python 3.15, so it runs on Debian 12's.
func clickHouseDriver(kind string) func(*testing.T) *exec.Cmd {
	return pipDriver("python3.11", kind, "chdb-core-26.11.1")
}

// pipDriver runs the Python driver with these releases, each given as NAME-VERSION.
func pipDriver(interpreter, kind string, releases ...string) func(*testing.T) *exec.Cmd {
	return func(t *testing.T) *exec.Cmd {
		var dirs []string
		for _, release := range releases {
			name, version, _ := strings.CutLast(release, "-")
			dir, err := servertest.PythonPackage(name, version)
			servertest.RequireDependency(t, err)
			dirs = append(dirs, dir)
		}
		cmd := exec.Command(interpreter, testdata(t, "matrix/driver.py"), kind)
		cmd.Env = append(os.Environ(), "PYTHONPATH="+strings.Join(dirs, ":"), "PYTHONDONTWRITEBYTECODE=1")
		return cmd
	}
}

// rustDriver builds the driver in the user's cache.
func rustDriver(t *testing.T) *exec.Cmd {
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	project, target := filepath.Join(cache, "troupe-stock", "rust-driver"), filepath.Join(cache, "troupe-stock", "rust-target")
	require.NoError(t, os.MkdirAll(filepath.Join(project, "src"), 0o755))
	for _, name := range []string{"Cargo.toml", "src/main.rs"} { // cargo writes a lock file beside them
		text, err := os.ReadFile(testdata(t, "matrix/rust/"+name))
		require.NoError(t, errors.Join(err, os.WriteFile(filepath.Join(project, name), text, 0o644)))
	}
	build := exec.CommandContext(t.Context(), "cargo", "build", "--quiet", "--target-dir", target)
	build.Dir = project
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("Rust's cargo is needed: %v\n%s", err, out)
	}
	return exec.Command(filepath.Join(target, "debug", "driver"))
}

// driver is a running driver.
type driver struct {
	name    string
	process *subprocess.Child
	wire    *wireChecker // nil if it connects directly
	in, out *os.File
	answers *bufio.Reader
	stderr  logtest.Buffer

	batches          int // the number of write commands so far
	sent, successful int // writes so far
}

func startDriver(t *testing.T, name string, cmd *exec.Cmd, addr string, timeout time.Duration) *driver {
	t.Helper()
	stdin, in, err := os.Pipe()
	require.NoError(t, err)
	out, stdout, err := os.Pipe()
	require.NoError(t, err)
	d := &driver{name: name, in: in, out: out, answers: bufio.NewReader(out)}
	cmd.Args = append(cmd.Args, addr, fmt.Sprint(timeout.Milliseconds()))
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = t.TempDir(), stdin, stdout, &d.stderr
	d.process, err = subprocess.Spawn(cmd)
	require.NoError(t, errors.Join(err, stdin.Close(), stdout.Close()))
	t.Cleanup(func() {
		require.NoError(t, errors.Join(d.process.Kill(), in.Close(), out.Close()))
		if text := d.stderr.String(); t.Failed() && text != "" {
			t.Logf("%s has printed:\n%s", name, text[max(len(text)-1500, 0):])
		}
	})
	return d
}

func (d *driver) ask(command string) (string, error) {
	_, err := fmt.Fprintln(d.in, command)
	if err := errors.Join(err, d.out.SetReadDeadline(time.Now().Add(2*waitTimeout))); err != nil {
		return "", err
	}
	answer, err := d.answers.ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("%s does not answer %q: %w", d.name, command, err)
	}
	return strings.TrimSpace(answer), nil
}

// write makes the client create znodes with names that it has not used yet.
func (d *driver) write(size, count int) error {
	d.batches++
	answer, err := d.ask(fmt.Sprintf("write /writes/%s/%d. %d %d", d.name, d.batches, size, count))
	if err != nil {
		return err
	}
	successful, err := strconv.Atoi(answer)
	d.sent, d.successful = d.sent+count, d.successful+successful
	return err
}

// goDriverArg makes the test binary run as the driver of go-zookeeper, since only a process can be paused.
const goDriverArg = "go-zookeeper-driver"

type goDriver struct {
	conn   *zk.Conn
	cached sync.Map // values by path
}

func runGoDriver(address, timeoutMillis string) error {
	timeout, err := time.ParseDuration(timeoutMillis + "ms")
	if err != nil {
		return err
	}
	d := new(goDriver)
	d.conn, _, err = zk.Connect([]string{address}, timeout, zk.WithDialer(dialAsDriver))
	if err != nil {
		return err
	}
	go d.follow("/cache", d.readChildren)
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		var prefix string
		var size, count int
		if _, err := fmt.Sscanf(in.Text(), "write %s %d %d", &prefix, &size, &count); err == nil {
			fmt.Println(d.write(prefix, size, count))
			continue
		}
		var values []string
		d.cached.Range(func(_, value any) bool {
			if value != "" {
				values = append(values, value.(string))
			}
			return true
		})
		fmt.Println(strings.Join(values, "|"))
	}
	return in.Err()
}

// dialAsDriver connects with TLS if the environment says so.
func dialAsDriver(network, address string, timeout time.Duration) (net.Conn, error) {
	identity, dialer := os.Getenv("DRIVER_IDENTITY"), &net.Dialer{Timeout: timeout}
	if identity == "" {
		return dialer.Dial(network, address)
	}
	own, err := tls.LoadX509KeyPair(identity, identity)
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(os.Getenv("DRIVER_CA"))
	if err != nil {
		return nil, err
	}
	config := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)
	return (&tls.Dialer{NetDialer: dialer, Config: config}).Dial(network, address)
}

// follow reads a znode whenever its watch fires, until it is deleted.
func (d *goDriver) follow(path string, read func(path string) (<-chan zk.Event, error)) {
	for {
		switch fired, err := read(path); {
		case err == nil:
			<-fired
		case errors.Is(err, zk.ErrNoNode):
			d.cached.Delete(path)
			return
		default: // a lost connection shows as many kinds of errors; the wire checker reports any error from the server
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func (d *goDriver) readChildren(path string) (<-chan zk.Event, error) {
	names, _, fired, err := d.conn.ChildrenW(path)
	for _, name := range names {
		if _, known := d.cached.LoadOrStore(path+"/"+name, ""); !known {
			go d.follow(path+"/"+name, d.readValue)
		}
	}
	return fired, err
}

func (d *goDriver) readValue(path string) (<-chan zk.Event, error) {
	data, _, fired, err := d.conn.GetW(path)
	if err == nil {
		d.cached.Store(path, string(data))
	}
	return fired, err
}

func (d *goDriver) write(prefix string, size, count int) int64 {
	var writers sync.WaitGroup
	var successful atomic.Int64
	for i := range count {
		writers.Go(func() {
			if _, err := d.conn.Create(fmt.Sprint(prefix, i, "-"), make([]byte, size), zk.FlagSequence, zk.WorldACL(zk.PermAll)); err == nil {
				successful.Add(1)
			}
		})
	}
	writers.Wait()
	return successful.Load()
}
