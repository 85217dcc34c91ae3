//go:build integration

package pages

import (
	"testing"

	"troupe/bench/tests/servertest"
)

// The sandbox has a network of its own, so its server can have the default port.
func TestOperating_CommandsFindTheDefaultServerAndReportTheTruth(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const noServer = `troupe debug --to none.tar.gz || echo no bundle
[ ! -e none.tar.gz ]
`
	const newInstallation = `cd /var/backups
printf 'dataDir=/var/lib/troupe\nclientPort=2181\nadmin.enableServer=true\nadmin.serverAddress=127.0.0.1\n' > zoo.cfg
(cat zoo.cfg; echo clientPortAddress=192.0.2.1) > elsewhere.cfg
(cat zoo.cfg; echo enforce.auth.enabled=true; echo enforce.auth.schemes=digest) > strict.cfg
troupe check --json elsewhere.cfg
troupe check strict.cfg
troupe start zoo.cfg
`
	const withoutArguments = `troupe top --once
troupe sessions
troupe events
troupe debug --cpu-profile 0 --to b.tar.gz && tar -tzf b.tar.gz
`
	const correctedReload = `echo 'maxClientCnxns=many' >> zoo.cfg
troupe reload || echo reload refused
sed -i 's/=many/=77/' zoo.cfg
timeout 60 sh -c 'until curl -s http://127.0.0.1:8080/commands/conf | grep "max_client_cnxns.*77"; do sleep 0.1; done'
`
	out := carryOut(t, noServer+newInstallation+withoutArguments+correctedReload, nil)
	wantInOrder(t, out, "\nno bundle", `"outcome":"refuse"`, "A server would start", "0.0.0.0:2181 (all interfaces)", "1 of 1 servers", "SESSION",
		"server 1 started", "server-1/recent.log", "\nreload refused")
	wantInOrder(t, out, "+ troupe check strict.cfg", "or protect the znodes with ACLs\nA server would start", "+ troupe start") // no other warning
}
