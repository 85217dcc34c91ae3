//go:build integration

package servercmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire/client"
)

// quorumRotation replaces the credentials of the servers' links in three steps: accept the new ones, use them, drop the old ones.
type quorumRotation struct {
	config []string                   // DIR stands for a server's directory
	write  func(step int, dir string) // step 0 is before the rotation
}

func secretRotation(t *testing.T) quorumRotation {
	const old, next = "the old quorum secret", "the new quorum secret"
	return quorumRotation{[]string{"quorumSecretFile=DIR/secret", "quorumSecretAcceptFile=DIR/accept"}, func(step int, dir string) {
		cmdtest.WriteAtomically(t, filepath.Join(dir, "secret"), []string{old, old, next, next}[step])
		cmdtest.WriteAtomically(t, filepath.Join(dir, "accept"), []string{"", old + "\n" + next, old + "\n" + next, ""}[step])
	}}
}

var quorumTLS = []string{"sslQuorum=true", "ssl.quorum.keyStore.location=DIR/server.pem", "ssl.quorum.trustStore.location=DIR/trust.pem"}

func caRotation(t *testing.T) quorumRotation {
	old, next := certtest.NewCA(t, "old"), certtest.NewCA(t, "new")
	first, second := old.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")), next.Issue(t, certtest.NamedTemplate("server", "127.0.0.1"))
	return quorumRotation{quorumTLS, func(step int, dir string) {
		writeTrustStore(t, filepath.Join(dir, "trust.pem"), [][]*certtest.Identity{{old}, {old, next}, {old, next}, {next}}[step]...)
		cmdtest.WriteAtomically(t, filepath.Join(dir, "server.pem"), string([]*certtest.Identity{first, first, second, second}[step].PEM(t)))
	}}
}

// crlRotation renews a certificate, and then revokes the old one.
func crlRotation(t *testing.T) quorumRotation {
	crls := startCRLServer(t)
	first, second := crls.issue(t, "server"), crls.issue(t, "server")
	return quorumRotation{append([]string{"ssl.quorum.crl=true"}, quorumTLS...), func(step int, dir string) {
		writeTrustStore(t, filepath.Join(dir, "trust.pem"), crls.ca)
		cmdtest.WriteAtomically(t, filepath.Join(dir, "server.pem"), string([]*certtest.Identity{first, first, second, second}[step].PEM(t)))
		if step == 3 {
			crls.revoke(t, cmdtest.Timeout*10, first)
		}
	}}
}

var quorumRotations = map[string]func(*testing.T) quorumRotation{"secret": secretRotation, "CA": caRotation, "CRL": crlRotation}

// rotating is an ensemble of three under load, whose servers have a directory each for their credentials.
type rotating struct {
	*servers.Ensemble
	quorumRotation
	t          *testing.T
	dirs       []string
	load       *clients.Load
	bystanders []*client.Conn // one for each server; they never reconnect
}

// startRotating performs the first step. It runs the previous release on the servers with the given indexes.
func startRotating(t *testing.T, rotation quorumRotation, previous ...int) *rotating {
	r := &rotating{quorumRotation: rotation, t: t}
	shared := t.TempDir()
	linesFor := func(dir string) []string {
		r.write(0, dir)
		return strings.Split(strings.ReplaceAll(strings.Join(r.config, "\n"), "DIR", dir), "\n")
	}
	r.Ensemble = cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: linesFor(shared)})
	for _, i := range previous {
		r.Servers[i].SetBinary(servertest.ReleasedBinary(t, servertest.PreviousRelease))
	}
	for _, s := range r.Servers {
		r.dirs = append(r.dirs, t.TempDir())
		cmdtest.AppendConfig(t, s, linesFor(r.dirs[len(r.dirs)-1])...)
		cmdtest.Restart(t, s)
	}
	r.awaitHealthy()
	for _, s := range r.Servers {
		r.bystanders = append(r.bystanders, cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)))
	}
	r.step(1, 0, 1, 2) // before the load, with which the derivation of keys from secrets would compete
	r.load = cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(r.Addrs(), ","), Writers: 3, MaxInFlight: 4, PaddingBytes: 2000})
	return r
}

func (r *rotating) awaitHealthy() {
	cmdtest.Expect(r.t, 0, "healthy", "ensemble", "health", cmdtest.ConfigOf(r.Servers[2]), "--wait", cmdtest.Timeout.String())
}

// step performs a step on the servers with the given indexes, and returns what their reloads print.
func (r *rotating) step(step int, indexes ...int) (printed string) {
	for _, i := range indexes {
		r.write(step, r.dirs[i])
		status, out, errs := cmdtest.Run(r.t, "reload", cmdtest.ConfigOf(r.Servers[i]))
		if status != 0 {
			r.t.Fatalf("step %d on server %d: status %d, %s", step, i+1, status, errs)
		}
		printed += out
	}
	return printed
}

