package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// loseZnode creates /precious and deletes it. It returns a zxid at which the znode existed.
func (n *namespace) loseZnode() string {
	n.Helper()
	n.exec("zk-0", "zkCli.sh", "create", "/precious", "value")
	zxid := regexp.MustCompile(`cZxid = (\S+)`).FindStringSubmatch(n.exec("zk-0", "zkCli.sh", "stat", "/precious"))
	if zxid == nil {
		n.Fatal("stat has printed no cZxid")
	}
	n.exec("zk-0", "zkCli.sh", "delete", "/precious")
	return zxid[1]
}

func (n *namespace) restoreScript(pod, stdin string, args ...string) (string, error) {
	return n.try([]byte(stdin), "kubectl", slices.Concat([]string{"exec", "-i", pod, "-c", "backup", "--", "restore.sh"}, args)...)
}

// restoreRelease runs 'troupe restore-release zk' with the release's binary.
func (n *namespace) restoreRelease(flags ...string) (string, error) {
	n.Helper()
	n.step(fmt.Sprint("troupe restore-release ", flags))
	archive := n.releaseFile(*releaseDir, "*-"+runtime.GOOS+"-"+runtime.GOARCH+".tar.gz")
	binary := filepath.Join(n.home, strings.TrimSuffix(filepath.Base(archive), ".tar.gz"), "bin", "troupe")
	if _, err := os.Stat(binary); err != nil {
		out, err := exec.Command("tar", "-C", n.home, "-xf", archive).CombinedOutput()
		n.must(string(out), err)
	}
	args := []string{"restore-release", "zk", "--kubeconfig", os.Getenv("TROUPE_KUBECONFIG"), "-n", n.name, "--wait", timeout.String()}
	out, err := exec.Command(binary, append(args, flags...)...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("troupe restore-release: %w\n%s", err, out)
	}
	return string(out), err
}

// checkRestored checks that /precious is back on every server, and that the ensemble takes writes again.
func (n *namespace) checkRestored() {
	n.Helper()
	n.kubectl("delete", "pod", "writer", "--ignore-not-found") // the restore has discarded its later writes
	n.startWriter()
	n.verify(3)
	for _, pod := range podNames(3) {
		n.contains("/precious on "+pod, n.exec(pod, "zkCli.sh", "get", "/precious"), "value")
	}
	n.awaitMembers(3, 3)
}

// stage stages a restore in each of the three pods, and returns the restore's id.
func (n *namespace) stage(archive string, args ...string) (id string) {
	n.Helper()
	for _, pod := range podNames(3) {
		got := strings.TrimSpace(n.must(n.restoreScript(pod, archive, append([]string{"stage"}, args...)...)))
		if id != "" && got != id {
			n.Fatalf("restore id of %s = %s, want %s", pod, got, id)
		}
		id = got
	}
	return id
}

// commit carries out a staged restore step by step, and checks that /precious is back on every server.
func (n *namespace) commit(id string) {
	n.Helper()
	n.stopAll()
	n.kubectl("annotate", "statefulset/zk", "troupe/restore="+id)
	n.scale(3)
	n.awaitRollout(3)
	n.kubectl("annotate", "statefulset/zk", "troupe/restore-")
	n.checkRestored()
}

// awaitBackup waits until the backup of zk-0 can be restored with the given flags.
func (n *namespace) awaitBackup(flags ...string) {
	n.Helper()
	n.eventually(func() error {
		_, err := n.try(nil, "kubectl",
			append([]string{"exec", "zk-0", "-c", "backup", "--", "troupe", "restore", "--from", "/backups/zk", "--dry-run"}, flags...)...)
		return err
	})
}

// exportWith waits until the backup of pod zk-0 contains the given zxid, and then exports that backup.
func (n *namespace) exportWith(zxid string) string {
	n.Helper()
	n.awaitBackup("--zxid", zxid)
	return n.must(n.restoreScript("zk-0", "", "export"))
}

func TestRestore_FromOnePodsBackupRestoresAllPods(t *testing.T) {
	n := newNamespace(t)
	n.start(3, "backup.every=5s")
	n.awaitBackup() // the backup cannot restore states before its first snapshot
	zxid := n.loseZnode()
	archive := n.exportWith(zxid)

	n.step("a zxid after the backup's end, or a truncated archive, is refused while the servers run")
	_, err := n.restoreRelease("--zxid", "0x900000000", "--replace")
	n.refused(err, "nothing is staged")
	_, err = n.restoreScript("zk-1", archive[:100], "stage")
	n.refused(err, "not a complete tar archive")
	n.checkWrites(podNames(3)...)

	n.contains("the output", n.must(n.restoreRelease("--zxid", zxid, "--replace")), "All 3 servers have applied restore "+zxid)
	n.checkRestored()
}

