//go:build integration

package ensemblecmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// faultyEnsemble has three servers that accept fault injection, and a session whose ephemeral znode must survive every
// fault.
type faultyEnsemble struct {
	*testing.T
	*servers.Ensemble
	writer *clients.Client
}

func startHurt(t *testing.T) *faultyEnsemble {
	t.Helper()
	if testing.Short() {
		t.Skip("builds and starts the program")
	}
	binary := servertest.FaultInjectionBinary(t)
	err := servers.CheckFaultInjectionBuild(binary)
	if err != nil {
		t.Fatal(err)
	}
	e := &faultyEnsemble{T: t, Ensemble: cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: binary, Servers: 3})}
	e.writer, err = clients.Open(client.Options{Servers: strings.Split(e.Addrs(), ","), SessionTimeout: cmdtest.LongSession})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.writer.Session.Close(context.WithoutCancel(t.Context())) })
	if err := errors.Join(e.create("/w", wire.ModePersistent).Err(), e.create("/w/alive", wire.ModeEphemeral).Err()); err != nil {
		t.Fatal(err)
	}
	return e
}

// create sends a create request with unique data. The test fails if the server refuses it.
func (e *faultyEnsemble) create(path string, mode wire.CreateMode) *clients.LoggedRequest {
	e.Helper()
	entry, err := e.writer.Do(wait.WithTimeout(e.T, cmdtest.Timeout),
		&wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte(rand.Text()), ACL: wire.OpenACL, Mode: mode})
	if err != nil || entry.Answered && !entry.Acknowledged() {
		e.Fatal(errors.Join(err, entry.Err()))
	}
	return &entry
}

// write creates znodes until one is acknowledged, and returns its path.
func (e *faultyEnsemble) write() string {
	e.Helper()
	for ctx := wait.WithTimeout(e.T, cmdtest.Timeout); ctx.Err() == nil; {
		if entry := e.create("/w/n", wire.ModePersistentSequential); entry.Acknowledged() {
			return entry.Body.(*wire.PathReply).Path
		}
	}
	e.Fatal("no write is acknowledged")
	return ""
}

// inject sends a fault command to a server.
func (e *faultyEnsemble) inject(server int, command string) {
	e.Helper()
	if err := e.Servers[server].InjectFault(command); err != nil {
		e.Fatal(err)
	}
}

// writeUntil creates znodes until a condition holds.
func (e *faultyEnsemble) writeUntil(until func() bool, what string) {
	e.Helper()
	for deadline := time.Now().Add(cmdtest.Timeout); !until(); {
		e.write()
		if time.Now().After(deadline) {
			e.Fatalf("timed out waiting until %s", what)
		}
	}
}

// awaitLog creates znodes until a server's log contains a text.
func (e *faultyEnsemble) awaitLog(server int, text string) {
	e.Helper()
	e.writeUntil(func() bool {
		log, err := os.ReadFile(e.Servers[server].LogPath)
		return err == nil && strings.Contains(string(log), text)
	}, fmt.Sprintf("server.%d logs %q", server+1, text))
}

// awaitFailure creates znodes until a server has exited, and checks the reason in its last log line.
func (e *faultyEnsemble) awaitFailure(server int, why string) {
	e.Helper()
	s := e.Servers[server]
	e.writeUntil(func() bool { return !s.Running() }, fmt.Sprintf("server.%d ends", server+1))
	log := strings.TrimSpace(string(s.LogTail()))
	if last := log[strings.LastIndexByte(log, '\n')+1:]; !strings.HasPrefix(last, "troupe: ") || !strings.Contains(last, why) {
		e.Errorf("server.%d exited with the last log line %q, want the reason %q", server+1, last, why)
	}
	e.write()
}

// roles waits for a leader, and returns the indexes of the leader and of the other two servers.
func (e *faultyEnsemble) roles() (leader, one, other int) {
	e.Helper()
	leader, err := e.Leader(wait.WithTimeout(e.T, cmdtest.Timeout))
	if err != nil {
		e.Fatal(err)
	}
	return leader, (leader + 1) % 3, (leader + 2) % 3
}

// recoverAll restarts servers that have exited, waits until all serve, and checks the data of each.
func (e *faultyEnsemble) recoverAll() {
	e.Helper()
	ctx := wait.WithTimeout(e.T, cmdtest.Timeout)
	if err := e.Restart(ctx); err != nil {
		e.Fatal(err)
	}
	e.write()
	for _, s := range e.Servers {
		for err := e.checkZnodes(ctx, s); err != nil; err = e.checkZnodes(ctx, s) {
			if ctx.Err() != nil { // retry until the timeout: a server that loses its leader closes its client connections
				e.Fatal(err)
			}
		}
	}
}