// logged returns the lines with a code from all logs.
func (r *rotating) logged(code string) (lines []string) {
	for _, s := range r.Servers {
		log, err := os.ReadFile(s.LogPath)
		require.NoError(r.t, err)
		for line := range strings.Lines(string(log)) {
			if strings.Contains(line, `"code":"`+code+`"`) {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// epoch returns the epoch of a new write through a server's bystander.
func (r *rotating) epoch(i int) int64 {
	r.t.Helper()
	stat, err := r.bystanders[i].Set(wait.WithTimeout(r.t, cmdtest.Timeout), "/", nil, -1)
	if err != nil {
		r.t.Fatalf("the bystander of server %d cannot write: %v", i+1, err)
	}
	return int64(stat.Mzxid) >> 32
}

func (r *rotating) wantUndisturbed(epoch int64) {
	r.t.Helper()
	for i := range r.Servers {
		if now := r.epoch(i); now != epoch {
			r.t.Errorf("the epoch is %d, want %d as before the rotation", now, epoch)
		}
	}
	require.NoError(r.t, r.load.AwaitWritesPerWriter(wait.WithTimeout(r.t, cmdtest.Timeout), 10))
	cmdtest.StopLoad(r.t, r.load)
	cmdtest.HasWrites(r.t, r.Servers[0].Addr, r.load.RequestLogs())
}

func TestQuorumRotation_TakesDownOnlyTheLinksOfAServerThatWasLeftOut(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for name, rotation := range quorumRotations {
		t.Run(name+"/all servers", func(t *testing.T) {
			t.Parallel()
			r := startRotating(t, rotation(t))
			epoch, linksDown := r.epoch(0), len(r.logged("link_down"))
			for step := 2; step <= 3; step++ {
				if printed := r.step(step, 1, 2, 0); strings.Contains(printed, "closed") {
					t.Errorf("step %d prints %q, want nothing closed", step, printed)
				}
			}
			r.wantUndisturbed(epoch)
			if down, kept := r.logged("link_down"), r.logged("link_not_reopened"); len(down) > linksDown || len(kept) > 0 {
				t.Errorf("want only the %d ends of links from before the rotation, and every link reopened:\n%s\n%s", linksDown, down, kept)
			}
		})
		t.Run(name+"/without server 2", func(t *testing.T) { // which has dialed one of its links, and accepted the other
			t.Parallel()
			r := startRotating(t, rotation(t))
			r.step(2, 0, 2)
			for _, i := range []int{0, 2} {
				if printed := r.step(3, i); !strings.Contains(printed, `closed 1 connection of "server 2"`) || strings.Count(printed, "closed") != 1 {
					t.Errorf("server %d prints %q, want only the link to server 2 closed", i+1, printed)
				}
			}
			wait.NoError(t, func() error {
				if status, out, _ := cmdtest.Run(t, "status", cmdtest.ConfigOf(r.Servers[1])); status != 1 {
					return fmt.Errorf("server 2 still serves: %s", out)
				}
				return nil
			})
			cmdtest.Dial(t, cmdtest.OptionsOf(r.Servers[0].Addr))
			r.step(3, 1)
			r.awaitHealthy()
		})
	}
}

// The previous release never reopens a link. Servers 1 and 2 have dialed their links to server 3, which therefore cannot either.
func TestQuorumRotation_KeepsTheLeaderBesideThePreviousRelease(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for _, c := range []struct {
		rotation  string
		previous  []int
		leader    int
		linksDown int // each is logged by both of its servers
	}{
		{rotation: "secret", previous: []int{0, 1}, leader: 2, linksDown: 2},
		{rotation: "CA", previous: []int{0}, leader: 0, linksDown: 2},
		{rotation: "secret", previous: []int{2}, leader: 2, linksDown: 0},
	} {
		t.Run(fmt.Sprint(c.rotation, c.previous), func(t *testing.T) {
			t.Parallel()
			r := startRotating(t, quorumRotations[c.rotation](t), c.previous...)
			cmdtest.Expect(t, 0, "", "ensemble", "transfer-leadership", "--to", fmt.Sprint(c.leader+1), cmdtest.ConfigOf(r.Servers[2]))
			r.awaitHealthy()
			epoch, linksDown := r.epoch(0), len(r.logged("link_down"))
			for step := 2; step <= 3; step++ {
				r.step(step, 0, 1, 2)
			}
			wait.NoError(t, func() error {
				if n := len(r.logged("link_down")) - linksDown; n != 2*c.linksDown {
					return fmt.Errorf("the logs report %d ends of links, want %d", n, 2*c.linksDown)
				}
				return nil
			})
			r.awaitHealthy()
			r.wantUndisturbed(epoch)
		})
	}
}
