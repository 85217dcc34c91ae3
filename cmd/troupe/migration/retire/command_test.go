package retire

import (
	"strings"
	"testing"
)

func TestUnit_IsRecognizedThroughShellsAndWrappers(t *testing.T) {
	dir := files{
		"environment": "ZOOCFGDIR=/srv\nZOOCFG=\"${ZOOCFGDIR}/a.cfg\"\nZOOMAIN=org.apache.zookeeper.server.quorum.QuorumPeerMain\n# ZOOCFG=/b.cfg\nOPTS=\"-Xmx1g -Da=b\"\n",
		"execs":       "#!/bin/sh\nHOME=${OTHER:-/opt/zk}\nexec $HOME/bin/zkServer.sh \\\n start-foreground $HOME/a.cfg\n",
		"runs":        "#!/bin/sh\n/opt/zk/bin/zkServer.sh start /srv/a.cfg\n",
		"probes":      "#!/bin/sh\nexec /opt/zk/bin/zkServer.sh status /srv/a.cfg\n",
		"replaced":    "#!/bin/sh\nexec /usr/bin/troupe server /srv/a.cfg\n",
	}.writeTo(t, t.TempDir())
	for _, c := range []struct {
		name, lines, want string
	}{
		{name: "a", lines: "ExecStart=/bin/sh -c 'set -x; . DIR/environment; exec java $$OPTS $$ZOOMAIN $$ZOOCFG'", want: "/srv/a.cfg"},
		{name: "a", lines: "EnvironmentFile=-DIR/environment\nExecStart=java \\\n $ZOOMAIN ${ZOOCFG}", want: "/srv/a.cfg"},
		{name: "a", lines: "ExecStart=DIR/runs\nExecStart=\nExecStart=-DIR/execs", want: "/opt/zk/a.cfg"},
		{name: "a", lines: "ExecStart=/opt/pulsar/bin/pulsar zookeeper", want: "/opt/pulsar/conf/zookeeper.conf"},
		{name: "a", lines: "Environment=\"A=b c\" PULSAR_ZK_CONF=/srv/zk.conf\nExecStart=/opt/bin/pulsar-daemon start zookeeper", want: "/srv/zk.conf"},
		{name: "zookeeper", lines: "ExecStart=DIR/runs", want: "/srv/a.cfg"},
		{name: "zookeeper", lines: "ExecStart=DIR/replaced"},
		{name: "backup-zookeeper", lines: "ExecStart=DIR/runs"},
		{name: "a", lines: "ExecStart=DIR/probes"},
		{name: "a", lines: "ExecStart=/opt/pulsar/bin/pulsar broker"},
	} {
		u := parseUnitFile(c.name+".service", strings.ReplaceAll(c.lines, "DIR/", dir+"/"))
		if got := u.zooKeeperConfig(); got != c.want {
			t.Errorf("%s with %q: got %q, want %q", c.name, c.lines, got, c.want)
		}
	}
}
