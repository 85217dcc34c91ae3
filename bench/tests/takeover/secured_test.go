//go:build integration

package takeover

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/security/certtest"
	"troupe/actors/state"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	learner "troupe/cluster/apache"
	"troupe/wire/client"
)

// quorumTLS returns the lines for quorum TLS with a new CA. They work for both ZooKeeper and Troupe.
func quorumTLS(t *testing.T) []string {
	t.Helper()
	dir, ca := t.TempDir(), certtest.NewCA(t, "quorum")
	certtest.Write(t, dir, map[string][]byte{"key.jks": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).JKS(t), "trust.jks": ca.TrustJKS(t)})
	return []string{"sslQuorum=true",
		"ssl.quorum.keyStore.location=" + filepath.Join(dir, "key.jks"), "ssl.quorum.keyStore.password=" + certtest.Password,
		"ssl.quorum.trustStore.location=" + filepath.Join(dir, "trust.jks"), "ssl.quorum.trustStore.password=" + certtest.Password}
}

var requireSASL = []string{"quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true", "quorum.auth.serverRequireSasl=true"}

// peerJAAS returns the property that names a JAAS file whose learner uses the password. Servers accept only "right".
func peerJAAS(t *testing.T, password string) string {
	t.Helper()
	const module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
	dir := t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"jaas.conf": fmt.Appendf(nil,
		"QuorumServer { %s user_peer=\"right\"; };\nQuorumLearner { %s username=\"peer\" password=%q; };\n", module, module, password)})
	return "java.security.auth.login.config=" + filepath.Join(dir, "jaas.conf")
}

// saslFlags are the JVM flags of an old server that uses DIGEST-MD5, which FIPS mode forbids.
func saslFlags(t *testing.T) []string {
	return []string{"-D" + peerJAAS(t, "right"), "-Dzookeeper.fips-mode=false"}
}

// standaloneFollower starts a standalone server that follows the old ensemble.
func standaloneFollower(o *oldEnsemble, lines ...string) *newServers {
	o.Helper()
	h := startNewServers(o, 1)
	h.sites[0].config = append(h.sites[0].config, lines...)
	h.startWithoutWaiting(servers.Troupe, 0)
	return h
}

func (h *newServers) awaitLog(i int, text string) {
	h.Helper()
	wait.Within(h, waitTimeout, "the log has "+text, func() bool { return strings.Contains(h.sites[i].log(), text) })
}

// TestTakeover_MigratesToStandaloneServerOverTLS12 also checks that a server without the right certificate says why it
// cannot follow.
func TestTakeover_MigratesToStandaloneServerOverTLS12(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	secured := append(quorumTLS(t), "ssl.quorum.protocol=TLSv1.2", "ssl.quorum.enabledProtocols=TLSv1.2")
	o := newOldEnsembleWith(t, servertest.ApacheVersion, 1, secured, nil)
	o.leader()
	refusedThenMigrated(o, secured, map[string][]string{
		"set sslQuorum=true":       nil,
		"the TLS handshake failed": quorumTLS(t),
	})
}

// refusedThenMigrated starts a server with each wrong configuration and expects its message. These attempts must not
// disturb the old ensemble. Then it migrates with the right configuration.
func refusedThenMigrated(o *oldEnsemble, right []string, wrong map[string][]string) {
	o.Helper()
	for message, lines := range wrong {
		h := standaloneFollower(o, lines...)
		h.awaitLog(0, message)
		h.kill(0)
	}
	if n := o.broadcasts(0); n != 1 {
		o.Errorf("the old leader was elected %d times, want once", n)
	}
	h := standaloneFollower(o, right...)
	h.serve(0)
	h.put(0, "/before")
	atOld := dial(o.T, client.Options{Servers: o.addresses(2)})
	require.NoError(o.T, atOld.Sync(wait.WithTimeout(o.T, waitTimeout), "/"))
	_, err := atOld.Exists(wait.WithTimeout(o.T, waitTimeout), "/before", false)
	require.NoError(o.T, err)
	_, err = h.takeOver(0, "--reconfigure")
	require.NoError(o.T, err)
	o.kill(0)
	h.put(0, "/after")
	h.has(0, "/before", "/after")
}

// TestJoin_VotesOnSecuredElectionPort: in the middle of a cutover, the old ensemble needs a new server's vote.
func TestJoin_VotesOnSecuredElectionPort(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	ports, err := servers.ReserveFreePorts(2)
	require.NoError(t, err)
	secured := slices.Concat(quorumTLS(t), requireSASL)
	newVoter := fmt.Sprintf("server.9000000000000000000=127.0.0.1:%d:%d", ports[0], ports[1])
	o := newOldEnsembleWith(t, servertest.NewestApacheVersion, 1, append(slices.Clone(secured), newVoter), saslFlags(t))

	file := filepath.Join(t.TempDir(), "zoo.cfg")
	lines := append(secured, peerJAAS(t, "right"), "dataDir="+t.TempDir(), "clientPort=0", "follow="+o.addresses(0)[0])
	require.NoError(t, os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600))
	cfg, _, err := config.Load(file)
	require.NoError(t, err)
	old := apache.NewMigration(apache.MigrationOptions{Config: &cfg, State: state.New(), Log: zerolog.Nop()}).Follow(cfg.Follow)
	old.ElectionAddresses = o.addresses(1)
	leader, err := old.Join(wait.WithTimeout(t, 2*waitTimeout), learner.Options{IsVoter: true})
	require.NoError(t, err)
	leader.Close()
}
