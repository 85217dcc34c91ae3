//go:build integration

package quorum

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
)

// TestMyID_InvalidFileFailsStartup: a server with a missing or invalid myid exits at once with a clear error.
func TestMyID_InvalidFileFailsStartup(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		write func(path string) error
		says  string
	}{
		"missing":     {os.Remove, "myid"},
		"not numeric": {func(path string) error { return os.WriteFile(path, []byte("one\n"), 0o644) }, "myid"},
		"empty":       {func(path string) error { return os.WriteFile(path, nil, 0o644) }, "myid"},
		"unlisted":    {func(path string) error { return os.WriteFile(path, []byte("7\n"), 0o644) }, "7"},
	} {
		t.Run(name, func(t *testing.T) {
			e := plan(t, mesh.Spec{})
			require.NoError(e.T, c.write(filepath.Join(e.Dir(0), "data", "myid")))
			err := e.Start(wait.WithTimeout(e.T, waitTimeout), 0)
			if err == nil {
				t.Fatal("the server started with an invalid myid, want an error")
			}
			if text := err.Error(); !strings.Contains(text, c.says) || !strings.Contains(text, "ended with status") {
				t.Errorf("got error %s, want an exit with %q", text, c.says)
			}
		})
	}
}

// TestDuplicateID_SecondServerIsRejected: a server with the id of a running one is rejected without disturbing the
// ensemble. The first server may be restarted at any time.
func TestDuplicateID_SecondServerIsRejected(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "duplicate_id")
	e := start(t, mesh.Spec{})
	follower := e.others(e.leader())[0]
	lines := e.quorumLines(follower)
	double := plan(t, mesh.Spec{PerServerConfig: func(int) []string { return lines }})
	double.writeMyID(0, follower)
	wait.Within(e.T, waitTimeout, "the follower logs its first election", func() bool { return e.elections(follower) > 0 })
	was := e.elections(follower)
	double.startWithoutWaiting(0)
	e.awaitLog(e.leader(), "is in use by another live server")
	e.never("the second server serves", time.Second, func() bool { return double.serves(0) })
	e.writable(follower)
	if n := e.elections(follower); n != was {
		t.Errorf("the original server's election count went from %d to %d after the duplicate started, want it unchanged", was, n)
	}
	e.kill(follower)
	double.kill(0)
	e.up(follower)
}

// quorumLines returns the ensemble's server.N lines with unused ports for one server, as in a zoo.cfg that was copied
// to another machine.
func (e *ensemble) quorumLines(but int) (lines []string) {
	e.Helper()
	text, err := os.ReadFile(filepath.Join(e.Dir(but), "zoo.cfg"))
	require.NoError(e.T, err)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, fmt.Sprintf("server.%d=", but+1)) {
			line = fmt.Sprintf("server.%d=%s", but+1, unused(e.T))
		}
		if strings.HasPrefix(line, "server.") {
			lines = append(lines, line)
		}
	}
	return lines
}

// writeMyID writes another id into a server's myid.
func (e *ensemble) writeMyID(server, id int) {
	e.Helper()
	require.NoError(e.T, os.WriteFile(filepath.Join(e.Dir(server), "data", "myid"), fmt.Appendln(nil, id+1), 0o644))
}

// TestMembership_ServerListingOneExtraVoterWarnsAndServes: a server whose zoo.cfg lists one more voter than the others'
// logs a warning, and still serves.
func TestMembership_ServerListingOneExtraVoterWarnsAndServes(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	more := []string{"server.4=" + unused(t)}
	e := start(t, mesh.Spec{PerServerConfig: func(server int) []string {
		if server == 2 {
			return more
		}
		return nil
	}})
	e.awaitLog(2, "membership differs from this server's")
	e.awaitLog(0, "membership differs from this server's")
	e.put(2, mark)
	e.wantMarkKept()
}

// TestMembership_ServerListingTwoExtraVotersTakesNoPartInTheBootstrap: an empty server whose membership has two more voters
// is rejected by the other empty ones, with both memberships in the log. Once they have a leader, it follows under their voters.
func TestMembership_ServerListingTwoExtraVotersTakesNoPartInTheBootstrap(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	more := []string{"server.4=" + unused(t), "server.5=" + unused(t)}
	e := plan(t, withShortInitLimit(mesh.Spec{PerServerConfig: func(server int) []string {
		if server == 2 {
			return more
		}
		return nil
	}}))
	e.startWithoutWaiting(0, 2)
	e.awaitLog(0, `incompatible memberships: voters \[?1.2.3\]? and \[?1.2.3.4.5\]?`)
	e.awaitLog(2, `incompatible memberships`)
	e.up()
	e.writable(2)
	e.awaitVoters(2, 0, 1, 2)
}

