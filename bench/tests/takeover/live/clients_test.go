//go:build integration

package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/sys/subprocess"
	"troupe/wire"
	"troupe/wire/client"
)

// secret is the data that the clients write. They protect it with an ACL, and with TLS if they can.
const secret = "visible-only-to-app"

const (
	// longSession outlasts a rolling restart of JVMs on a busy machine.
	longSession = 2 * time.Minute
	// shortSession is shorter than syncLimit, and than a partition.
	shortSession = 10 * time.Second
)

// workload is the application. Each of its clients holds a lock, which it never releases, and writes. A lock is an
// ephemeral znode, for which a rival keeps competing.
type workload struct {
	*site
	ctx      context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup
	burst    atomic.Int64                 // how many more pauses are short
	external map[string]*subprocess.Child // by name

	mu      sync.Mutex
	holders map[string]*client.Session // by name; nil for an external client
	acked   map[string][]string        // the znodes that each client has created
}

func startWorkload(s *site) *workload {
	w := &workload{site: s, holders: make(map[string]*client.Session), acked: make(map[string][]string), external: make(map[string]*subprocess.Child)}
	w.ctx, w.cancel = context.WithCancel(s.Context())
	s.Cleanup(w.stop)
	s.use("the application creates its znodes", s.application(), s.old, func(ctx context.Context, c *client.Conn) (err error) {
		for _, path := range []string{"/locks", "/writes", "/bell"} {
			err = errors.Join(err, create(ctx, c.API, path, creatorACL, wire.ModePersistent))
		}
		return err
	})
	w.startExternal("kazoo", w.kazoo())
	if s.JavaClient {
		w.startExternal("java", w.java())
	}
	w.hold("from-the-start", longSession, s.servers())
	w.awaitProgress()
	w.compete()
	return w
}

func (w *workload) open(timeout time.Duration, servers []*server) *client.Session {
	o := w.options(w.application(), servers)
	o.SessionTimeout = timeout
	o.ConnectTimeout = min(o.ConnectTimeout, timeout/4)
	session, err := client.Open(o, nil)
	require.NoError(w.T, err)
	w.running.Go(func() {
		<-w.ctx.Done()
		session.Abandon()
	})
	return session
}

// hold starts a client, which connects to the first of the servers that accepts it.
func (w *workload) hold(name string, timeout time.Duration, servers []*server) {
	session := w.open(timeout, servers)
	w.await(name+" has its lock", func() error { return create(w.ctx, session.API, "/locks/"+name, creatorACL, wire.ModeEphemeral) })
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holders[name] = session
	w.acked[name] = nil
	w.running.Go(func() {
		for w.pause() {
			created, err := session.Create(w.ctx, "/writes/w", []byte(secret), creatorACL, wire.ModePersistentSequential)
			switch {
			case err == nil:
				w.mu.Lock()
				w.acked[name] = append(w.acked[name], created)
				w.mu.Unlock()
			case w.ctx.Err() == nil && !client.OutcomeUnknown(err):
				w.step("%s cannot write", name)
				w.Errorf("%s is %v, and cannot write: %v", name, session.State(), err)
				return
			}
		}
	})
}

// holdQuietly starts a client that only holds its lock, so that nothing but pings can show it that its server is cut off.
func (w *workload) holdQuietly(name string, servers []*server) {
	session := w.open(shortSession, servers)
	w.await(name+" has its lock", func() error { return create(w.ctx, session.API, "/locks/"+name, creatorACL, wire.ModeEphemeral) })
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holders[name] = session
}

// writeInBurst makes the clients write fast for a while, so that writes are in flight during the cutover.
func (w *workload) writeInBurst() {
	const writes = 200
	w.burst.Store(writes)
}

// pause waits for a second, or much less during a burst, and reports whether the workload goes on.
func (w *workload) pause() bool {
	const step = 20 * time.Millisecond
	for range time.Second / step {
		time.Sleep(step)
		if w.burst.Add(-1) > 0 {
			break
		}
	}
	return w.ctx.Err() == nil
}

// compete starts the rival, which must never get a lock.
func (w *workload) compete() {
	rival := w.open(longSession, w.servers())
	w.running.Go(func() {
		for w.pause() {
			for name, holder := range w.currentHolders() {
				if _, err := rival.Create(w.ctx, "/locks/"+name, nil, creatorACL, wire.ModeEphemeral); err != nil || w.ctx.Err() != nil {
					continue
				}
				w.step("the rival has a lock")
				if holder != nil {
					name += fmt.Sprintf(", who is %v", holder.State())
				}
				w.Errorf("a second client has got the lock of %s", name)
			}
		}
	})
}

