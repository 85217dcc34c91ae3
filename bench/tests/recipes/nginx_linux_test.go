//go:build integration

package recipes

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

// balancerWithoutRetries is an nginx.conf with which every request to a stopped instance fails.
const balancerWithoutRetries = `daemon off; pid nginx.pid; error_log stderr; events {}
http {
	access_log off;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	upstream web { include web.servers; }
	server { listen 127.0.0.1:%d; location / { proxy_pass http://web; proxy_next_upstream off; add_header Instance $upstream_addr; } }
}`

// askInstance sends a request on a new connection, and returns the address of the instance that nginx has chosen.
func askInstance(address string, timeout time.Duration) (string, error) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: timeout}
	response, err := client.Get("http://" + address)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil || response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %d, %v", response.StatusCode, err)
	}
	return response.Header.Get("Instance"), nil
}

// slowServer is an HTTP server that listens only after a delay. Its arguments are its port and the delay in seconds.
const slowServer = `
import http.server, os, sys, time
print("main", os.getpid(), flush=True)
time.sleep(float(sys.argv[2]))
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
    def log_message(self, *args):
        pass
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
`

// balancedService is a real nginx whose upstream "troupe mirror" keeps current.
type balancedService struct {
	t         *testing.T
	server    string
	address   string   // of nginx
	list      string   // the mirrored file
	instances []string // addresses
	running   []*process
}

// startBalancedService starts two instances, and returns when nginx uses both.
func startBalancedService(t *testing.T) *balancedService {
	nginx := requireProgram(t, "nginx")
	ports, err := servers.ReserveFreePorts(3)
	require.NoError(t, err)
	addressOf := func(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
	dir := t.TempDir()
	s := &balancedService{t: t, server: inmemory.Start(t).Addr(), address: addressOf(ports[0]), list: filepath.Join(dir, "web.servers"),
		instances: []string{addressOf(ports[1]), addressOf(ports[2])}, running: make([]*process, 2)}
	for i := range s.instances {
		s.startInstance(i, "0")
	}
	conf := filepath.Join(dir, "nginx.conf")
	require.NoError(t, os.WriteFile(conf, fmt.Appendf(nil, balancerWithoutRetries, ports[0]), 0o600))
	mirror := []string{"mirror", "--instances", "--template", "server {{.Data}};", "/web", s.list}
	troupe(t, s.server, append(mirror, "--once")...).expectExit(0, "")
	balancer := start(t, exec.Command(nginx, "-e", "stderr", "-p", dir, "-c", conf))
	t.Cleanup(func() {
		balancer.signal(syscall.SIGTERM)
		balancer.status()
	})
	s.awaitAnswerFrom(0)
	s.awaitAnswerFrom(1)
	troupe(t, s.server, append(mirror, "--", nginx, "-e", "stderr", "-p", dir, "-c", conf, "-s", "reload")...)
	return s
}

// startInstance returns when the instance is registered.
func (s *balancedService) startInstance(i int, delay string) {
	_, port, err := net.SplitHostPort(s.instances[i])
	require.NoError(s.t, err)
	s.running[i] = troupe(s.t, s.server, "register", "/web", "--data", s.instances[i], "--health-check", "http://"+s.instances[i]+"/", "--",
		requireProgram(s.t, "python3"), "-c", slowServer, port, delay)
	s.running[i].line("troupe register: the health check passes")
}

func (s *balancedService) awaitAnswerFrom(i int) {
	wait.Within(s.t, wait.Timeout, "nginx uses "+s.instances[i], func() bool {
		got, err := askInstance(s.address, wait.Timeout)
		return err == nil && got == s.instances[i]
	})
}

// failuresDuring sends requests to nginx while a function runs.
func (s *balancedService) failuresDuring(do func()) (failures []string) {
	load, stopLoad := context.WithCancel(s.t.Context())
	var client sync.WaitGroup
	requests := 0
	client.Go(func() {
		for pace := time.Tick(5 * time.Millisecond); requests == 0 || load.Err() == nil; <-pace {
			if _, err := askInstance(s.address, wait.Timeout); err != nil {
				failures = append(failures, err.Error())
			}
			requests++
		}
	})
	do()
	stopLoad()
	client.Wait()
	s.t.Logf("%d of %d requests have failed", len(failures), requests)
	return failures
}

func TestRegister_SlowInstancesBehindNginxRestartWithoutAFailedRequest(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	s := startBalancedService(t)
	// The drain is a time, which a stall of the machine can use up. Without a drain or a check, every round has failures.
	var failures []string
	for range 3 {
		failures = s.failuresDuring(func() {
			for i, instance := range s.running {
				instance.signal(syscall.SIGTERM)
				instance.expectExit(143, "")
				s.startInstance(i, "2")
				s.awaitAnswerFrom(i)
			}
		})
		if len(failures) == 0 {
			return
		}
	}
	t.Errorf("requests have failed in every round; in the last: %.500s", strings.Join(failures, "; "))
}

func TestRegister_HungInstanceBehindNginxIsTakenOutAndComesBack(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	s := startBalancedService(t)
	hung := s.running[0].number("main")
	require.NoError(t, syscall.Kill(hung, syscall.SIGSTOP)) // the kernel still accepts its connections
	s.running[0].line("troupe register: the health check has failed 3 times (no result within 2s)")
	awaitFile(t, s.list, "server "+s.instances[1]+";\n")
	inARow := 0
	wait.Within(t, wait.Timeout, "nginx answers 20 requests in a row", func() bool {
		inARow++
		if _, err := askInstance(s.address, time.Second); err != nil {
			inARow = 0
		}
		return inARow == 20
	})
	require.NoError(t, syscall.Kill(hung, syscall.SIGCONT))
	s.awaitAnswerFrom(0)
}
