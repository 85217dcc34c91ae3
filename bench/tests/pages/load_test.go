//go:build integration

package pages

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/wire/client"
)

// loadCommand is the name under which the test binary acts as the program "load":
//
//	load serve [HOST:PORT...]    run one writer on each server, with the settings in CLIENT_JVMFLAGS
//	load start HOST:PORT...      add a writer on each server
//	load check [HOST...]         wait for more writes; fail if a request failed, or a connection was lost, except on these hosts
//	load stop                    end the writers, and leave their sessions open
//	load verify [HOST:PORT...]   fail unless these servers, or the writers' own, have all acknowledged writes
//	load retire HOST:PORT...     end the writers and verify; from now on, verify expects only their persistent znodes
const loadCommand = "load"

const (
	loadSocket  = "/run/load"
	loadTimeout = 2 * time.Minute
)

func runLoad(args []string) (status int) {
	run := askLoad
	if args[0] == "serve" {
		run, args = serveLoad, args[1:]
	}
	if err := run(args); err != nil {
		fmt.Fprintln(os.Stderr, "load:", err)
		return 1
	}
	return 0
}

// askLoad sends a command to "load serve", which answers with an error message or with "ok".
func askLoad(args []string) error {
	conn, err := net.Dial("unix", loadSocket)
	for end := time.Now().Add(loadTimeout); err != nil && time.Now().Before(end); conn, err = net.Dial("unix", loadSocket) {
		time.Sleep(10 * time.Millisecond)
	}
	if err != nil {
		return err
	}
	defer conn.Close()
	fmt.Fprintln(conn, strings.Join(args, " "))
	if answer, err := io.ReadAll(conn); string(answer) != "ok" {
		return errors.Join(err, errors.New(string(answer)))
	}
	return nil
}

// pinnedWriter is a writer that uses only one server, so that a failure on that server cannot go unnoticed.
type pinnedWriter struct {
	*clients.Load
	addr    string
	checked int // index of the last request that was acknowledged when the writer was last checked
}

// loadServer is the state of "load serve".
type loadServer struct {
	writers      []*pinnedWriter
	retired      clients.Tree // the persistent znodes of the retired writers
	retiredRoots []string
}

func serveLoad(addrs []string) error {
	listener, err := net.Listen("unix", loadSocket)
	if err != nil {
		return err
	}
	s := &loadServer{retired: clients.Tree{}}
	if err := s.obey("start", addrs); err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		line, err := bufio.NewReader(conn).ReadString('\n')
		if err == nil {
			words := strings.Fields(line)
			err = s.obey(words[0], words[1:])
		}
		if err == nil {
			fmt.Fprint(conn, "ok")
		} else {
			fmt.Fprint(conn, err)
		}
		conn.Close()
	}
}

// javaClient returns the settings in CLIENT_JVMFLAGS. It reads their files for each connection, as a client does that
// is given new credentials.
func javaClient() (o client.Options) {
	flags := config.ClientSystemProperties("")
	if flags["zookeeper.client.secure"] == "true" {
		o.TLS = func(host string) *tls.Config {
			settings, err := config.ClientTLS(flags, func(warning string) { panic(warning) })
			if err != nil {
				panic(err)
			}
			return settings(host)
		}
	}
	if flags["java.security.auth.login.config"] != "" {
		o.Login = func(server string) (client.Login, error) {
			login, err := config.ClientSASL(flags)
			if err != nil {
				return nil, err
			}
			return login(server)
		}
	}
	return o
}

func (s *loadServer) obey(command string, args []string) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), loadTimeout)
	defer cancel()
	switch command {
	case "start":
		err = s.start(ctx, args)
	case "check":
		for _, w := range s.writers {
			err = errors.Join(err, w.check(ctx, args))
		}
	case "stop":
		for _, w := range s.writers {
			w.Abandon()
		}
	case "verify":
		_, err = s.verify(ctx, args)
	case "retire":
		err = s.retire(ctx, args)
	default:
		err = fmt.Errorf("unknown command %q", command)
	}
	return err
}