// checkZnodes checks that a server has all znodes. It returns an error if the server cannot be queried.
func (e *faultyEnsemble) checkZnodes(ctx context.Context, s *servers.Server) error {
	if err := s.WaitServing(ctx); err != nil {
		return err
	}
	c, err := client.Dial(ctx, cmdtest.OptionsOf(s.Addr))
	if err != nil {
		return err
	}
	tree, err := clients.ReadTree(ctx, c, "/w")
	if err != nil {
		return errors.Join(err, c.Close(ctx))
	}
	for _, complaint := range checks.CheckWrites(map[string]clients.RequestLog{"/w": e.writer.RequestLog()}, tree) {
		e.Error(complaint)
	}
	return c.Close(ctx)
}

// TestInjectedFaults_AreSurvivedByTheEnsemble injects each fault once. Afterwards every server has all
// acknowledged znodes, and the session still exists.
func TestInjectedFaults_AreSurvivedByTheEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := startHurt(t)
	for _, f := range []struct {
		name string
		hurt func(e *faultyEnsemble)
	}{
		{"disk error", func(e *faultyEnsemble) {
			_, v, _ := e.roles()
			e.inject(v, "disk error")
			e.awaitFailure(v, "input/output error")
		}},
		{"disk full", func(e *faultyEnsemble) {
			v, _, _ := e.roles()
			e.inject(v, "disk full")
			e.awaitFailure(v, "no space left")
		}},
		{"disk slow", func(e *faultyEnsemble) {
			leader, a, b := e.roles()
			for _, v := range []int{leader, a, b} {
				e.inject(v, "disk slow 200")
			}
			begun := time.Now()
			e.write()
			if time.Since(begun) < 200*time.Millisecond {
				e.Errorf("the write was acknowledged after %v, want at least 200ms", time.Since(begun))
			}
			for _, v := range []int{leader, a, b} {
				e.inject(v, "disk ok")
			}
		}},
		{"disk lose", func(e *faultyEnsemble) {
			for v := range e.Servers {
				e.inject(v, "disk lose")
			}
			for _, s := range e.Servers {
				if err := s.WaitExited(wait.WithTimeout(e.T, cmdtest.Timeout)); err != nil {
					e.Fatal(err)
				}
			}
		}},
		{"clock", func(e *faultyEnsemble) {
			leader, _, _ := e.roles()
			e.inject(leader, "clock +24h")
			stat, err := e.writer.Session.Exists(wait.WithTimeout(e.T, cmdtest.Timeout), e.write(), false)
			if ahead := time.Until(time.UnixMilli(stat.Ctime)); err != nil || ahead < 23*time.Hour {
				e.Errorf("the znode's ctime is %v in the future (error %v), want at least 23h", ahead, err)
			}
			e.inject(leader, "clock -48h")
			e.write()
			e.inject(leader, "clock ok")
		}},
		{"panic", func(e *faultyEnsemble) {
			leader, _, _ := e.roles()
			e.inject(leader, "panic elector")
			e.awaitLog(leader, "is reloading its data from disk after an internal failure")
		}},
		{"panic at the top", func(e *faultyEnsemble) {
			_, v, _ := e.roles()
			e.inject(v, "panic replica")
			e.awaitFailure(v, "a fault was injected")
		}},
		{"delay", func(e *faultyEnsemble) {
			_, v, _ := e.roles()
			e.inject(v, "delay txlog 50")
			e.write()
		}},
		{"drop", func(e *faultyEnsemble) {
			leader, _, _ := e.roles()
			e.inject(leader, "drop frame 1")
			e.awaitLog(leader, "link")
		}},
	} {
		ok := t.Run(f.name, func(t *testing.T) {
			own := *e
			own.T = t
			own.write()
			f.hurt(&own)
			own.recoverAll()
		})
		if !ok {
			return
		}
	}
	if err := e.Servers[0].InjectFault("rain"); err == nil || !strings.Contains(err.Error(), `"rain"`) {
		t.Errorf("got error %v, want one that names the unknown command", err)
	}
}

// A binary built without -tags faults accepts no fault commands.
func TestFaults_AbsentWithoutBuildTag(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	if err := servers.CheckFaultInjectionBuild(cmdtest.Binary(t)); err == nil || !strings.Contains(err.Error(), "-tags faults") {
		t.Errorf("got error %v, want one that mentions -tags faults", err)
	}
	s := cmdtest.Foreground(t)
	if err := s.InjectFault("disk ok"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("InjectFault = %v, want ErrNotExist", err)
	}
}
