package pages

import (
	"os"
	"testing"
)

// The tasks of an on-call engineer, as the manual prints them, on the production guide's ensemble with a writing client.
func TestOnCall_DocumentedTasksCostNoQuorum(t *testing.T) {
	if os.Getenv("TROUPE_LONG") == "" {
		t.Skip("set TROUPE_LONG=1: this deploys six machines")
	}
	t.Parallel()
	deploy := commandsOf(t, "production", "## 1. Create the certificates", "## 2. Create the users", "## 3. Write the configuration") +
		"echo peerTimeout=10000 >> zoo.cfg\n" + // a stalled test machine must not cause an election
		commandsOf(t, "production", "## 4. Start the servers", "## 5. Verify the ensemble", "## 8. Connect the applications")
	const killLeader = `load serve zk1:2281 &
load check
troupe lock --server zk3:2281 /locks/report -- sleep 1000 &
until troupe locks --server zk1:2281 /locks/report | grep holding; do sleep 0.1; done
unset CLIENT_JVMFLAGS
ssh root@zk1 troupe ensemble transfer-leadership --to 2
ssh root@zk2 'kill -9 $(cat /var/lib/troupe/troupe_server.pid)'
until ssh root@zk1 troupe ensemble health | grep '^degraded'; do sleep 0.1; done
load check zk1
`
	const findHolder = "export SESSION=$(troupe sessions --owner-of /locks/report | grep -o '^0x[0-9a-f]*')\n"
	change := func(heading string) string { return commandsOf(t, "membership", heading) + "load check\n" }
	script := threeMachines + "machine zk2b 12; machine zk4 4; machine zk5 5\n" + deploy + killLeader +
		change("## Dynamic reconfiguration") + change("## Replace a failed server") + change("## Add a server") + change("## Remove a server") +
		on(findHolder+commandsOf(t, "diagnostics", "## Find and end a session", "## Find out what happened", "## Collect a support bundle")+
			"tar -tzf incident.tar.gz\ntroupe events --kind member\ntroupe ensemble remove 2\ntroupe ensemble add 2=zk2b:2888:3888 --wait 2m\n"+
			"troupe ensemble members\ntroupe sessions --owner-of /locks/report || echo released", "zk1") + finishLoad
	out := carryOutOnEnsemble(t, script, systemdPrograms(t))
	wantInOrder(t, out, "the new server serves", "healthy: 3 of 3", "server 5 has been added", "healthy: 5 of 5", "removed: 4, 5", "healthy: 3 of 3",
		"sasl:app", "has ended", "an operator moved the leadership", "the previous leader, server 2, became unreachable",
		"server-1/recent.log", "server-2/recent.log", "server-3/recent.log", "+server.2=zk2b:2888", "-server.4; -server.5",
		"server 2 has been added", "\nreleased")
}
