package httpapi

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
)

func TestPublicSettings_HasOnlyKnownKeysThatAreNoSecret(t *testing.T) {
	const public = "tickTime=2000\nzookeeper.forceSync=yes\nautopurge.purgeInterval=1\nserver.1=a:2888:3888;2181\n" +
		"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\nssl.keyStore.location=/etc/server.pem\n"
	const private = `ldap.bind=hunter3
# root's is hunter3
hunter3
groupBind=hunter3
metricsProvider.login=hunter3
quorumSecret=\
  hunter3
ssl.keyStore.password=hunter3
DigestAuthenticationProvider.superDigest=super:hunter3
superUser=hunter3
superUser.1=hunter3
fairness.limit.sasl\:hunter3=5
traces.endpoint=https://collector/hunter3
`
	path := filepath.Join(t.TempDir(), "zoo.cfg")
	require.NoError(t, os.WriteFile(path, []byte(private+public), 0o600))
	redacted, err := config.RedactedText(path)
	require.NoError(t, err)
	if got := publicSettings(redacted, false); got != public {
		t.Errorf("got\n%s\nwant\n%s", got, public)
	}
	const keeper = "keeper_server.tcp_port=9181\ntroupe.peerTimeout=500\n"
	if got := publicSettings(keeper+"ldap.bind=<hidden>\ntroupe.ldap=hunter3\ntroupe.superUser=hunter3\n", true); got != keeper {
		t.Errorf("for Keeper's file, got\n%s\nwant\n%s", got, keeper)
	}
}
