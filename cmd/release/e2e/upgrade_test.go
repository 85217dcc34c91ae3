package e2e

import (
	"slices"
	"testing"
)

func TestUpgrade_StopsAtABadValueAndRollsBack(t *testing.T) {
	n := newNamespace(t)
	n.start(3, "persistence.log.size=1Gi")
	n.contains("the log volume", n.exec("zk-0", "ls", "/datalog"), "troupe")
	n.upgrade("config.tickTime=soon")
	n.awaitOutput("tickTime", "logs", "zk-2", "--previous")
	n.checkWrites("zk-0", "zk-1")
	n.helm("rollback", "zk")
	n.verify(3)

	n.step("the log volume cannot be removed")
	_, err := n.try(nil, *helmPath, "upgrade", "zk", n.chart(), "--reuse-values", "--set", "persistence.log.size=")
	n.refused(err, "pre-upgrade")
	n.contains("the hook's log", n.kubectl("logs", "job/zk-pre-upgrade"), "datalog cannot be added or removed")
	n.uninstall()
	n.install("persistence.log.size=1Gi")
	n.verify(3)
}

func TestUpgrade_ExpandsVolumes(t *testing.T) {
	n := newNamespace(t)
	n.start(1, "persistence.size=1Gi")
	uid := n.get("pod/zk-0", "{.metadata.uid}")
	n.upgrade("persistence.size=2Gi")
	n.verify(1)
	n.contains("the claim's size", n.get("pvc/data-zk-0", "{.spec.resources.requests.storage}"), "2Gi")
	n.contains("the pod's uid", n.get("pod/zk-0", "{.metadata.uid}"), uid)
	n.upgrade("podAnnotations.revision=third") // this upgrade works only if Helm still owns the fields of the recreated StatefulSet
	n.verify(1)
}

func TestUpgrade_FromPreviousReleaseCanBeRolledBack(t *testing.T) {
	require(t, *previousDir, "-previous names no release")
	n := newNamespace(t)
	n.helm(slices.Concat([]string{"install", "zk", n.releaseFile(*previousDir, "*-chart.tgz")},
		sets(imageValues(*previousImage), smallRequests, "backup.every=24h", "replicas=1"))...)
	n.startWriter()
	n.verify(1)
	n.scale(3)
	n.verify(3)
	uid := n.get("statefulset/zk", "{.metadata.uid}")

	n.upgrade(imageValues(*image))
	n.verify(3)
	n.awaitMembers(3, 3)
	n.contains("the StatefulSet's uid", n.get("statefulset/zk", "{.metadata.uid}"), uid)
	n.step("roll back")
	n.helm("rollback", "zk")
	n.verify(3)

	n.step("the new chart runs the previous image")
	n.upgrade()
	n.verify(3)
	n.upgrade(imageValues(*image))
	n.verify(3)
	n.checkWrites(podNames(3)...)
}

func TestUpgrade_WithLoginsKeepsItsMeaningUntilGrantsAreEnabled(t *testing.T) {
	require(t, *previousDir, "-previous names no release")
	n := newNamespace(t)
	n.writerFlags = []string{"-user=bob:first"}
	n.helm(slices.Concat([]string{"install", "zk", n.releaseFile(*previousDir, "*-chart.tgz")},
		sets(imageValues(*previousImage), smallRequests, "logins.users.bob=first"))...)
	n.startWriter()
	n.verify(3)
	n.exec("zk-0", "zkCli.sh", "create", "/open", "value") // with zkCli's open ACL
	read := []string{"troupe", "cli", "--server", "zk:2181", "--auth", "sasl:bob:first", "get", "/open"}

	n.upgrade(imageValues(*image))
	n.verify(3)
	n.contains("a read without grants", n.exec("writer", read...), "value")

	n.upgrade("logins.users.super=second,config.superUser=super,grants.enabled=true", writerGrant("bob"))
	n.verify(3)
	_, err := n.tryExec("writer", read...)
	n.refused(err, "grant")
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")

	n.step("roll back")
	n.helm("rollback", "zk", "1")
	n.verify(3)
	n.contains("a read without grants", n.exec("writer", read...), "value")
}
