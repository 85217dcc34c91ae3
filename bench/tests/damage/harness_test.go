//go:build integration

package damage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // most tests wait for servers
	os.Exit(servertest.Run(m))
}

const timeout = 3 * time.Minute // limit for one test

// cluster is one server or three, with the writes that they have acknowledged.
type cluster struct {
	*testing.T
	ctx     context.Context
	binary  string
	servers []*servers.Server
	acked   int // number of acknowledged znodes, named /0, /1 and so on
}

func newCluster(t *testing.T, size int, config ...string) *cluster {
	binary := servertest.TroupeBinary(t)
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	config = servers.MergeConfig([]string{"admin.enableServer=false", "snapCount=40"}, config)
	servertest.ExpectAlarms(t, alarms.OfDiskFault...)
	e, err := servers.StartServers(ctx, servers.ServerSpec{Kind: servers.Troupe, Binary: binary, Dir: t.TempDir(), Config: config, WaitOnlyForPort: true}, size)
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{T: t, ctx: ctx, binary: binary}
	for _, s := range e.Servers {
		c.adopt(s)
	}
	c.awaitServing(c.servers...)
	return c
}

// adopt adds a server to the cluster, and kills it when the test ends.
func (c *cluster) adopt(s *servers.Server) {
	c.servers = append(c.servers, s)
	c.Cleanup(func() {
		if c.Failed() {
			c.Logf("log of %s:\n%s", s.Dir, s.LogTail())
		}
		if err := s.Kill(); err != nil {
			c.Error(err)
		}
	})
}

// start starts the server processes without waiting for them to serve.
func (c *cluster) start(all ...*servers.Server) {
	c.Helper()
	for _, s := range all {
		require.NoError(c.T, s.StartWithoutWaiting())
	}
}

func (c *cluster) stop(kill bool, all ...*servers.Server) {
	c.Helper()
	for _, s := range all {
		if kill {
			require.NoError(c.T, s.Kill())
		} else {
			require.NoError(c.T, s.Stop(c.ctx))
		}
	}
}

func (c *cluster) awaitServing(all ...*servers.Server) {
	c.Helper()
	for _, s := range all {
		require.NoError(c.T, s.WaitServing(c.ctx))
	}
}

func (c *cluster) serves(s *servers.Server) bool {
	mode, err := s.Mode(c.ctx)
	return err == nil && mode != ""
}

// with runs the callback in a new session, and retries on failure, since leaders change on a stalled machine.
func (c *cluster) with(s *servers.Server, do func(*client.Conn) error) {
	c.Helper()
	var err error
	for c.ctx.Err() == nil && s.Running() {
		var conn *client.Conn
		conn, err = client.Dial(c.ctx, client.Options{Servers: []string{s.Addr}, SessionTimeout: 30 * time.Second})
		if err == nil {
			err = do(conn)
			conn.Abandon()
		}
		if err == nil {
			return
		}
		_ = servers.Sleep(c.ctx, 20*time.Millisecond) // on cancellation, the loop condition ends the retries
	}
	c.Fatalf("%s: %v", s.Dir, err)
}

func value(i int) string { return strings.Repeat(fmt.Sprintf("%d,", i*7919), 20) }

func (c *cluster) write(s *servers.Server, n int) {
	c.Helper()
	end := c.acked + n
	c.with(s, func(conn *client.Conn) error {
		for ; c.acked < end; c.acked++ {
			if _, err := conn.Create(c.ctx, fmt.Sprint("/", c.acked), []byte(value(c.acked)), wire.OpenACL, wire.ModePersistent); err != nil &&
				!isCode(err, wire.NodeExists) {
				return err
			}
		}
		return nil
	})
}