// wantRejectedUntilFixed checks that the third server is rejected, and that it joins once the callback has fixed its configuration.
func (e *ensemble) wantRejectedUntilFixed(third int, who string, mend func()) {
	e.Helper()
	e.startWithoutWaiting(third)
	e.up(0, 1)
	e.writable(0)
	e.awaitLog(0, `address of servers? [^)]*3`)
	e.never(who+" serves", time.Second, func() bool { return e.serves(third) })
	e.stop(third)
	mend()
	e.up(third)
}

// TestSecret_MismatchIsRejected: servers with the same quorum secret serve. A server with another secret is rejected,
// and joins once its secret is corrected.
func TestSecret_MismatchIsRejected(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	wrong := true
	e := plan(t, withShortInitLimit(mesh.Spec{PerServerConfig: func(server int) []string {
		if wrong && server == 2 {
			return []string{"quorumSecret=not the one of the others"}
		}
		return []string{"quorumSecret=the one that they share"}
	}}))
	e.wantRejectedUntilFixed(2, "the one with a wrong secret", func() { wrong = false })
	e.wantEqualTrees()
	for i := range e.Servers {
		if strings.Contains(e.log(i), "not encrypted") {
			t.Errorf("server.%d warns that its links are not encrypted, want no such warning", i+1)
		}
	}
}

// TestSecret_MissingSecretIsRejected: a server without a quorum secret is rejected by servers that have one.
func TestSecret_MissingSecretIsRejected(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := plan(t, withShortInitLimit(mesh.Spec{PerServerConfig: func(server int) []string {
		if server == 2 {
			return nil
		}
		return []string{"quorumSecret=the one that they share"}
	}}))
	e.startWithoutWaiting(2)
	e.up(0, 1)
	e.awaitLog(0, `address of servers? [^)]*3`)
	e.never("the one without a secret serves", time.Second, func() bool { return e.serves(2) })
	e.writable(1)
}

// TestTLS_UntrustedCertificateIsRejected: peers authenticate by certificates, and one with a certificate of another CA
// is rejected.
func TestTLS_UntrustedCertificateIsRejected(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	dir := t.TempDir()
	ours, theirs := newAuthority(t), newAuthority(t)
	foreign := true
	e := plan(t, withShortInitLimit(mesh.Spec{PerServerConfig: func(server int) []string {
		signer := ours
		if foreign && server == 2 {
			signer = theirs
		}
		key, trust := filepath.Join(dir, fmt.Sprintf("key%d.pem", server)), filepath.Join(dir, fmt.Sprintf("trust%d.pem", server))
		signer.issue(t, key)
		signer.trust(t, trust)
		return []string{"sslQuorum=true", "ssl.quorum.keyStore.location=" + key, "ssl.quorum.trustStore.location=" + trust}
	}}))
	e.wantRejectedUntilFixed(2, "the one with a foreign certificate", func() { foreign = false })
	e.wantEqualTrees()
}

// TestTLS_AcceptsKeytoolSelfSignedCertificates: self-signed, expired certificates without subject alternative names
// work if every server trusts all of them, as in ZooKeeper's guide.
func TestTLS_AcceptsKeytoolSelfSignedCertificates(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "certificate_expired")
	dir := t.TempDir()
	files, all := map[string][]byte{}, []byte(nil)
	for i := range 3 {
		w := certtest.NamedTemplate([]string{"127.0.0.1", "localhost"}[i%2]) // the server.N lines use the IP address
		w.NotBefore, w.Expiry = time.Unix(1e9, 0), time.Unix(1e9+90*24*3600, 0)
		own := certtest.SelfSigned(t, w)
		files[fmt.Sprintf("key%d.pem", i)], all = own.PEM(t), append(all, own.CertificatePEM()...)
	}
	files["trust.pem"] = all
	certtest.Write(t, dir, files)
	e := start(t, mesh.Spec{PerServerConfig: func(server int) []string {
		return []string{"sslQuorum=true", "ssl.quorum.keyStore.location=" + filepath.Join(dir, fmt.Sprintf("key%d.pem", server)),
			"ssl.quorum.trustStore.location=" + filepath.Join(dir, "trust.pem")}
	}})
	e.wantEqualTrees()
}

// TestObserver_ServesButDoesNotVote: an observer replicates and serves, but does not count towards the quorum.
func TestObserver_ServesButDoesNotVote(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{Observers: 1})
	const observer = 3
	if mode := e.mode(observer); mode != "observer" {
		t.Errorf("mode = %s, want observer", mode)
	}
	l := e.load(4, 10)
	l.awaitWrites(200)
	for _, victim := range []int{e.leader(), observer} {
		e.kill(victim)
		l.awaitWrites(100)
		e.up(victim)
	}
	l.awaitWrites(100)
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())

	leader := e.leader()
	down := e.others(leader, observer)
	e.kill(down...)
	wait.Within(e.T, waitTimeout, "nobody serves without a quorum of voters", func() bool { return !e.serves(leader) && !e.serves(observer) })
	e.never("a leader and an observer make a quorum", time.Second, func() bool { return e.write(observer, 300*time.Millisecond) == nil })
	e.up(down[0])
	e.writable(observer)
}