func TestRestore_TakesTheMostCompleteVolume(t *testing.T) {
	n := newNamespace(t)
	n.start(3, "backup.every=5s")
	n.awaitBackup()
	n.step("the backup of zk-0 stops, because it cannot open its lock file")
	n.kubectl("exec", "zk-0", "-c", "backup", "--", "bash", "-c", "until rm -f /backups/zk/backup.lock && mkdir /backups/zk/backup.lock; do :; done")
	n.awaitOutput("backup_failed", "logs", "zk-0", "-c", "backup")
	n.exec("zk-0", "zkCli.sh", "create", "/precious", "value")
	n.awaitOutput("create", "exec", "zk-1", "-c", "backup", "--", "bash", "-c", "troupe log /precious --data /backups/zk | grep ' ok '")

	out := n.must(n.restoreRelease("--replace"))
	t.Log(out)
	n.contains("the output", out, "  zk-0: zxid ")
	if strings.Contains(out, "Copying the backup of zk-0") {
		t.Errorf("the stale volume was restored:\n%s", out)
	}
	n.checkRestored()

	n.step("the stale volume lacks the restored ensemble's timeline")
	n.awaitOutput("Timeline 2: ", "exec", "zk-1", "-c", "backup", "--", "troupe", "backup", "list", "/backups/zk")
	_, err := n.restoreRelease()
	n.refused(err, "Choose one with --timeline")
	n.contains("the output", n.must(n.restoreRelease("--timeline", "latest")), "Timeline: 2")
}

func TestRestore_CanBeCancelledAndUsesThePodsTimeZone(t *testing.T) {
	n := newNamespace(t)
	n.kubectl("create", "quota", "all", "--hard=requests.cpu=4,requests.memory=8Gi,limits.cpu=16,limits.memory=16Gi")
	n.start(3, "resources.limits.cpu=1", "containerSpec.env[0].name=TZ,containerSpec.env[0].value=Asia/Tokyo")
	n.step("enable backups on the running release")
	n.upgrade("backup.every=5s")
	n.verify(3)
	n.deletePods("zk-2")
	n.verify(3)
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")

	n.awaitBackup()
	n.exec("zk-0", "zkCli.sh", "create", "/precious", "value")
	moment := time.Now().Truncate(time.Second).Add(2 * time.Second)
	time.Sleep(time.Until(moment.Add(time.Second))) // --time has a resolution of one second
	n.exec("zk-0", "zkCli.sh", "delete", "/precious")
	archive := n.exportWith(n.loseZnode())
	tokyo := moment.In(time.FixedZone("JST", 9*3600)).Format(time.DateTime)

	copied := filepath.Join(t.TempDir(), "copy")
	n.kubectl("cp", "-c", "backup", "zk-0:/conf", copied)
	if _, err := os.Stat(filepath.Join(copied, "zoo.cfg")); err != nil {
		t.Errorf("kubectl cp: %v", err)
	}

	n.step("cancel while the servers are stopped")
	n.stage(archive, "--time", tokyo)
	n.stopAll()
	n.scale(3)
	n.verify(3)
	n.must(n.restoreScript("zk-0", "", "cancel"))
	_, err := n.restoreScript("zk-0", "", "status")
	n.refused(err, "no restore is staged")

	n.commit(n.stage(archive, "--time", tokyo))
}

func TestRestore_WorksForSubtreeAndIntoNewHelmRelease(t *testing.T) {
	n := newNamespace(t)
	n.start(1, "backup.every=5s")
	n.awaitBackup()
	zxid := n.loseZnode()
	archive := n.exportWith(zxid)
	inBackup := func(command ...string) string {
		return n.kubectl(append([]string{"exec", "zk-0", "-c", "backup", "--"}, command...)...)
	}
	n.contains("troupe backup list", inBackup("troupe", "backup", "list", "/backups/zk"), time.Now().UTC().Format("2006-"))
	n.step("restore a subtree while the server runs")
	inBackup("troupe", "restore", "--from", "/backups/zk", "--zxid", zxid, "--path", "/precious", "--apply")
	n.contains("/precious", n.exec("zk-0", "zkCli.sh", "get", "/precious"), "value")

	n.step("disabling backups keeps their volume")
	n.upgrade("backup.every=")
	n.verify(1)
	if got := n.get("pod/zk-0", "{.spec.containers[*].name}"); got != "zookeeper" {
		t.Errorf("containers = %q, want only zookeeper", got)
	}
	n.step("a rollback enables them again, on the same volume, and the next one disables them")
	n.helm("rollback", "zk")
	n.verify(1)
	n.awaitBackup("--zxid", zxid)
	n.helm("rollback", "zk")
	n.verify(1)

	n.kubectl("delete", "pod", "writer")
	n.uninstall()
	n.kubectl("delete", "pvc", "--all")
	n.install("persistence.log.size=1Gi")
	n.awaitRollout(3)
	n.must(n.restoreRelease("--from", n.writeFile("backup.tar", archive), "--zxid", zxid, "--replace"))
	n.checkRestored()
}

