//go:build integration

package pages

import "testing"

// The tasks of an on-call engineer, as the manual prints them, on the production guide's ensemble with a writing client.
func TestOnCall_DocumentedTasksCostNoQuorum(t *testing.T) {
	t.Parallel()
	s := deployProduction(t, "")
	spare := []string{"zk2b", "zk4", "zk5"}
	s.boot(spare...)
	s.install(currentPackage(t), spare...)
	const killLeader = `load serve zk1:2281 &
load check
troupe lock --server zk3:2281 /locks/report -- sleep 1000 &
until troupe locks --server zk1:2281 /locks/report | grep holding; do sleep 0.1; done
unset CLIENT_JVMFLAGS
ssh root@zk1 troupe ensemble transfer-leadership --to 2
ssh root@zk2 systemctl poweroff --force --force || true # the connection ends with the machine
until ssh root@zk1 troupe ensemble health | grep '^degraded'; do sleep 0.1; done
load check zk1
`
	const findHolder = "export SESSION=$(troupe sessions --owner-of /locks/report | grep -o '^0x[0-9a-f]*')\n"
	change := func(heading string) string { return commandsOf(t, "membership", heading) + "load check\n" }
	script := inSite + javaFlags + killLeader +
		change("## Dynamic reconfiguration") + change("## Replace a failed server") + change("## Add a server") + change("## Remove a server") +
		on(findHolder+commandsOf(t, "diagnostics", "## Find and end a session", "## Find out what happened", "## Collect a support bundle")+
			"tar -tzf incident.tar.gz\ntroupe events --kind member\ntroupe ensemble remove 2\ntroupe ensemble add 2=zk2b:2888:3888 --wait 2m\n"+
			"troupe ensemble members\ntroupe sessions --owner-of /locks/report || echo released", "zk1") + finishLoad
	out := s.run(admin, script)
	wantInOrder(t, out, "the new server serves", "healthy: 3 of 3", "server 5 has been added", "healthy: 5 of 5", "removed: 4, 5", "healthy: 3 of 3",
		"sasl:app", "has ended", "an operator moved the leadership", "the previous leader, server 2, became unreachable",
		"server-1/recent.log", "server-2/recent.log", "server-3/recent.log", "+server.2=zk2b:2888", "-server.4; -server.5",
		"server 2 has been added", "\nreleased")
}
