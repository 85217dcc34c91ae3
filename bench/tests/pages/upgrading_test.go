package pages

import (
	"slices"
	"strings"
	"testing"

	"troupe/bench/servers/servertest"
)

// olderRelease returns the binary of a release with an earlier cluster version.
func olderRelease(t *testing.T) string {
	t.Helper()
	servertest.SkipUnlessLong(t)
	return servertest.ReleasedBinary(t, "bbcf546b")
}

// withoutPackage returns the steps of a procedure of the page, with the manual's replacements for a server without the package.
// The binary of the older release is troupe-previous.
func withoutPackage(t *testing.T, heading string, want int) []string {
	t.Helper()
	replace := strings.NewReplacer(
		"dpkg -i /root/troupe_0.13.0_amd64.deb\nsystemctl start troupe", "troupe-previous start zoo.cfg",
		"dpkg -i /root/troupe_0.13.0_amd64.deb", "troupe-previous restart zoo.cfg",
		"dpkg -i /root/troupe_0.14.0_amd64.deb", "troupe restart zoo.cfg",
		"systemctl stop troupe-backup troupe", "troupe stop zoo.cfg",
		"localhost:2281 --auth sasl:super \\\n  --tls-ca /etc/troupe/ca.pem --tls-cert /etc/troupe/server.pem", "localhost:2181",
		"sh copy.sh", "#", "dpkg-deb", "#")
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

func TestUpgrading_UpgradeRollbackAndDowngradeRunAsPrintedUnderLoad(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	s := newPlainSite(t)
	s.addBinary(olderRelease(t), "troupe-previous")
	upgrade, rollback := withoutPackage(t, "## Rolling upgrade", 6), withoutPackage(t, "## Roll back before finalization", 4)
	downgrade := withoutPackage(t, "## Downgrade after finalization", 6)
	stopLeaderLast := findLeader(downgrade[1]) + "for host in $followers $leader; do\n" + on(downgrade[2], "$host") + "done\nload stop\n"
	copyExport := "for host in $followers; do ssh root@$leader tar -cC /var/tmp downgrade | ssh root@$host tar -xC /var/tmp; done\n"
	undo := onAll("troupe stop zoo.cfg\ncd /var/lib/troupe\nrm -r troupe version-2\nmv finalized troupe") + onAll("troupe start zoo.cfg") + onAll(awaitHealthy)

	out := s.run(admin, onAll("useradd --system troupe")+configure("clientPort=2181")+startUnderLoad("troupe-previous", ":2181")+
		onAll(upgrade[1])+leaderLast(upgrade[2]+upgrade[3])+
		rollBack(rollback)+
		leaderLast(upgrade[2]+upgrade[3])+on(upgrade[6], "zk2")+"load check\n"+
		stopLeaderLast+on(downgrade[3], "$leader")+copyExport+onAll(downgrade[4])+onAll(downgrade[5])+on(downgrade[6], "zk1")+
		onAll(awaitHealthy)+"load verify\n"+
		undo+"load verify\n")
	restarts := slices.Repeat([]string{"it is safe to stop server", "STOPPED", "STARTED", "healthy: 3 of 3"}, 3)
	const held = "cluster version: 7 (held; 'troupe ensemble finalize' raises it to 8"
	wantInOrder(t, out, slices.Concat([]string{"A server would start with it."}, restarts, []string{held}, restarts, restarts,
		[]string{held, "the upgrade is finalized: cluster version 8", "/var/tmp/downgrade/version-2/snapshot.", "Equal: ", "cluster version: 8"})...)
}

func TestUpgrading_StandaloneUpgradeRunsAsPrinted(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	programs := map[string]string{"troupe-previous": wrapper(olderRelease(t))}
	upgrade := withoutPackage(t, "## Rolling upgrade", 6)
	out := carryOut(t, plain+"troupe stop zoo.cfg\nrm -r /var/lib/troupe/*\ntroupe-previous start zoo.cfg\n"+
		upgrade[1]+"troupe restart zoo.cfg\ntroupe cli create /new written\ntroupe-previous restart zoo.cfg\ntroupe cli get /new\n"+
		"troupe restart zoo.cfg\n"+upgrade[6]+"troupe-previous restart zoo.cfg || echo refused\n", programs)
	wantInOrder(t, out, "\nwritten\n", "the upgrade is finalized: cluster version 8", "\nrefused\n")
}
