//go:build integration

package pages

import (
	"regexp"
	"testing"
)

var repairCommand = regexp.MustCompile(`(?m)^\$ (.*troupe repair .*)$`)

// The backup is on the local disk of one server, so the restore has to copy it.
func TestRecovery_DocumentedProceduresWorkOnTheProductionEnsemble(t *testing.T) {
	t.Parallel()
	s := deployProduction(t, "")
	const (
		loseFiles = "rm -r /var/lib/troupe/troupe\n"
		cli       = "troupe cli --context super.context --server zk3:2281 "
	)

	restore := commandsOf(t, "restore", "## Restore an ensemble")
	out := s.run(admin, inSite+awaitBackup+"ssh root@zk1 systemctl stop troupe-backup\n"+
		cli+"set /app mistake\n"+restore+awaitBackup+cli+"get /app")
	wantInOrder(t, out, "would discard 1 later write", "has the backup of zxid", "healthy: 3 of 3", "\nhello\n")

	shed := commandsOf(t, "operating", "## Rebalance client connections")
	out = s.run(admin, inSite+substitute(t, shed, "-u super", "-u $(cut -d: -f2- super.auth)"))
	wantInOrder(t, out, `"connections_shed"`)

	repair := repairCommand.FindStringSubmatch(sectionOf(t, "recovery", "### A running server has lost its files"))
	if repair == nil {
		t.Fatal("the page has no repair command")
	}
	wantInOrder(t, s.run("zk2", loseFiles+repair[1]+"\nsystemctl restart troupe\ncd /etc/troupe\n"+awaitHealthy), "rewritten its files from memory")

	const newDisk = "rm /var/lib/troupe/myid\nchown root: /var/lib/troupe\n"
	out = s.run(admin, inSite+on("systemctl stop troupe\n"+loseFiles, "zk2", "zk3")+on(newDisk, "zk2")+
		commandsOf(t, "recovery", "## Prepare a new machine or disk", "## Recover an ensemble")+cli+"get /app")
	wantInOrder(t, out, "Recovered. The previous files", "has no data", "healthy: 3 of 3", "\nhello\n")
}
