//go:build integration

package pages

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

var hosts = []string{"zk1", "zk2", "zk3"}

// on returns a script that runs commands in /etc/troupe on some machines, one after the other. It merges their
// output streams there, because SSH does not keep the order between the two.
func on(commands string, machines ...string) string {
	var b strings.Builder
	for _, host := range machines {
		fmt.Fprintf(&b, "ssh root@%s 'sh -ex 2>&1' <<END_OF_%d\ncd /etc/troupe\n%s\nEND_OF_%[2]d\n", host, len(commands), quoteHereDocument.Replace(commands))
	}
	return b.String()
}

// quoteHereDocument keeps the outer shell from expanding a command. The machine's name may still be a variable.
var quoteHereDocument = strings.NewReplacer(`\`, `\\`, `$`, `\$`, "`", "\\`")

// onAll is like on, for all three machines.
func onAll(commands string) string { return on(commands, hosts...) }

const awaitHealthy = "troupe ensemble health zoo.cfg --wait 2m\n"

// withoutSystemd adapts a procedure as the section "Without the package" says, for servers without a continuous backup.
var withoutSystemd = strings.NewReplacer(
	"systemctl stop troupe-backup", "true",
	"systemctl start troupe-backup", "true",
	"systemctl stop troupe", "troupe stop /etc/troupe/zoo.cfg",
	"systemctl disable --now troupe", "troupe stop /etc/troupe/zoo.cfg",
	"systemctl start troupe", "troupe start /etc/troupe/zoo.cfg",
	"systemctl enable --now troupe", "troupe start /etc/troupe/zoo.cfg")

// longTimeouts are the lines of a zoo.cfg with which an ensemble and its sessions survive a stalled test machine.
const longTimeouts = "peerTimeout=10000\nmaxSessionTimeout=60000"

// configure returns a script that gives the three machines a zoo.cfg.
func configure(lines string) string {
	return onAll(`mkdir /var/lib/troupe
hostname | tr -d a-z > /var/lib/troupe/myid
cat > zoo.cfg <<END
dataDir=/var/lib/troupe
tickTime=2000
initLimit=10
syncLimit=5
` + longTimeouts + `
server.1=zk1:2888:3888
server.2=zk2:2888:3888
server.3=zk3:2888:3888
` + lines + "\nEND")
}

// startUnderLoad returns a script that starts the servers with a binary, and one writer on each server's port.
func startUnderLoad(binary, port string) string {
	return onAll(binary+" start zoo.cfg") + onAll(awaitHealthy) + "load serve zk1" + port + " zk2" + port + " zk3" + port + " &\nload check\n"
}

// restartWith returns a script that runs commands that restart a server, and checks that only its own client lost its
// connection.
func restartWith(commands, host string) string {
	return disconnectsOnly(host, hosts, on(commands, host))
}

// disconnectsOnly returns a script that runs another one, and checks that only the client of one host lost its
// connection. On a stalled machine a leader may give up waiting for a server during its handover. It logs that, and the
// other clients may then lose their connections too.
func disconnectsOnly(host string, members []string, script string) string {
	all := strings.Join(members, " ")
	timeouts := "$(for each in " + all + "; do ssh root@$each 'cat /var/l*/troupe/troupe*.log'; done | grep -c 'handed over, but' || true)"
	return "before=" + timeouts + "\n" + script +
		"if [ $before = " + timeouts + " ]; then load check " + host + "; else load check " + all + "; fi\n"
}

// finishLoad ends a script that began with startUnderLoad.
const finishLoad = "load check\nload stop\nload verify\n"

// wrapper returns a shell script that runs the given program with its own arguments.
func wrapper(path string) string { return fmt.Sprintf("#!/bin/sh\nexec '%s' \"$@\"\n", path) }

// newPlainSite boots the administrator's machine, the three hosts and some more machines, with the binary but without the package.
func newPlainSite(t *testing.T, more ...string) *site {
	t.Helper()
	s := newSite(t, slices.Concat([]string{admin}, hosts, more)...)
	s.installPrograms(s.machines...)
	return s
}

// addBinary installs a binary on all machines, under a name.
func (s *site) addBinary(file, name string) {
	s.t.Helper()
	s.share(file, name)
	for _, machine := range s.machines {
		s.run(machine, "ln -s /mnt/"+name+" /usr/local/bin/")
	}
}
