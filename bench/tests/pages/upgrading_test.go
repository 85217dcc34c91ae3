//go:build integration

package pages

import (
	"slices"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

func previousRelease(t *testing.T) string {
	t.Helper()
	return servertest.ReleasedBinary(t, servertest.PreviousRelease)
}

// withoutPackage returns the steps of a procedure of the page, with the manual's replacements for a server without the package.
// The binary of the previous release is troupe-previous.
func withoutPackage(t *testing.T, heading string, want int) []string {
	t.Helper()
	replace := strings.NewReplacer(
		"dpkg -i /root/troupe_0.14.0_amd64.deb", "troupe-previous restart zoo.cfg",
		"dpkg -i /root/troupe_0.15.0_amd64.deb", "troupe restart zoo.cfg",
		"dpkg-deb", "#")
	steps := stepsOf(t, "upgrading", heading, want)
	for i, step := range steps {
		steps[i] = replace.Replace(step)
	}
	return steps
}

// findLeader returns a script that sets $leader and $followers from the output of a command that prints the ensemble's
// health.
func findLeader(health string) string {
	return "leader=$(ssh root@zk1 'cd /etc/troupe; " + health + "' | awk '$3 == \"leader\" { print $2 }')\n" +
		"followers=$(printf 'zk1\\nzk2\\nzk3\\n' | grep -v $leader)\n"
}

// leaderLast returns a script that runs commands that restart a server on each machine in turn, and on the leader last.
func leaderLast(commands string) string {
	return findLeader(awaitHealthy) + "for host in $followers $leader; do\n" + restartWith(commands, "$host") + "done\n"
}

// rollBack returns a script that rolls all servers back. On a stalled machine another server than the chosen one may win
// the election, so the transfer is repeated.
func rollBack(steps []string) string {
	transfer := "ssh root@zk2 'cd /etc/troupe; " + strings.TrimSpace(steps[3]) + "'"
	return restartWith(steps[1]+steps[2], "zk1") + disconnectsOnly("zk1", hosts, transfer+" || "+transfer+" || "+transfer+"\n"+onAll(awaitHealthy)) +
		restartWith(steps[1]+steps[2], "zk2") + restartWith(steps[1]+steps[2], "zk3")
}

func TestUpgrading_UpgradeAndRollbackRunAsPrintedUnderLoad(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := newPlainSite(t)
	s.addBinary(previousRelease(t), "troupe-previous")
	upgrade, rollback := withoutPackage(t, "## Rolling upgrade", 4), withoutPackage(t, "## Roll back", 4)

	out := s.run(admin, configure("clientPort=2181")+startUnderLoad("troupe-previous", ":2181")+
		onAll(upgrade[1])+leaderLast(upgrade[2]+upgrade[3])+
		rollBack(rollback)+
		leaderLast(upgrade[2]+upgrade[3])+"load check\nload stop\nload verify\n")
	restarts := slices.Repeat([]string{"it is safe to stop server", "STOPPED", "STARTED", "healthy: 3 of 3"}, 3)
	wantInOrder(t, out, slices.Concat([]string{"A server would start with it."}, restarts, restarts, restarts)...)
}

func TestUpgrading_StandaloneUpgradeRunsAsPrinted(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	programs := map[string]string{"troupe-previous": wrapper(previousRelease(t))}
	upgrade := withoutPackage(t, "## Rolling upgrade", 4)
	out := carryOut(t, plain+"troupe stop zoo.cfg\nrm -r /var/lib/troupe/*\ntroupe-previous start zoo.cfg\n"+
		upgrade[1]+"troupe restart zoo.cfg\ntroupe cli create /new written\ntroupe-previous restart zoo.cfg\ntroupe cli get /new\n", programs)
	wantInOrder(t, out, "\nwritten\n")
}
