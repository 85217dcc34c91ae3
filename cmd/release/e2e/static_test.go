package e2e

import "testing"

// Every container of the chart runs: the backup, the restore, the test and a hook.
func TestStatic_ChartRunsWithoutAShell(t *testing.T) {
	require(t, *staticImage, "-static-image names no image")
	n := newNamespace(t)
	n.start(1, imageValues(*staticImage), "backup.every=5s")
	_, err := n.tryExec("zk-0", "bash", "-c", "true")
	n.refused(err, "not found")
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")
	n.awaitBackup()
	zxid := n.loseZnode()
	n.awaitBackup("--zxid", zxid)
	n.must(n.restoreRelease("--zxid", zxid, "--replace"))
	n.contains("/precious", n.exec("zk-0", "zkCli.sh", "get", "/precious"), "value")
	n.helm("rollback", "zk", "1")
	n.awaitRollout(1)
}