func TestRestore_CanBeAbandonedAfterFailingAtPodStart(t *testing.T) {
	n := newNamespace(t)
	n.start(1, "backup.every=5s")
	n.awaitBackup()
	archive := n.must(n.restoreScript("zk-0", "", "export"))
	_, err := n.restoreScript("zk-0", archive, "stage", "--time", "2001-01-01T00:00:00Z")
	n.refused(err, "nothing is staged")
	id := strings.TrimSpace(n.must(n.restoreScript("zk-0", archive, "stage")))
	n.exec("zk-0", "rm", "-r", "/backups/staged/backup") // make the staged backup unreadable after it was validated
	n.stopAll()
	n.kubectl("annotate", "statefulset/zk", "troupe/restore="+id)
	n.scale(1)
	n.awaitOutput("start the server with its existing data", "logs", "zk-0", "-c", "zookeeper")
	n.kubectl("annotate", "statefulset/zk", "troupe/restore-")
	n.verify(1)
}

// createS3Secret creates the Secret zk-s3, and returns the values for backups to S3.
func (n *namespace) createS3Secret(endpoint string) (values string) {
	n.kubectl("create", "secret", "generic", "zk-s3", "--from-literal=AWS_ACCESS_KEY_ID=test", "--from-literal=AWS_SECRET_ACCESS_KEY=test-secret",
		"--from-literal=AWS_REGION=us-east-1", "--from-literal=AWS_ENDPOINT_URL="+endpoint)
	return "backup.every=5s,backup.to=s3://backups/" + n.name + ",backup.secret=zk-s3,backup.extraArgs={--s3-allow-http}"
}

func TestRestore_FromALiveS3BackupAndAfterAllVolumesAreLost(t *testing.T) {
	require(t, *s3Endpoint, "-s3 names no endpoint")
	n := newNamespace(t)
	backups := n.createS3Secret(*s3Endpoint)
	n.start(3, backups)
	if keys := n.exec("zk-0", "bash", "-c", `echo -n "$AWS_SECRET_ACCESS_KEY"`); keys != "" {
		t.Error("the server's container has the S3 keys")
	}
	awaitBackupOf := func(path string) {
		n.exec("zk-0", "zkCli.sh", "create", path, "value")
		n.awaitOutput("create", "exec", "zk-0", "-c", "backup", "--", "bash", "-c",
			"troupe log "+path+" --s3-allow-http --data s3://backups/"+n.name+" | grep ' ok '")
	}
	awaitBackupOf("/precious")
	for _, pod := range podNames(3) {
		if log := n.kubectl("logs", pod, "-c", "backup"); strings.Contains(log, "backup_failed") {
			t.Errorf("%s has logged a failed backup:\n%s", pod, log)
		}
	}

	n.step("restore to the end of the backup, which keeps growing")
	n.contains("the output", n.must(n.restoreRelease()), "Nothing was changed")
	n.must(n.restoreRelease("--replace"))
	n.checkRestored()

	n.kubectl("delete", "pod", "writer") // a restore refuses to replace a new ensemble's data once clients have written to it
	n.uninstall()
	n.kubectl("delete", "pvc", "--all")
	n.install(backups, "backup.every=")
	n.awaitRollout(3)
	n.must(n.restoreRelease("--from", "s3://backups/"+n.name, "--s3-allow-http", "--timeline", "latest", "--replace"))
	n.checkRestored()
}

func TestRestore_IsResumedOrAbortedAfterAnInterruption(t *testing.T) {
	n := newNamespace(t)
	n.start(1, "backup.every=5s")
	n.awaitBackup()
	zxid := n.loseZnode()
	n.awaitBackup("--zxid", zxid)
	interrupt := func() { // the state after the command was killed while the servers stopped
		id := strings.TrimSpace(n.must(n.restoreScript("zk-0", n.exportWith(zxid), "stage", "--zxid", zxid)))
		n.kubectl("annotate", "statefulset/zk", "troupe/restore-in-progress=1 "+id)
		n.scale(0)
		_, err := n.restoreRelease("--replace")
		n.refused(err, "--resume")
	}
	interrupt()
	n.must(n.restoreRelease("--abort"))
	n.verify(1)
	interrupt()
	n.must(n.restoreRelease("--resume"))
	n.contains("/precious", n.exec("zk-0", "zkCli.sh", "get", "/precious"), "value")
}

func TestBackup_ThatFailsShowsInMetricsAndLeavesThePodReady(t *testing.T) {
	n := newNamespace(t)
	n.start(1, n.createS3Secret("not a URL"))
	n.awaitOutput("backup_failed", "logs", "zk-0", "-c", "backup")
	n.contains("the backup's metrics", n.exec("zk-0", "curl", "-s", "localhost:9142/metrics"), "troupe_backup_last_success_timestamp_seconds 0")

	n.step("the process exits, and its Secret is missing")
	n.upgrade("backup.extraArgs={--no-such-flag}", "backup.secret=missing")
	n.verify(1)
	n.eventually(func() error {
		if log := n.kubectl("logs", "zk-0", "-c", "backup"); strings.Count(log, "no-such-flag") < 2 {
			return fmt.Errorf("the backup was not started twice:\n%s", log)
		}
		return nil
	})
	n.contains("restarts", n.get("pod/zk-0", "{.status.containerStatuses[*].restartCount}"), "0 0")
}
