//go:build integration

package retire

import (
	"strings"
	"testing"
)

func TestUnit_IsRecognizedOnlyByItsOwnCommand(t *testing.T) {
	dir := files{
		"environment": "ZOOCFGDIR=/srv\nEMPTY=\nZOOCFG=\"${ZOOCFGDIR}/a.cfg\"\nZOOMAIN=org.apache.zookeeper.server.quorum.QuorumPeerMain\n# ZOOCFG=/b.cfg\nA=$(b) C=<(d)\n",
		"runs":        "#!/bin/sh\n/opt/zk/bin/zkServer.sh start /srv/a.cfg\n",
	}.writeTo(t, t.TempDir())
	for _, c := range []struct{ name, lines, want string }{
		{name: "a", lines: "EnvironmentFile=-DIR/environment\nExecStart=java \\\n $ZOOMAIN ${ZOOCFG}", want: "/srv/a.cfg"},
		{name: "a", lines: "ExecStart=/bin/sh -c '/opt/bin/zookeeper-server-start.sh /srv/a.properties >/srv/log 2>&1'", want: "/srv/a.properties"},
		{name: "a", lines: "Environment=\"A=b c\" \"ZOOCFGDIR=/srv\"\nExecStart=DIR/runs\nExecStart=\nExecStart=-/opt/bin/zkServer.sh start", want: "/srv/zoo.cfg"},
		{name: "a", lines: "ExecStart=/bin/sh -c '. DIR/environment; /usr/bin/zkServer.sh start'"},
		{name: "zookeeper", lines: "ExecStart=/usr/bin/troupe server /srv/a.cfg"},
		{name: "backup-zookeeper", lines: "ExecStart=DIR/runs"},
	} {
		u := parseUnitFile(c.name+".service", strings.ReplaceAll(c.lines, "DIR/", dir+"/"))
		if got := u.zooKeeperConfig(); got != c.want {
			t.Errorf("%s with %q: got %q, want %q", c.name, c.lines, got, c.want)
		}
	}
}