func (w *workload) currentHolders() map[string]*client.Session {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.holders)
}

func (w *workload) connectString() string {
	return strings.Join(w.options(w.application(), w.servers()).Servers, ",")
}

func (w *workload) kazoo() *exec.Cmd {
	args := []string{"-B", "testdata/holder.py", w.connectString(), secret}
	if w.ClientTLS {
		args = append(args, w.file("trust.pem"), w.file("app.pem"))
	}
	return exec.Command("python3", args...)
}

func (w *workload) java() *exec.Cmd {
	args := javaFlags()
	if w.ClientTLS {
		settings := "client.secure=true clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty " + w.stores("ssl.", "app")
		for setting := range strings.FieldsSeq(settings) {
			args = append(args, "-Dzookeeper."+setting)
		}
	}
	return exec.Command("java", append(args, "-cp", w.ClientClassPath, "Holder", w.connectString(), secret)...)
}

// startExternal starts a client of another project. It prints "acked" and a path for each write, and "rung" for its watch.
func (w *workload) startExternal(name string, cmd *exec.Cmd) {
	out, err := os.Create(w.file(name + ".out"))
	require.NoError(w.T, err)
	defer out.Close()
	log, err := os.Create(w.file(name + ".log"))
	require.NoError(w.T, err)
	defer log.Close()
	cmd.Stdout = out
	cmd.Stderr = log
	w.external[name], err = subprocess.Spawn(cmd)
	require.NoError(w.T, err)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holders[name] = nil
}

// acknowledged returns the znodes that each writer has created.
func (w *workload) acknowledged() map[string][]string {
	all := make(map[string][]string)
	for name, process := range w.external {
		if w.ctx.Err() == nil && !process.Running() {
			w.Fatalf("the %s client has exited: see %s", name, w.file(name+".log"))
		}
		all[name] = nil
		for line := range strings.Lines(w.read(w.file(name + ".out"))) {
			if created, is := strings.CutPrefix(line, "acked "); is && strings.HasSuffix(line, "\n") {
				all[name] = append(all[name], strings.TrimSpace(created))
			}
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, created := range w.acked {
		all[name] = slices.Clone(created)
	}
	return all
}

// awaitProgress waits until every writer has written again.
func (w *workload) awaitProgress() {
	w.Helper()
	before := w.acknowledged()
	w.await("all clients write", func() error {
		if w.Failed() {
			w.FailNow()
		}
		for name, created := range w.acknowledged() {
			if len(created) < len(before[name])+2 {
				return fmt.Errorf("%s does not", name)
			}
		}
		return nil
	})
}

// verify checks that every client still has its session, its lock and its watch.
func (w *workload) verify() {
	w.awaitProgress()
	for name, holder := range w.currentHolders() {
		if holder == nil {
			continue
		}
		w.await(name+" is connected", func() error {
			c, err := holder.Wait(w.ctx)
			if err != nil {
				w.Fatalf("%s has lost its session: %v", name, err)
			}
			lock, err := c.Exists(w.ctx, "/locks/"+name, false)
			if errors.Is(err, wire.NoNode) || err == nil && wire.SessionID(lock.EphemeralOwner) != c.SessionID() {
				w.Fatalf("%s has lost its lock", name)
			}
			return err
		})
	}
	w.use("the bell rings", w.application(), w.new, func(ctx context.Context, c *client.Conn) error {
		_, err := c.Set(ctx, "/bell", []byte("ring"), -1)
		return err
	})
	for name := range w.external {
		w.await("the watch of "+name+" fires", func() error {
			if !strings.Contains(w.read(w.file(name+".out")), "rung") {
				return errors.New("it has not")
			}
			return nil
		})
	}
}

// wantWrites fails unless each server has all acknowledged writes.
func (w *workload) wantWrites(servers ...*server) {
	acked := w.acknowledged()
	for _, v := range servers {
		w.use(v.name+" lists the writes", w.application(), []*server{v}, func(ctx context.Context, c *client.Conn) error {
			if err := c.Sync(ctx, "/"); err != nil {
				return err
			}
			children, _, err := c.Children(ctx, "/writes", false)
			if err != nil {
				return err
			}
			slices.Sort(children)
			for name, created := range acked {
				for _, p := range created {
					if _, found := slices.BinarySearch(children, path.Base(p)); !found {
						w.Fatalf("%s lacks %s, which %s has written", v.name, p, name)
					}
				}
			}
			return nil
		})
	}
}

func (w *workload) stop() {
	w.cancel()
	w.running.Wait()
	for _, process := range w.external {
		require.NoError(w.T, process.Kill())
		<-process.Exited()
	}
}
