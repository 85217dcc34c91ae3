package e2e

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

func TestPods_ComeBackAfterDeletion(t *testing.T) {
	n := newNamespace(t)
	n.start(3)
	n.step("commands in a pod need no path")
	n.contains("troupe status", n.exec("zk-0", "troupe", "status"), "Mode")
	n.awaitOutput("healthy: 3 of 3 voters healthy, failure tolerance 1", "exec", "zk-0", "--", "troupe", "ensemble", "health")
	n.exec("zk-1", "curl", "-fs", "localhost:7000/readyz?voting")
	if log := n.kubectl("logs", "zk-0"); strings.Contains(log, "autopurge") || strings.Contains(log, "troupe: warning") ||
		strings.Contains(log, `"code":"config_`) {
		t.Errorf("the log warns about the configuration that the image has written:\n%s", log)
	}
	for _, pod := range podNames(3) {
		if strings.Contains(n.exec(pod, "zkServer.sh", "status"), "leader") {
			n.step("delete the leader " + pod)
			n.deletePods(pod)
			break
		}
	}
	n.verify(3)
	n.step("replace a damaged volume")
	n.exec("zk-1", "bash", "-c", `for f in /data/troupe/*/CURRENT /data/troupe/membership; do echo damaged >$f; done`)
	n.deletePods("zk-1")
	n.checkWrites("zk-0", "zk-2")
	n.kubectl("delete", "pvc", "data-zk-1", "--wait=false")
	n.deletePods("zk-1")
	n.verify(3)
	n.awaitMembers(3, 3)
	n.step("delete all pods")
	n.deletePods("zk-0", "zk-1", "zk-2")
	n.verify(3)
	n.step("evict two pods")
	n.eventually(func() error { return n.evict("zk-0") })
	n.refused(n.evict("zk-1"), "disruption budget")
	n.eventually(func() error { return n.evict("zk-1") })
	n.verify(3)
}

// During a rolling update, the StatefulSet controller deletes pod zk-2 even while zk-0 is down. zk-2 must keep running
// until the quorum can do without it.
func TestRollingUpdate_WaitsForAVoterThatIsDown(t *testing.T) {
	n := newNamespace(t)
	n.start(3)
	n.breakPod("zk-0")
	n.upgrade("podAnnotations.revision=second")
	n.awaitOutput("preStop: waiting", "logs", "zk-2")
	n.checkWrites("zk-1", "zk-2")
	n.deletePods("zk-0")
	n.verify(3)
}

// throttleAPI makes the API server answer the servers' pods with 429, until the result is called. Their priority level
// admits one request at a time, and a request with an unfinished body takes that seat.
func (n *namespace) throttleAPI() (lift func()) {
	n.apply(fmt.Sprintf(`
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: %[1]s}
spec: {type: Limited, limited: {nominalConcurrencyShares: 0, borrowingLimitPercent: 0, limitResponse: {type: Reject}}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: %[1]s}
spec:
  priorityLevelConfiguration: {name: %[1]s}
  matchingPrecedence: 100
  rules:
  - subjects: [{kind: ServiceAccount, serviceAccount: {namespace: %[1]s, name: zk}}, {kind: User, user: {name: %[1]s}}]
    resourceRules: [{verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"]}]
`, n.name))
	n.kubectl("create", "role", "seat", "--verb=create", "--resource=configmaps")
	n.kubectl("create", "rolebinding", "seat", "--role=seat", "--user="+n.name)
	n.awaitOutput("Found", "get", "flowschema", n.name, "-o", "jsonpath={.status.conditions[0].reason}")
	release := n.holdSeat()
	lift = func() {
		release()
		n.kubectl("delete", "flowschema,prioritylevelconfiguration", n.name, "--ignore-not-found")
	}
	n.Cleanup(lift)
	n.eventually(func() error {
		_, err := n.try(nil, "kubectl", "--as=system:serviceaccount:"+n.name+":zk", "get", "--raw", "/api/v1/namespaces/"+n.name+"/pods/zk-0")
		if err != nil && strings.Contains(err.Error(), "TooManyRequests") {
			return nil
		}
		// The holder's request may have come before the flow schema took effect, or while a pod's request had the seat.
		release()
		release = n.holdSeat()
		return fmt.Errorf("the API still serves the pods (%v)", err)
	})
	return lift
}

