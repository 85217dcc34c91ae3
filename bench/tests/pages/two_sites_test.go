//go:build integration

package pages

import (
	"fmt"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

// The primary site is lost with its disks intact. After the fail-back, and after one more planned move, the serving site
// has the writes of both.
func TestRestore_DocumentedFailoverAndFailBackKeepAllWrites(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	steps := stepsOf(t, "restore", "## Fail over between two sites", 5)
	for i, step := range steps {
		steps[i] = withoutSystemd.Replace(step)
	}
	primary, standby := hosts, []string{"dr1", "dr2", "dr3"}
	leave := func(site []string) string { return on(steps[1], site[0]) + on(steps[2], site...) }
	enter := func(site []string, timeline string) string {
		restore := strings.Replace(steps[3], "--replace", "--replace"+timeline, 1)
		return on(restore, site...) + on(steps[4], site...) + on(steps[5], site[0])
	}
	create := func(site []string, path string) string { return on("troupe cli create "+path, site[0]) }

	script := "mkdir /mnt/backups\n" + configure("clientPort=2181")
	for i, host := range standby {
		script += fmt.Sprintf("ssh root@zk1 cat /etc/troupe/zoo.cfg | sed s/=zk/=dr/ | ssh root@%s 'cat > /etc/troupe/zoo.cfg'\n", host) +
			on(fmt.Sprintf("mkdir /var/lib/troupe\necho %d > /var/lib/troupe/myid", 1+i), host)
	}
	script += on(steps[4], primary...) + on(steps[5], primary[0]) + create(primary, "/first") + on(steps[1], primary[0]) +
		create(primary, "/not-backed-up") + on("kill -9 $(cat /var/lib/troupe/troupe_server.pid)", primary...) +
		enter(standby, "") + create(standby, "/second") + leave(standby) +
		enter(primary, " --timeline 2") + create(primary, "/third") + on("troupe cli ls /", primary[0]) + leave(primary) +
		enter(standby, " --timeline 3") + on("troupe cli ls /", standby[0])
	out := newPlainSite(t, standby...).run(admin, script)
	const all = "[first, second, third, zookeeper]"
	wantInOrder(t, out, "Timeline: 1", "begins timeline 2", "Timeline: 2", "has discarded 1 later write", "begins timeline 3", all,
		"Timeline: 3", "begins timeline 4", all)
	if n := strings.Count(out, "has discarded"); n > len(primary) {
		t.Errorf("%d restores have discarded writes, want only those of the fail-back:\n%s", n, out)
	}
}
