package pages

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
)

var hosts = []string{"zk1", "zk2", "zk3"}

// on returns a script that runs commands in /etc/troupe on some machines, one after the other.
func on(commands string, machines ...string) string {
	var b strings.Builder
	for _, host := range machines {
		fmt.Fprintf(&b, "ssh root@%s sh -ex <<END_OF_%d\ncd /etc/troupe\n%s\nEND_OF_%[2]d\n", host, len(commands), quoteHereDocument.Replace(commands))
	}
	return b.String()
}

// quoteHereDocument keeps the outer shell from expanding a command. The machine's name may still be a variable.
var quoteHereDocument = strings.NewReplacer(`\`, `\\`, `$`, `\$`, "`", "\\`")

// onAll is like on, for all three machines.
func onAll(commands string) string { return on(commands, hosts...) }

const awaitHealthy = "troupe ensemble health zoo.cfg --wait 2m\n"

// configure returns a script that creates three machines with a zoo.cfg. The long timeouts survive a stalled test machine.
func configure(lines string) string {
	return threeMachines + onAll(`mkdir /var/lib/troupe
hostname | tr -d a-z > /var/lib/troupe/myid
cat > zoo.cfg <<END
dataDir=/var/lib/troupe
tickTime=2000
initLimit=10
syncLimit=5
peerTimeout=10000
maxSessionTimeout=60000
server.1=zk1:2888:3888
server.2=zk2:2888:3888
server.3=zk3:2888:3888
`+lines+"\nEND")
}

// startUnderLoad returns a script that starts the servers with a binary, and one writer on each server's port.
func startUnderLoad(binary, port string) string {
	return onAll(binary+" start zoo.cfg") + onAll(awaitHealthy) + "load serve zk1" + port + " zk2" + port + " zk3" + port + " &\nload check\n"
}

// restart returns a script that restarts one server, which makes its peers and its client authenticate again.
func restart(host string) string {
	return restartWith("troupe restart zoo.cfg --keep-quorum\n"+awaitHealthy, host)
}

// restartWith returns a script that runs commands that restart a server, and checks that only its own client lost its
// connection.
func restartWith(commands, host string) string { return disconnectsOnly(host, on(commands, host)) }

// disconnectsOnly returns a script that runs another one, and checks that only the client of one host lost its
// connection. On a stalled machine a leader may give up waiting for a server during its handover. It logs that, and the
// other clients may then lose their connections too.
func disconnectsOnly(host, script string) string {
	all := strings.Join(hosts, " ")
	timeouts := "$(for each in " + all + "; do ssh root@$each cat /var/lib/troupe/troupe_server.log; done | grep -c 'handed over, but' || true)"
	return "before=" + timeouts + "\n" + script +
		"if [ $before = " + timeouts + " ]; then load check " + host + "; else load check " + all + "; fi\n"
}

// finishLoad ends a script that began with startUnderLoad.
const finishLoad = "load check\nload stop\nload verify\n"

// wrapper returns a shell script that runs the given program with some fixed arguments, followed by the script's own
// arguments.
func wrapper(path string, args ...string) string {
	return fmt.Sprintf("#!/bin/sh\nexec '%s' %s \"$@\"\n", path, strings.Join(args, " "))
}

// carryOutOnEnsemble runs a script in the sandbox, like carryOut. It also installs the helper programs that simulate
// three machines, and the given extra programs.
func carryOutOnEnsemble(t *testing.T, script string, more map[string]string) string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	programs := map[string]string{"ssh": fakeSSH, "scp": fakeSCP, "load": wrapper(self, loadCommand)}
	maps.Copy(programs, more)
	const logsOnFailure = `trap '[ $? = 0 ] || for id in 1 2 3; do ssh root@zk$id tail -n 20 /var/lib/troupe/troupe_server.log; done' EXIT` + "\n"
	return carryOut(t, logsOnFailure+script, programs)
}