// holdSeat sends requests with an unfinished body, one at a time, until the result is called.
func (n *namespace) holdSeat() (release func()) {
	ctx, cancel := context.WithCancel(n.Context())
	var holder sync.WaitGroup
	holder.Go(func() {
		for ctx.Err() == nil {
			cmd := exec.CommandContext(ctx, "kubectl", "--kubeconfig", os.Getenv("TROUPE_KUBECONFIG"), "--as", n.name,
				"create", "--raw", "/api/v1/namespaces/"+n.name+"/configmaps", "-f", "-")
			body, err := cmd.StdinPipe()
			if err == nil {
				_, err = io.WriteString(body, "{"+strings.Repeat(" ", 1<<15))
			}
			if err != nil {
				n.Error(err)
				return
			}
			_ = cmd.Run() // it fails when the API server times the request out
		}
	})
	return func() {
		cancel()
		holder.Wait()
	}
}

func TestPreStop_KeepsANeededVoterWhileTheAPIAnswers429(t *testing.T) {
	n := newNamespace(t)
	n.start(3)
	n.breakPod("zk-0")
	lift := n.throttleAPI()
	n.kubectl("delete", "pod", "zk-2", "--wait=false")
	n.awaitOutput("429", "logs", "zk-2")
	n.awaitOutput("preStop: waiting: only 1 of 3 voters would remain", "logs", "zk-2")
	n.checkWrites("zk-1", "zk-2")
	lift()
	n.deletePods("zk-0")
	n.verify(3)
}

func TestRollingUpdate_ContinuesWithoutOutageIfAVoterStaysDown(t *testing.T) {
	n := newNamespace(t)
	n.start(3, "terminationGracePeriodSeconds=60")
	n.breakPod("zk-0")
	n.upgrade("podAnnotations.revision=second")
	n.awaitOutput("second", "get", "pod", "zk-2", "-o", "jsonpath={.metadata.annotations.revision}")
	n.checkWrites("zk-1")
	n.deletePods("zk-0")
	n.verify(3)
	n.awaitMembers(3, 3)
}

func TestDrain_KeepsTheQuorum(t *testing.T) {
	n := exclusiveNamespace(t) // the test cordons a node, which affects all other tests
	n.start(3, "podLabels.drain="+n.name)
	node := n.get("pod/zk-0", "{.spec.nodeName}")
	t.Cleanup(func() { n.kubectl("uncordon", node) })
	// On a single-node cluster the drain must fail: the evicted pod cannot be rescheduled, and the PodDisruptionBudget
	// protects the other two pods.
	if _, err := n.try(nil, "kubectl", "drain", node, "--pod-selector=drain="+n.name, "--delete-emptydir-data", "--timeout=30s"); err != nil {
		n.refused(err, "disruption budget")
	}
	running := strings.Fields(n.kubectl("get", "pods", "-l", "drain", "--field-selector=status.phase=Running", "-o", "jsonpath={.items[*].metadata.name}"))
	if len(running) < 2 {
		t.Fatalf("running pods = %q, want at least two", running)
	}
	n.checkWrites(running...)
	n.kubectl("uncordon", node)
	n.verify(3)
}

func TestPods_RunWithoutAPIAccess(t *testing.T) {
	n := newNamespace(t)
	n.start(3, "podSpec.automountServiceAccountToken=false")
	n.contains("the log", n.kubectl("logs", "zk-0"), "cannot read the StatefulSet")
	n.deletePods("zk-1")
	n.verify(3)
	n.awaitMembers(3, 3)
}

// The chart's size of 1 may be stale, so only the API can tell an empty pod that it is alone.
func TestPods_ASingleEmptyPodIsRefusedWhileTheAPIIsUnreachable(t *testing.T) {
	n := newNamespace(t)
	lift := n.limitPods(0)
	n.install("replicas=1")
	n.kubectl("set", "env", "statefulset/zk", "KUBERNETES_SERVICE_HOST=127.0.0.1") // where nothing listens in the pod
	lift()
	const remedy = "serviceAccount.automountServiceAccountToken=false"
	n.awaitOutput(remedy, "logs", "zk-0", "--previous")
	n.upgrade(remedy)
	n.startWriter()
	n.verify(1)
}
