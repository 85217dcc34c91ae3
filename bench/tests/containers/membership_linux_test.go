//go:build integration

package containers

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

const (
	// releaseThatStoresWildcards is 0.4.0.
	releaseThatStoresWildcards = "e138eef3"
	secret                     = "quorumSecret=a-secret-that-is-long-enough-for-a-test"
	superDigest                = "DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4="
	asSuper                    = " --auth digest:super:secret"
)

func TestAdd_StoresAndPrintsCompleteLines(t *testing.T) {
	c := newCompose(t, secret, "reconfigEnabled=true")
	c.up(1, 2, 3)
	c.lead(1)
	c.start(4, 4, lines(1, 2, 3), wildcard(4))
	c.awaitServing(4)
	c.expect(1, 1, "instead of the wildcard", "ensemble add 4=0.0.0.0:2888:3888 zoo.cfg")
	// The new server follows the leader already, which says nothing about the typed address.
	c.expect(1, 1, "server.4=zoo4:2889:3888", "ensemble add 4=zoo4:2889:3888 zoo.cfg")
	c.eventually(4, 1, "server.4=localhost:2888:3888", "ensemble add 4=localhost:2888:3888 zoo.cfg")

	printed := lastLine(c.expect(4, 0, "server 4 has been added", "ensemble add 4=zoo4:2888:3888 zoo.cfg --wait 2m"))
	c.wantStored(1, map[int]int{1: 1, 2: 2, 3: 3, 4: 4})
	c.start(4, 4, lines(1, 2, 3), printed)
	c.awaitServing(4)
	c.start(1, 1, lines(1, 2, 3), wildcard(1), printed)
	c.eventually(1, 0, "4 of 4 voters healthy", "ensemble health zoo.cfg")
	if output := c.expect(1, 0, "", "check zoo.cfg"); strings.Contains(output, "server.1=") {
		t.Error("check objects to the server's own wildcard")
	}
}

func TestReplaceAndRemove_WorkWithoutHlth(t *testing.T) {
	c := newCompose(t, superDigest, "4lw.commands.whitelist=srvr")
	c.up(1, 2, 3)
	c.lead(1)
	c.expect(1, 1, "no member has told", "ensemble replace 3 --server zoo2:2181"+asSuper)
	c.expect(1, 1, "is a live member", "ensemble replace 3 zoo.cfg")
	c.kill(3)
	c.start(4, 3, lines(1, 2), wildcard(3))
	c.expect(4, 0, "server.3=zoo4:2888:3888:participant;0.0.0.0:2181", "ensemble replace 3=zoo4:2888:3888 --wait 2m --server zoo2:2181"+asSuper)
	c.wantStored(2, map[int]int{1: 1, 2: 2, 3: 4})

	c.kill(4)
	require.NoError(t, os.RemoveAll(c.file(4, "data")))
	c.start(4, 3, lines(1, 2), wildcard(3))
	c.expect(2, 0, "the new server serves", "ensemble replace 3 zoo.cfg --wait 2m")

	c.kill(4)
	c.eventually(1, 0, "", "ensemble remove 3 zoo.cfg")
	c.up(1)
}

func TestClientsReconfig_StoresNoWildcard(t *testing.T) {
	c := newCompose(t, superDigest, "reconfigEnabled=true")
	c.up(1, 2, 3)
	c.lead(1)
	c.expect(2, 0, "", "cli --server zoo2:2181"+asSuper+" reconfig -remove 3")
	c.wantStored(1, map[int]int{1: 1, 2: 2})
}

func TestChange_IsRefusedIfTheFilesDisagree(t *testing.T) {
	c := newCompose(t)
	c.write(3, "hosts", strings.ReplaceAll(c.read(3, "hosts"), "zoo2", "zoo2 alias"))
	c.start(3, 3, lines(1), "server.2=alias:2888:3888;2181", wildcard(3))
	c.up(1, 2)
	c.lead(3)
	c.eventually(1, 0, "healthy", "ensemble health zoo.cfg")
	c.start(4, 4, lines(1, 2, 3, 4))
	output := c.expect(1, 1, "in its line server.2, and server 3 has alias:2888", "ensemble add 4=zoo4:2888:3888 zoo.cfg --wait 2m")
	if !strings.HasSuffix(output, "has changed nothing") {
		t.Error("the command has changed the membership")
	}
}

func TestAdd_LeavesTheIDOfARebootingMember(t *testing.T) {
	c := newCompose(t)
	c.up(1, 2, 3)
	c.start(4, 4, lines(1, 2, 3), "server.4=0.0.0.0:2888:3888:observer;2181")
	c.expect(1, 1, "has the id 4, not 5", "ensemble add 5=zoo4:2888:3888 zoo.cfg")
	const cause = "at zoo4:2889 (connection refused)"
	for seconds, status := 8, ""; !strings.Contains(status, cause) && seconds < 100; seconds *= 2 { // a slow command may not get as far as a change
		c.expect(1, 1, "", fmt.Sprintf("ensemble add 4=zoo4:2889:3888:observer zoo.cfg --wait %ds", seconds))
		status = c.expect(4, 1, "", "status zoo.cfg")
	}
	c.eventually(1, 0, "", "ensemble remove 4 zoo.cfg")
	c.eventually(4, 1, "Code: not_a_member", "status zoo.cfg")
	c.expect(4, 1, "could not connect to it "+cause, "status zoo.cfg")
	c.expect(1, 0, "has been added", "ensemble add 4=zoo4:2888:3888:observer zoo.cfg --wait 2m")

	c.kill(4)
	c.eventually(1, 3, "server 4 is down", "ensemble health zoo.cfg")
	c.start(5, 4, lines(1, 2, 3), wildcard(4))
	c.expect(1, 1, "already a member, at zoo4:2888", "ensemble add 4=zoo5:2888:3888 zoo.cfg")
}