// pad grows the log without growing the tree. Its data contain no zeros, so that zeroing a block always corrupts the
// log.
func (c *cluster) pad(s *servers.Server, mebibytes int) {
	c.Helper()
	c.with(s, func(conn *client.Conn) (err error) {
		for ; err == nil && mebibytes > 0; mebibytes-- {
			_, err = conn.Set(c.ctx, "/", bytes.Repeat([]byte("x"), 1_040_000), -1)
		}
		if err == nil {
			_, err = conn.Set(c.ctx, "/", nil, -1)
		}
		return err
	})
}

// missing returns how many acknowledged writes a server lacks. Only the most recent writes may be missing, and all
// others must be intact.
func (c *cluster) missing(s *servers.Server) (n int) {
	c.Helper()
	c.with(s, func(conn *client.Conn) error {
		n = 0
		if _, err := conn.Do(c.ctx, &wire.Sync{Path: "/"}); err != nil {
			return err
		}
		values, errs := make([][]byte, c.acked), make([]error, c.acked)
		var reads sync.WaitGroup
		for i := range c.acked {
			reads.Go(func() { values[i], _, errs[i] = conn.Get(c.ctx, fmt.Sprint("/", i), false) })
		}
		reads.Wait()
		for i, data := range values {
			switch err := errs[i]; {
			case isCode(err, wire.NoNode):
				n++
			case err != nil:
				return err
			case string(data) != value(i) || n > 0:
				c.Fatalf("%s: /%d = %q after %d missing znodes, want %q and none", s.Dir, i, data, n, value(i))
			}
		}
		return nil
	})
	return n
}

func (c *cluster) wantAllWrites(all ...*servers.Server) {
	c.Helper()
	for _, s := range all {
		if n := c.missing(s); n > 0 {
			c.Fatalf("%s lacks %d of %d acknowledged writes, want none", s.Dir, n, c.acked)
		}
	}
}

func configOf(s *servers.Server) string { return filepath.Join(s.Dir, "zoo.cfg") }

func dataOf(s *servers.Server) string { return filepath.Join(s.Dir, "data", "troupe") }

func (c *cluster) troupe(args ...string) (string, error) {
	out, err := exec.CommandContext(c.ctx, c.binary, args...).CombinedOutput()
	return string(out), err
}

// prediction is the output of 'troupe check --json'.
type prediction struct {
	OK                     bool
	Outcome, Damage, Error string
}

func (c *cluster) check(s *servers.Server) (p prediction) {
	c.Helper()
	out, err := c.troupe("check", "--json", configOf(s))
	if bad := json.Unmarshal([]byte(out), &p); bad != nil || p.OK != (err == nil) || p.OK != (p.Outcome != "refuse") {
		c.Fatalf("troupe check: %v, %v: %s", err, bad, out)
	}
	return p
}

func (c *cluster) logOf(s *servers.Server) string {
	b, err := os.ReadFile(s.LogPath)
	require.NoError(c.T, err)
	return string(b)
}

// awaitStatus waits until the output of 'troupe status' contains a text.
func (c *cluster) awaitStatus(s *servers.Server, text string) {
	c.Helper()
	wait.Within(c.T, timeout, "the status says "+text, func() bool {
		time.Sleep(200 * time.Millisecond)        // poll slowly, because each attempt starts a process
		out, _ := c.troupe("status", configOf(s)) // the command fails while the server is not serving
		if !s.Running() {
			c.Fatalf("%s has exited, want it to say %q", s.Dir, text)
		}
		return strings.Contains(out, text)
	})
}

func (c *cluster) repairs(s *servers.Server) int {
	return strings.Count(c.logOf(s), `"code":"disk_repair"`)
}

// metric returns a value of mntr, "" while the server does not serve.
func (c *cluster) metric(s *servers.Server, name string) string {
	text, _ := s.FourLetterWord(c.ctx, "mntr") // on an error the text is empty, and so is the result
	_, rest, _ := strings.Cut(text, "zk_"+name+"\t")
	v, _, _ := strings.Cut(rest, "\n")
	return v
}

func isCode(err error, code wire.ErrorCode) bool { return errors.Is(err, code) }
