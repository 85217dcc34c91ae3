//go:build integration

package ensemblecmd

import (
	"bytes"
	encoding "encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// reconfigTrap is a proxy for a server's client port that interrupts a command at its next reconfig request.
type reconfigTrap struct {
	net.Listener
	server string

	mu        sync.Mutex
	interrupt func() // nil unless the trap is set
	deliver   bool   // the server executes the request, but the command gets no reply
}

func newReconfigTrap(t *testing.T, server string) *reconfigTrap {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	p := &reconfigTrap{Listener: l, server: server}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go p.serve(c)
		}
	}()
	return p
}

func (p *reconfigTrap) set(deliver bool, interrupt func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deliver = deliver
	p.interrupt = interrupt
}

// serve forwards one connection. Every error ends it, which is all that the command needs to learn.
func (p *reconfigTrap) serve(client net.Conn) {
	defer client.Close()
	server, err := net.Dial("tcp", p.server)
	if err != nil {
		return
	}
	defer server.Close()
	answered := make(chan struct{})
	go func() {
		_, _ = io.Copy(client, server)
		client.Close()
		close(answered)
	}()
	for first := true; ; first = false {
		frame := make([]byte, 4)
		if _, err := io.ReadFull(client, frame); err != nil {
			return
		}
		if isFourLetterWord := frame[0] != 0; !isFourLetterWord {
			frame = append(frame, make([]byte, encoding.BigEndian.Uint32(frame))...)
			if _, err := io.ReadFull(client, frame[4:]); err != nil {
				return
			}
		}
		p.mu.Lock()
		interrupt, deliver := p.interrupt, p.deliver
		trapped := interrupt != nil && !first && encoding.BigEndian.Uint32(frame[8:]) == uint32(wire.OpReconfig)
		if trapped {
			p.interrupt = nil
		}
		p.mu.Unlock()
		if !trapped {
			_, _ = server.Write(frame)
			continue
		}
		interrupt()
		client.Close()
		if deliver {
			_, _ = server.Write(frame)
			<-answered // the reply cannot be passed on
		}
		return
	}
}

// operator runs membership commands through a reconfigTrap.
type operator struct {
	*testing.T
	trap *reconfigTrap
}

func (o operator) args(command ...string) []string {
	return slices.Concat([]string{"ensemble"}, command, []string{"--server", o.trap.Addr().String(), "--auth", "digest:super:test"})
}

// killAtNextChange runs a command, and kills it at its first reconfig. It reports false if the command needs none.
func (o operator) killAtNextChange(deliver bool, command ...string) (killed bool) {
	o.Helper()
	cmd := exec.CommandContext(wait.WithTimeout(o.T, cmdtest.Timeout), cmdtest.Binary(o.T), o.args(command...)...)
	var output bytes.Buffer
	cmd.Stdout = &output
	cmd.Stderr = &output
	started := make(chan struct{})
	o.trap.set(deliver, func() {
		<-started
		_ = cmd.Process.Kill() // Wait shows whether it has worked
	})
	defer o.trap.set(false, nil)
	if err := cmd.Start(); err != nil {
		o.Fatal(err)
	}
	close(started)
	err := cmd.Wait()
	if killed = !cmd.ProcessState.Exited(); err != nil && !killed {
		o.Fatalf("troupe %q: %v: %s", command, err, &output)
	}
	return killed
}

// killAtEveryStep kills a command just before and just after each of its changes, and runs it again each time.
func (o operator) killAtEveryStep(steps int, command ...string) {
	o.Helper()
	done := 0
	for o.killAtNextChange(false, command...) && o.killAtNextChange(true, command...) {
		done++
	}
	if done < steps { // there are more if the leader has refused a request while a server lagged
		o.Errorf("troupe %q took %d steps, want %d", command, done, steps)
	}
}

// lineOf returns a server's line in the membership, without "server.N=", or "".
func (o operator) lineOf(id int) string {
	o.Helper()
	_, line, _ := strings.Cut(regexp.MustCompile(fmt.Sprintf(`server\.%d=.*`, id)).FindString(o.membership()), "=")
	return line
}

func (o operator) membership() string {
	o.Helper()
	_, out, _ := cmdtest.Run(o.T, "cli", "--server", o.trap.server, "config")
	return out
}

func (o operator) wantMember(typed, role string) {
	o.Helper()
	address, _, _ := strings.Cut(strings.TrimPrefix(typed, "4="), ";")
	if got := o.lineOf(4); !strings.HasPrefix(got, address+":"+role) {
		o.Fatalf("server 4 is %q, want %s:%s", got, address, role)
	}
}

func TestMembers_CommandsCanBeKilledAtEveryStepAndRunAgain(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{cmdtest.SuperDigest, "admin.enableServer=false"}})
	o := operator{t, newReconfigTrap(t, e.Servers[0].Addr)}
	ports, err := servers.ReserveFreePorts(6)
	if err != nil {
		t.Fatal(err)
	}
	mistype := func(line string) string {
		_, clientPort, _ := strings.Cut(line, ";")
		return fmt.Sprintf("4=127.0.0.1:%d:%d;%s", ports[0], ports[1], clientPort)
	}
	cmdtest.Expect(t, 1, "is a live member", "ensemble", "replace", "1", cmdtest.ConfigOf(e.Servers[0]))
	cmdtest.Expect(t, 1, "server 4 is not a member", o.args("remove", "4")...)

	if err := errors.Join(e.Servers[2].Kill(), e.Wipe(2)); err != nil {
		t.Fatal(err)
	}
	cmdtest.Restart(t, e.Servers[2])
	cmdtest.Settled(t, e)
	cmdtest.Expect(t, 0, "the new server serves", "ensemble", "replace", "3", cmdtest.ConfigOf(e.Servers[2]))

	first, firstConfig := startNewMemberWithConfig(t, 4, o.membership())
	o.killAtNextChange(true, "add", mistype(first))
	o.killAtEveryStep(2, "add", first)
	o.wantMember(first, "participant")
	o.killAtEveryStep(1, "add", strings.Replace(first, ";", ":observer;", 1))
	cmdtest.Expect(t, 1, "is a live member", o.args("replace", first)...)
	o.wantMember(first, "observer")

	second, _ := startNewMemberWithConfig(t, 4, o.membership())
	cmdtest.Expect(t, 1, "still runs", o.args("replace", second)...)
	cmdtest.Expect(t, 0, "STOPPED", "stop", firstConfig)
	cmdtest.Expect(t, 1, "", o.args("replace", mistype(second), "--wait", "5s")...)
	o.wantMember(first, "observer")
	foreign, _ := startNewMemberWithConfig(t, 4,
		fmt.Sprintf("server.1=127.0.0.1:%d:%d\nserver.2=127.0.0.1:%d:%d\n", ports[2], ports[3], ports[4], ports[5]))
	o.killAtNextChange(true, "replace", foreign)
	o.killAtEveryStep(1, "replace", second)
	o.wantMember(second, "observer")

	// The command survives the loss of a reply by itself.
	o.trap.set(true, func() {})
	cmdtest.Expect(t, 0, "server.4=", o.args("replace", strings.Replace(second, ";", ":participant;", 1))...)
	o.wantMember(second, "participant")

	o.killAtEveryStep(1, "remove", "4")
	if line := o.lineOf(4); line != "" {
		t.Errorf("server 4 is still a member: %s", line)
	}
}
