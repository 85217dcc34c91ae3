package e2e

import (
	"fmt"
	"testing"
)

// The test scales up from one server. When the new pods start, the cluster's DNS cache still lists only the first pod.
func TestScale_FromOneServerToThreeCanBeRolledBack(t *testing.T) {
	n := newNamespace(t)
	n.start(1)
	n.refused(n.evict("zk-0"), "disruption budget")
	n.scale(3)
	n.awaitRollout(3)
	if hosts, voters, err := n.members(); voters != 3 || err != nil {
		t.Fatalf("all pods are ready with %d voters among %q, want 3 (%v)", voters, hosts, err)
	}
	n.awaitMembers(3, 3)
	n.checkWrites(podNames(3)...)

	n.upgrade("podAnnotations.revision=second")
	n.verify(3)
	n.step("roll back to the revision with one replica")
	n.helm("rollback", "zk", "1")
	n.verify(3)
	n.awaitMembers(3, 3)
}

func TestScale_UpAndDownRestartsNoServer(t *testing.T) {
	n := newNamespace(t)
	n.start(3)
	first := n.get("pod/zk-0", "{.metadata.uid} {.status.containerStatuses[0].restartCount}")
	for _, replicas := range []int{5, 3, 1, 3} {
		n.scale(replicas)
		n.verify(replicas)
		n.awaitMembers(replicas, replicas)
		n.awaitOutput("healthy: ", "exec", "zk-0", "--", "troupe", "ensemble", "health")
	}
	if now := n.get("pod/zk-0", "{.metadata.uid} {.status.containerStatuses[0].restartCount}"); now != first {
		t.Errorf("uid and restarts of zk-0 = %s, want %s", now, first)
	}
	n.stopAll()
	n.scale(3)
	n.verify(3)
}

func TestScale_HelmCanChangeReplicasAfterKubectlScale(t *testing.T) {
	n := newNamespace(t)
	n.start(1)
	n.scale(2)
	n.upgrade()
	n.verify(2)
	n.upgrade("replicas=3")
	n.verify(3)
	n.step("a rollback undoes what Helm did")
	n.helm("rollback", "zk", "--wait")
	n.verify(2)
	n.awaitMembers(2, 1)
	n.step("a rolling update of two servers moves the only vote")
	n.upgrade("podAnnotations.revision=next")
	n.verify(2)
	n.awaitMembers(2, 1)
}

// limitPods limits the number of pods in the namespace, until the returned function is called.
func (n *namespace) limitPods(pods int) (lift func()) {
	n.kubectl("create", "quota", "pods", fmt.Sprint("--hard=pods=", pods))
	n.awaitOutput(fmt.Sprint(pods), "get", "quota/pods", "-o", "jsonpath={.status.hard.pods}")
	return func() {
		n.kubectl("delete", "quota", "pods")
		n.kubectl("annotate", "statefulset/zk", "retry=now") // any change to the StatefulSet makes its controller retry at once
	}
}

func TestScale_FirstPodWithAnEmptyDiskDoesNotBootstrap(t *testing.T) {
	n := newNamespace(t)
	n.start(1)
	n.scale(3)
	n.verify(3)
	n.stopAll()
	n.kubectl("delete", "pvc", "data-zk-0")
	lift := n.limitPods(2) // room for only the writing client and zk-0
	n.scale(3)
	n.awaitOutput("ensemble.size=3", "exec", "zk-0", "--", "cat", "/conf/zoo.cfg")
	n.exec("zk-0", "bash", "-c", "for i in {1..20}; do ! curl -fs localhost:7000/readyz || exit; sleep 1; done")
	lift()
	n.verify(3)
	n.awaitMembers(3, 3)
}

func TestScale_DownBeforeBootstrapStillFormsEnsemble(t *testing.T) {
	n := newNamespace(t)
	lift := n.limitPods(1)
	n.install()
	n.awaitOutput("ensemble.size=3", "exec", "zk-0", "--", "cat", "/conf/zoo.cfg")
	n.scale(1)
	lift()
	n.startWriter()
	n.verify(1)
}

func TestReinstall_WithFewerReplicasRemovesTheMissingMembers(t *testing.T) {
	n := newNamespace(t)
	n.start(5)
	n.uninstall()
	n.install("replicas=3")
	n.verify(3)
	n.step("evict a voter that the five-voter quorum needs")
	n.eventually(func() error { return n.evict("zk-1") })
	n.checkWrites("zk-0", "zk-2")
	n.verify(3)
	n.awaitMembers(3, 3)
	n.awaitHealthy()
}

func TestScale_DownRemovesMembersWhosePodsRunNoHook(t *testing.T) {
	n := newNamespace(t)
	n.start(5)
	n.step("zk-4 is Pending, and the container of zk-3 is down")
	n.kubectl("patch", "statefulset/zk", "-p", `{"spec": {"updateStrategy": {"type": "OnDelete"}, "template": {"spec": {"nodeSelector": {"no": "node"}}}}}`)
	n.deletePods("zk-4")
	n.awaitOutput("Unschedulable", "get", "pod/zk-4", "-o", "jsonpath={.status.conditions[0].reason}")
	n.kubectl("patch", "statefulset/zk", "-p", `{"spec": {"template": {"spec": {"nodeSelector": null}}}}`)
	n.breakPod("zk-3")
	n.scale(3)
	n.verify(3)
	n.awaitMembers(3, 3)
	n.awaitHealthy()

	n.step("the removed servers rejoin with their old volumes")
	n.scale(5)
	n.verify(5)
	n.awaitMembers(5, 5)
}

func TestScale_InQuickSuccessionConverges(t *testing.T) {
	n := newNamespace(t)
	n.start(3)
	n.scale(5)
	n.awaitOutput("zk-4", "exec", "zk-0", "--", "zkCli.sh", "get", "/zookeeper/config")
	n.scale(1)
	n.awaitOutput("Z", "get", "pod/zk-1", "-o", "jsonpath={.metadata.deletionTimestamp}")
	n.scale(3)
	n.verify(3)
	n.awaitMembers(3, 3)
	n.awaitHealthy()
}

func TestReinstall_WithOneReplicaWaitsForTheQuorum(t *testing.T) {
	n := newNamespace(t)
	n.start(3)
	n.uninstall()
	n.install("replicas=1")
	n.awaitOutput(`"status":"unavailable"`, "exec", "zk-0", "--", "troupe", "ensemble", "health", "--json")
	n.exec("zk-0", "bash", "-c", "for i in {1..15}; do ! curl -fs localhost:7000/readyz || exit; sleep 1; done")
	n.scale(3)
	n.verify(3)
	n.scale(1)
	n.verify(1)
	n.awaitMembers(1, 1)
}