// storeWildcard lets release 0.4.0 run a command while server 1 leads.
func (c *compose) storeWildcard(command string) {
	c.Helper()
	current := c.binary
	c.binary = servertest.ReleasedBinary(c, releaseThatStoresWildcards)
	c.up(1, 2, 3)
	c.lead(1)
	c.eventually(1, 0, "healthy", "ensemble health zoo.cfg")
	if status, output := c.run(c.binary, 1, command); status != 0 {
		c.Fatal(output)
	}
	c.binary = current
}

func TestStoredWildcard_RecoversWithoutAQuorum(t *testing.T) {
	c := newCompose(t, secret)
	c.storeWildcard("ensemble remove 3 zoo.cfg")
	c.kill(3)
	c.kill(1)
	c.start(2, 2, lines(2), wildcard(1)) // as 0.4.0 has rewritten a dynamicConfigFile
	c.eventually(2, 1, "put its real address into the line server.1", "status zoo.cfg")
	c.up(1, 2)
	c.eventually(1, 3, "lists server 1 at 0.0.0.0:2888", "ensemble health zoo.cfg")

	c.start(1, 1, lines(1, 2))
	c.wantStored(2, map[int]int{1: 1, 2: 2})
	c.eventually(1, 0, "healthy", "ensemble health zoo.cfg")
}

func TestStoredWildcard_IsReportedWithARemedyThatWorks(t *testing.T) {
	c := newCompose(t)
	c.storeWildcard("ensemble add 2=zoo2:2888:3888:observer;2181 zoo.cfg")
	c.expect(2, 0, "", "ensemble add 2=zoo2:2888:3888 zoo.cfg")
	for id := 1; id <= 3; id++ {
		c.kill(id)
	}
	c.up(1, 2, 3)
	c.eventually(2, 3, "3 of 3 voters healthy", "ensemble health zoo.cfg")
	c.expect(2, 0, "troupe ensemble replace 1=zoo1:2888:3888", "check zoo.cfg")
	c.eventually(1, 1, "might not be able to rejoin", "ensemble health zoo.cfg --can-stop self")
	report := c.eventually(2, 3, "3 of 3 voters healthy", "ensemble health zoo.cfg")
	remedy := regexp.MustCompile(`run 'troupe (.*)'`).FindStringSubmatch(report)
	if remedy == nil {
		t.Fatal("the report has no remedy")
	}
	c.expect(2, 0, "", remedy[1]+" zoo.cfg")
	c.wantStored(1, map[int]int{1: 1, 2: 2, 3: 3})
	c.eventually(1, 0, "it is safe to stop", "ensemble health zoo.cfg --can-stop self")
}

func TestNetworkMistakes_AreNamed(t *testing.T) {
	const listenOnAll = "quorumListenOnAllIPs=true"
	c := newCompose(t)
	for _, id := range []int{1, 2} {
		c.writeHosts(id, "127.0.1.1")
		c.start(id, id, lines(1, 2, 3))
	}
	const debian = "zoo1 resolves to the loopback address 127.0.1.1"
	c.eventually(1, 1, debian, "status zoo.cfg")
	c.expect(1, 0, debian, "check zoo.cfg")
	for _, id := range []int{1, 2} {
		c.start(id, id, lines(1, 2, 3), listenOnAll)
	}
	c.awaitServing(1, 2)

	// With published ports, the address in a server's line belongs to the container's host.
	c.writeHosts(3, "10.77.0.200")
	c.write(3, "data/myid", "3")
	c.write(3, "zoo.cfg", "initLimit=10\nsyncLimit=5\ndataDir="+c.file(3, "data")+"\n"+strings.Join(lines(1, 2, 3), "\n"))
	c.eventually(3, -1, listenOnAll, "check zoo.cfg")
	c.eventually(3, -1, listenOnAll, "server zoo.cfg")
	c.start(3, 3, lines(1, 2, 3), listenOnAll)
	c.awaitServing(3)
}

func TestAdd_GrowsAnEnsembleThatWasShrunkToOne(t *testing.T) {
	c := newCompose(t, "standaloneEnabled=false")
	c.up(1, 2, 3)
	c.eventually(1, 0, "", "ensemble remove 2 3 zoo.cfg")
	c.kill(2)
	c.kill(3)
	c.eventually(1, 0, "run 'troupe ensemble add' for each", "ensemble health zoo.cfg")
	c.start(4, 4, lines(1, 4), wildcard(4))
	c.expect(1, 0, "server 4 has been added", "ensemble add 4=zoo4:2888:3888 zoo.cfg --wait 2m")
}