// awaitResolvable waits until the host of addr resolves. Go caches the hosts file for five seconds, and a new machine can
// serve sooner than that.
func awaitResolvable(ctx context.Context, addr string) error {
	host, _, _ := strings.Cut(addr, ":")
	for {
		if _, err := net.DefaultResolver.LookupHost(ctx, host); err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (s *loadServer) start(ctx context.Context, addrs []string) error {
	for _, addr := range addrs {
		if err := awaitResolvable(ctx, addr); err != nil {
			return err
		}
		l, err := clients.Start(ctx, clients.Options{Servers: []string{addr}, ClientOptions: javaClient(),
			Root: fmt.Sprint("/load", len(s.retiredRoots)+len(s.writers)), Writers: 1, ThinkTime: 25 * time.Millisecond})
		if err != nil {
			return err
		}
		s.writers = append(s.writers, &pinnedWriter{Load: l, addr: addr})
	}
	return nil
}

func (s *loadServer) retire(ctx context.Context, addrs []string) error {
	for _, w := range s.writers {
		if err := w.Stop(); err != nil {
			return err
		}
	}
	tree, err := s.verify(ctx, addrs)
	for _, w := range s.writers {
		w.Abandon()
		root := w.Writers[0].Root
		s.retiredRoots = append(s.retiredRoots, root)
		maps.Copy(s.retired, tree.Subtree(root))
	}
	maps.DeleteFunc(s.retired, func(_ string, n clients.Node) bool { return n.Stat.EphemeralOwner != 0 })
	s.writers = nil
	return err
}

// check waits for more writes, and verifies the requests since the last check. Connection losses are allowed only if
// the writer's host is among the restarted ones.
func (w *pinnedWriter) check(ctx context.Context, restarted []string) error {
	if err := w.AwaitWrites(ctx, 5); err != nil { // AwaitWrites also fails if a request was refused or the session was lost
		return err
	}
	host, _, _ := strings.Cut(w.addr, ":")
	log := w.Writers[0].RequestLog()
	first := log[w.checked]
	for i := w.checked; i < len(log); i++ {
		e := &log[i]
		if lost := e.ConnIndex != first.ConnIndex || !e.EndedAt.IsZero() && !e.Answered; lost && !slices.Contains(restarted, host) {
			return fmt.Errorf("the client of %s lost its connection at %v, want that only on %q", host, e, restarted)
		}
		if e.Acknowledged() {
			w.checked = i
		}
	}
	return nil
}

// verify checks the trees of some servers, and returns the last one.
func (s *loadServer) verify(ctx context.Context, addrs []string) (tree clients.Tree, err error) {
	logs := make(map[string]clients.RequestLog)
	var own []string
	for _, w := range s.writers {
		maps.Copy(logs, w.RequestLogs())
		own = append(own, w.addr)
	}
	if len(addrs) == 0 {
		addrs = own
	}
	for _, addr := range addrs {
		if tree, err = s.readTree(ctx, addr); err != nil {
			return nil, err
		}
		violations := checks.CheckWrites(logs, tree)
		for path, want := range s.retired {
			if got := tree[path]; got.Data != want.Data || got.Stat.Mzxid != want.Stat.Mzxid {
				violations = append(violations, fmt.Sprintf("%s is %+v, want %+v", path, got, want))
			}
		}
		if len(violations) > 0 {
			return nil, fmt.Errorf("%s: %s", addr, strings.Join(violations, "\n"))
		}
	}
	return tree, nil
}

func (s *loadServer) readTree(ctx context.Context, addr string) (clients.Tree, error) {
	if err := awaitResolvable(ctx, addr); err != nil {
		return nil, err
	}
	o := javaClient()
	o.Servers, o.ConnectTimeout = []string{addr}, loadTimeout
	conn, err := client.Dial(ctx, o)
	if err != nil {
		return nil, err
	}
	tree, err := clients.ReadTree(ctx, conn, "/", s.retiredRoots...) // the sessions of retired writers expire
	return tree, errors.Join(err, conn.Close(ctx))
}
