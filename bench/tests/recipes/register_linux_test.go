//go:build integration

package recipes

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
)

const servicePath = "/web"

func (o observer) entries() int {
	o.t.Helper()
	for instances, err := range o.WatchInstances(wait.Context(o.t), servicePath) {
		require.NoError(o.t, err)
		return len(instances)
	}
	o.t.Fatal("the watch has ended")
	return 0
}

func (o observer) awaitEntries(n int) {
	o.t.Helper()
	wait.Within(o.t, wait.Timeout, "the service has "+strconv.Itoa(n)+" entries", func() bool { return o.entries() == n })
}

func (o observer) expectNoEntry() {
	o.t.Helper()
	if o.entries() != 0 {
		o.t.Fatal("the instance is registered")
	}
}

// checkedService is the subject of a health check. It starts out failing.
type checkedService struct {
	check      string
	pass, fail func()
	cause      string // of a failure, as it is reported
}

func httpService(failing http.HandlerFunc, cause string) func(*testing.T) checkedService {
	return func(t *testing.T) checkedService {
		var healthy atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !healthy.Load() {
				failing(w, r)
			}
		}))
		t.Cleanup(server.Close)
		return checkedService{server.URL + "/health", func() { healthy.Store(true) }, func() { healthy.Store(false) }, cause}
	}
}

func tcpService(t *testing.T) checkedService {
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	address := fmt.Sprint("127.0.0.1:", ports[0])
	var listener net.Listener
	listen := func() {
		listener, err = net.Listen("tcp", address)
		require.NoError(t, err)
		opened := listener
		t.Cleanup(func() { opened.Close() })
	}
	return checkedService{address, listen, func() { require.NoError(t, listener.Close()) }, "connection refused"}
}

func commandService(failing, cause string) func(*testing.T) checkedService {
	return func(t *testing.T) checkedService {
		file := filepath.Join(t.TempDir(), "healthy")
		return checkedService{"test -e '" + file + "' || { " + failing + "; }",
			func() { require.NoError(t, os.WriteFile(file, nil, 0o600)) }, func() { require.NoError(t, os.Remove(file)) }, cause}
	}
}

func TestRegister_EntryExistsOnlyWhileTheHealthCheckPasses(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	const hangs = "no result within"
	for name, newService := range map[string]func(*testing.T) checkedService{
		"HTTP error": httpService(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }, "HTTP status 503"),
		"HTTP body that hangs": httpService(func(w http.ResponseWriter, r *http.Request) {
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}, hangs),
		"TCP":                tcpService,
		"command":            commandService("echo starting; printf 'no\\033disk'; exit 4", `exit status 4: no\x1bdisk`),
		"command that hangs": commandService("sleep 300 | sleep 300", hangs),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			service := newService(t)
			timeout := "1m"
			if service.cause == hangs {
				timeout = "0.5"
			}
			server := inmemory.Start(t).Addr()
			o := observe(t, server)
			instance := troupe(t, server, "register", servicePath, "--health-check", service.check, "--health-interval", "0.05", "--health-timeout", timeout, "--", "cat")
			expectCause := func(prefix string) {
				if rest := instance.line("troupe register: the health check " + prefix); !strings.Contains(rest, service.cause) {
					t.Errorf("the reported cause is %q, want %q", rest, service.cause)
				}
			}
			expectCause("does not pass yet")
			o.expectNoEntry()
			service.pass()
			o.awaitEntries(1)
			service.fail()
			o.awaitEntries(0)
			expectCause("has failed")
			service.pass()
			o.awaitEntries(1)
			wait.Until(t, "both registrations are reported", func() bool { return strings.Count(instance.output.String(), "the instance is registered") >= 2 })
			wait.Until(t, "only the supervisor and the witness are left", func() bool { return len(childrenOf(t, instance.cmd.Process.Pid)) == 2 })
			instance.closeInput()
			instance.expectExit(0, "")
			o.expectNoEntry()
		})
	}
}

func TestRegister_RefusesAMistypedHealthCheck(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	for _, check := range []string{"", "8080", "127.0.0.1", "localhost:8080/health", "localhost:99999", "grpc://localhost:8080", "http://"} {
		troupe(t, server, "register", servicePath, "--health-check", check, "--", "true").expectExit(2, "want a URL")
	}
	troupe(t, server, "register", servicePath, "--health-timeout", "5s", "--", "true").expectExit(2, "need --health-check")
}

func TestRegister_HealthyInstanceOutlastsARefusal(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	server := inmemory.Start(t).Addr()
	o := observe(t, server)
	noCreate := []wire.ACL{{Perms: wire.PermRead | wire.PermAdmin, ID: wire.OpenACL[0].ID}}
	_, err := o.conn().Create(t.Context(), servicePath, nil, noCreate, wire.ModePersistent)
	require.NoError(t, err)
	instance := troupe(t, server, "register", servicePath, "--health-check", "true", "--", "cat")
	instance.line("troupe register: the instance is not registered:")
	_, err = o.conn().SetACL(t.Context(), servicePath, wire.OpenACL, -1)
	require.NoError(t, err)
	o.awaitEntries(1)
}

// listeningService survives SIGQUIT, as a JVM does. On SIGTERM it closes its port, and keeps running until its input ends.
const listeningService = `
import signal, socket, sys
listener = socket.create_server(("127.0.0.1", 0))
signal.signal(signal.SIGQUIT, lambda *_: print("thread dump", flush=True))
signal.signal(signal.SIGTERM, lambda *_: listener.close())
print("ready", flush=True)
sys.stdin.read()
`

func TestRegister_ServiceThatSurvivesASignalIsRegisteredAgain(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	server := inmemory.Start(t).Addr()
	o := observe(t, server)
	instance := troupe(t, server, "register", servicePath, "--drain", "0", "--kill-after", "2", "--", requireProgram(t, "python3"), "-c", listeningService)
	instance.line("ready")
	instance.signal(syscall.SIGQUIT)
	instance.line("thread dump")
	instance.line("troupe register: the command has survived the signal")
	o.awaitEntries(1)

	instance.signal(syscall.SIGTERM)
	instance.line("troupe register: the command still runs after the signal, but has closed port")
	o.expectNoEntry()
	instance.closeInput()
	instance.expectExit(0, "")
}
