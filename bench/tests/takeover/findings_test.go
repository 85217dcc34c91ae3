//go:build integration

package takeover

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/relay"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// awaitStatus waits until 'troupe status' at a server prints a text.
func (h *newServers) awaitStatus(i int, text string) {
	h.Helper()
	wait.Within(h, waitTimeout, "the status has "+text, func() bool {
		out, _ := exec.Command(servertest.TroupeBinary(h.T), "status", filepath.Join(h.sites[i].dir, "zoo.cfg")).CombinedOutput() // it may fail
		return strings.Contains(string(out), text)
	})
}

// awaitDryRun repeats the dry run of step 1 until it has an outcome and prints a text. A busy machine delays the result of
// the check of the old client ports.
func (h *newServers) awaitDryRun(i int, succeeds bool, text string) (out string) {
	h.Helper()
	wait.Within(h, waitTimeout, "the dry run prints "+text, func() bool {
		var err error
		out, err = h.takeOver(i, "--dry-run")
		return (err == nil) == succeeds && strings.Contains(out, text)
	})
	return out
}

// TestTakeover_ServerThatLacksTheOldOnesAuthenticationServesNobody: the old server requires SASL by a JVM flag, and the
// operator has copied that to only one of the new servers. The old quorum port has portUnification=true and no
// certificate, and the new servers have quorum TLS.
func TestTakeover_ServerThatLacksTheOldOnesAuthenticationServesNobody(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := stoppedOldEnsemble(t, servertest.ApacheVersion, 1, nil, []string{saslProvider, "-Dzookeeper.sessionRequireClientSASLAuth=true"})
	o.config = []string{"portUnification=true", fmt.Sprintf("server.1=%s:%d;%s", o.addresses(0)[0], o.ports[1], o.addresses(2)[0])}
	o.start(0)
	o.leader()
	dir := t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"jaas.conf": []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="secret"; };`)})
	required := []string{"sessionRequireClientSASLAuth=true", "java.security.auth.login.config=" + filepath.Join(dir, "jaas.conf")}
	h := startNewServers(o, 2)
	secured := quorumTLS(t)
	h.sites[0].config = slices.Concat(h.sites[0].config, secured, required)
	h.sites[1].config = slices.Concat(h.sites[1].config, secured)
	h.startWithoutWaiting(servers.Troupe, 0, 1)
	h.awaitStatus(1, o.addresses(2)[0]+" requires clients to authenticate")
	h.awaitDryRun(1, false, "sessionRequireClientSASLAuth")
	h.awaitDryRun(0, false, "the new server 2 lacks authentication")
	for i := range 2 {
		if out, err := h.takeOver(i, "--reconfigure"); err == nil || !strings.Contains(out, "authenticat") {
			t.Fatalf("the cutover on server %d: %s, %v; want a refusal", i+1, out, err)
		}
	}
	if log := h.sites[1].log(); strings.Contains(log, "takeover_following") {
		t.Errorf("the server has served clients:\n%s", log)
	}

	h.kill(1)
	h.sites[1].config = append(h.sites[1].config, required...)
	h.startWithoutWaiting(servers.Troupe, 1)
	if out := h.awaitDryRun(0, true, "plaintext instead of TLS"); strings.Contains(out, "authenticat") {
		t.Errorf("the finding remains after the correction: %s", out)
	}
}

// corruptingProxy forwards connections to an address, and replaces a text in what comes back with one of the same length.
func corruptingProxy(t *testing.T, address, text, replacement string) string {
	replace := func(data []byte) bool {
		copy(data, bytes.ReplaceAll(data, []byte(text), []byte(replacement)))
		return true
	}
	proxy, err := relay.Start(address, func() relay.Route { return relay.Route{Back: relay.Direction{Inspect: replace}} })
	require.NoError(t, err)
	t.Cleanup(func() { _ = proxy.Close() })
	return proxy.Addr().String()
}

// TestTakeover_RefusedIfATreeDiffers: one new server receives a write with other data than the old leader has applied.
func TestTakeover_RefusedIfATreeDiffers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := newOldEnsemble(t, servertest.ApacheVersion, 1)
	o.leader()
	h := startNewServers(o, 2)
	differing := h.sites[1]
	differing.config[len(differing.config)-1] = "follow=" + corruptingProxy(t, o.addresses(0)[0], "original", "modified")
	h.startWithoutWaiting(servers.Troupe, 0, 1)
	h.serve(0, 1)
	h.awaitDryRun(0, true, "The preconditions hold")
	atOld := dialAny(t, o.addresses(2))
	_, err := atOld.Create(t.Context(), "/a", bytes.Repeat([]byte("original"), 4), wire.OpenACL, wire.ModePersistent)
	require.NoError(t, err)
	wantRefusals := func() {
		t.Helper()
		h.awaitStatus(1, "tree differs")
		for i, want := range []string{"the tree of the new server 2 differs", "this server's tree differs"} {
			if out, err := h.takeOver(i, "--reconfigure"); err == nil || !strings.Contains(out, "nothing has changed") || !strings.Contains(out, want) {
				t.Fatalf("the takeover at server %d = %v, want a refusal with %q", i+1, err, want)
			}
		}
	}
	wantRefusals()
	h.kill(1)
	h.startWithoutWaiting(servers.Troupe, 1)
	wantRefusals()
	_, err = atOld.Set(t.Context(), "/", nil, -1)
	require.NoError(t, err)

	h.kill(1) // the remedy in the server's log
	require.NoError(t, os.RemoveAll(filepath.Join(differing.dir, "data", "troupe")))
	differing.config[len(differing.config)-1] = "follow=" + o.addresses(0)[0]
	h.startWithoutWaiting(servers.Troupe, 1)
	h.awaitDryRun(0, true, "The preconditions hold")
	_, err = h.takeOver(0, "--reconfigure")
	require.NoError(t, err)
}
