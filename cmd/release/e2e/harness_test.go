package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	helmPath      = flag.String("helm", "helm", "the Helm binary")
	releaseDir    = flag.String("release", "", "the directory with the release to test")
	image         = flag.String("image", "", "REPOSITORY:TAG under which the cluster has the release's image")
	staticImage   = flag.String("static-image", "", "the same for the release's -static image")
	writerPath    = flag.String("writer", "", "a static build of bench/cmd/writer")
	previousDir   = flag.String("previous", "", "the directory with the previous release")
	previousImage = flag.String("previous-image", "", "REPOSITORY:TAG of the previous release's image")
	bitnamiChart  = flag.String("bitnami", "", "Bitnami's ZooKeeper chart, with its dependencies")
	s3Endpoint    = flag.String("s3", "", "an S3 endpoint with the bucket backups, for the key test with the secret test-secret")
	keep          = flag.Bool("keep", false, "keep the namespaces")
	strict        = flag.Bool("strict", false, "fail a test that lacks a prerequisite, instead of skipping it")
)

// timeout limits one step. It is long, since the machine may be busy. No test asserts on timing.
const timeout = 10 * time.Minute

// namespace is a test's own Kubernetes namespace, with the Pod Security level "restricted". The Helm release in it is
// called zk.
type namespace struct {
	*testing.T
	name, home  string
	service     string // through which the client writes
	writerFlags []string
	port        int
}

// newNamespace returns a namespace for a test that may run in parallel with others.
func newNamespace(t *testing.T) *namespace {
	t.Parallel()
	return exclusiveNamespace(t)
}

// exclusiveNamespace returns a namespace for a test that affects the whole cluster.
func exclusiveNamespace(t *testing.T) *namespace {
	n := tools(t)
	n.kubectl("create", "namespace", n.name)
	t.Cleanup(func() {
		if t.Failed() {
			n.dump()
		}
		if !*keep {
			n.kubectl("delete", "namespace", n.name, "--wait=false")
		}
	})
	n.kubectl("label", "namespace", n.name, "pod-security.kubernetes.io/enforce=restricted")
	n.eventually(func() error { _, err := n.try(nil, "kubectl", "get", "serviceaccount", "default"); return err })
	return n
}

// tools returns a namespace value that can run kubectl and helm, without creating a Kubernetes namespace.
func tools(t *testing.T) *namespace {
	require(t, os.Getenv("TROUPE_KUBECONFIG"), "TROUPE_KUBECONFIG names no cluster: cmd/release/e2e/run starts one")
	return &namespace{T: t, name: "troupe-e2e-" + strings.ToLower(rand.Text()[:8]), home: t.TempDir(), service: "zk", port: 2181}
}

// require skips the test if a setting is empty, or fails it under -strict.
func require(t *testing.T, setting, missing string) {
	t.Helper()
	if setting == "" && *strict {
		t.Fatal(missing)
	} else if setting == "" {
		t.Skip(missing)
	}
}

func (n *namespace) dump() {
	for _, args := range [][]string{
		{"get", "pods,statefulsets,jobs,pdb,pvc", "-o", "wide"},
		{"get", "events", "--field-selector", "type=Warning"},
		{"logs", "-l", "app.kubernetes.io/name", "--all-containers", "--prefix", "--tail=30", "--ignore-errors"},
	} {
		out, err := n.try(nil, "kubectl", args...)
		n.Logf("kubectl %s: %v\n%s", args[0], err, out)
	}
}

func (n *namespace) step(what string) {
	n.Helper()
	n.Logf("%s %s: %s", time.Now().UTC().Format(time.TimeOnly), n.name, what)
}

// try runs kubectl or helm in the namespace, and returns its standard output. The user's own kubeconfig and Helm settings are not used.
func (n *namespace) try(stdin []byte, tool string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, tool, append([]string{"--kubeconfig", os.Getenv("TROUPE_KUBECONFIG"), "--namespace", n.name}, args...)...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "HELM_") })
	cmd.Env = append(cmd.Env, "HELM_CACHE_HOME="+n.home, "HELM_CONFIG_HOME="+n.home, "HELM_DATA_HOME="+n.home)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%.2000s%s", filepath.Base(tool), strings.Join(args, " "), err, out, &stderr)
	}
	return string(out), err
}

func (n *namespace) must(out string, err error) string {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
	return out
}

func (n *namespace) kubectl(args ...string) string {
	n.Helper()
	return n.must(n.try(nil, "kubectl", args...))
}

func (n *namespace) helm(args ...string) string {
	n.Helper()
	return n.must(n.try(nil, *helmPath, args...))
}

func (n *namespace) apply(manifests string) {
	n.Helper()
	n.must(n.try([]byte(manifests), "kubectl", "apply", "-f", "-"))
}

func (n *namespace) get(object, path string) string {
	n.Helper()
	return n.kubectl("get", object, "-o", "jsonpath="+path)
}

// tryExec runs a command in a pod's first container.
func (n *namespace) tryExec(pod string, command ...string) (string, error) {
	return n.try(nil, "kubectl", append([]string{"exec", "--quiet", pod, "--"}, command...)...)
}

func (n *namespace) exec(pod string, command ...string) string {
	n.Helper()
	return n.must(n.tryExec(pod, command...))
}

// eventually calls f until it returns nil.
func (n *namespace) eventually(f func() error) {
	n.Helper()
	for deadline := time.Now().Add(timeout); ; time.Sleep(2 * time.Second) {
		if err := f(); err == nil {
			return
		} else if time.Now().After(deadline) {
			n.Fatalf("after %v: %v", timeout, err)
		}
	}
}

// awaitOutput runs kubectl until its output contains a text.
func (n *namespace) awaitOutput(want string, args ...string) {
	n.Helper()
	n.eventually(func() error {
		out, err := n.try(nil, "kubectl", args...)
		if !strings.Contains(out, want) {
			return fmt.Errorf("kubectl %q printed %.2000q, want %q (%v)", args, out, want, err)
		}
		return nil
	})
}

func (n *namespace) contains(what, got, want string) {
	n.Helper()
	if !strings.Contains(got, want) {
		n.Fatalf("%s = %q, want %q in it", what, got, want)
	}
}

// refused fails the test unless err is an error whose text contains want.
func (n *namespace) refused(err error, want string) {
	n.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		n.Fatalf("error = %v, want one with %q", err, want)
	}
}

func (n *namespace) releaseFile(dir, pattern string) string {
	n.Helper()
	found, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(found) != 1 {
		n.Fatalf("%s in %q: found %q, want one file (%v)", pattern, dir, found, err)
	}
	return found[0]
}

func (n *namespace) chart() string { return n.releaseFile(*releaseDir, "*-chart.tgz") }

func imageValues(image string) string {
	i := strings.LastIndexByte(image, ':')
	return "image.repository=" + image[:i] + ",image.tag=" + image[i+1:]
}

// smallRequests are Helm values with low resource requests, so that several ensembles fit on one node.
const smallRequests = "resources.requests.cpu=10m,resources.requests.memory=64Mi"

// sets converts chart values to Helm's command-line flags.
func sets(values ...string) (flags []string) {
	for _, v := range values {
		flags = append(flags, "--set", v)
	}
	return flags
}

func (n *namespace) install(values ...string) {
	n.Helper()
	n.step(fmt.Sprint("helm install ", values))
	n.helm(slices.Concat([]string{"install", "zk", n.chart()}, sets(imageValues(*image), smallRequests), sets(values...))...)
}

func (n *namespace) upgrade(values ...string) {
	n.Helper()
	n.step(fmt.Sprint("helm upgrade ", values))
	n.helm(append([]string{"upgrade", "zk", n.chart(), "--reuse-values"}, sets(values...)...)...)
}

func (n *namespace) scale(replicas int) {
	n.Helper()
	n.step(fmt.Sprint("scale to ", replicas))
	n.kubectl("scale", "statefulset/zk", fmt.Sprint("--replicas=", replicas))
}

// start installs a Helm release with the given number of replicas, and starts a client that writes continuously.
func (n *namespace) start(replicas int, values ...string) {
	n.Helper()
	n.install(append(values, fmt.Sprint("replicas=", replicas))...)
	n.startWriter()
	n.verify(replicas)
}

// awaitRollout waits until exactly the given number of pods exist, all ready and of the newest revision. It does not
// use 'kubectl rollout status', which can report success before the controller has seen a change.
func (n *namespace) awaitRollout(replicas int) {
	n.Helper()
	n.eventually(func() error {
		out, err := n.try(nil, "kubectl", "get", "statefulsets,pods", "-l", "app.kubernetes.io/name in (troupe, zookeeper)", "-o", "json")
		var list struct {
			Items []struct {
				Kind     string
				Metadata struct {
					Name, DeletionTimestamp string
					Generation              int
				}
				Spec   struct{ Replicas int }
				Status struct {
					ObservedGeneration, UpdatedReplicas int
					Conditions                          []struct{ Type, Status string }
				}
			}
		}
		if err != nil {
			return err
		} else if err := json.Unmarshal([]byte(out), &list); err != nil {
			return err
		}
		for _, o := range list.Items {
			switch {
			case o.Kind == "Pod" &&
				(o.Metadata.DeletionTimestamp != "" || !slices.Contains(o.Status.Conditions, struct{ Type, Status string }{"Ready", "True"})):
				return fmt.Errorf("pod %s is not ready", o.Metadata.Name)
			case o.Kind != "Pod" &&
				(o.Spec.Replicas != replicas || o.Status.UpdatedReplicas != replicas || o.Status.ObservedGeneration != o.Metadata.Generation):
				return fmt.Errorf("StatefulSet = %+v, want %d updated replicas", o, replicas)
			}
		}
		if len(list.Items) != 1+replicas {
			return fmt.Errorf("%d pods, want %d", len(list.Items)-1, replicas)
		}
		return nil
	})
}

// startWriter starts a client that writes through the Service all the time.
func (n *namespace) startWriter() {
	n.Helper()
	command, err := json.Marshal(slices.Concat([]string{"bash", "-c", `until [[ -f /tmp/start ]]; do sleep 0.5; done; exec /tmp/writer "$@"`, "writer"},
		n.writerFlags, []string{"write", fmt.Sprint(n.service, ":", n.port)}))
	if err != nil {
		n.Fatal(err)
	}
	n.apply(fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: writer, labels: {app.kubernetes.io/name: writer, zk-client: "true"}}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
  containers:
  - name: writer
    image: %s
    command: %s
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {cpu: "1", memory: 256Mi}}
    volumeMounts: [{name: tls, mountPath: /tls}]
  volumes: [{name: tls, secret: {secretName: zk-tls, optional: true}}]
`, *image, command))
	n.kubectl("wait", "--for=condition=Ready", "pod/writer", "--timeout="+timeout.String())
	program, err := os.ReadFile(*writerPath)
	if err != nil {
		n.Fatal(err)
	}
	// kubectl cp first probes whether the target is a directory, and hangs if a busy node loses that probe's exit status.
	n.must(n.try(program, "kubectl", "exec", "-i", "writer", "--", "bash", "-c", "cat >/tmp/writer && chmod +x /tmp/writer && touch /tmp/start"))
}

// checkWrites fails the test unless the writing client can write now, and each named pod has every acknowledged write.
func (n *namespace) checkWrites(pods ...string) {
	n.Helper()
	command := slices.Concat([]string{"/tmp/writer"}, n.writerFlags, []string{"check"})
	for _, ip := range strings.Fields(n.kubectl(slices.Concat([]string{"get", "pods", "--no-headers", "-o", "custom-columns=IP:.status.podIP"}, pods)...)) {
		command = append(command, fmt.Sprintf("%s:%d", ip, n.port))
	}
	report := n.exec("writer", command...)
	n.contains("the writer's report", report, fmt.Sprintf(" acknowledged writes on %d servers;", len(pods)))
	n.step(strings.TrimSpace(report))
}

func podNames(replicas int) (names []string) {
	for i := range replicas {
		names = append(names, fmt.Sprint("zk-", i))
	}
	return names
}

// verify waits for the rollout, and checks that every server has all acknowledged writes.
func (n *namespace) verify(replicas int) {
	n.Helper()
	n.awaitRollout(replicas)
	n.checkWrites(podNames(replicas)...)
}

var memberLine = regexp.MustCompile(`(?m)^server\.\d+=([^:]+):\d+:\d+:(participant|observer)`)

// members returns the sorted hosts of the ensemble's configuration, and how many of them vote.
func (n *namespace) members() (hosts []string, voters int, err error) {
	config, err := n.tryExec("zk-0", "zkCli.sh", "get", "/zookeeper/config")
	for _, m := range memberLine.FindAllStringSubmatch(config, -1) {
		hosts = append(hosts, m[1])
		if m[2] == "participant" {
			voters++
		}
	}
	slices.Sort(hosts)
	return hosts, voters, err
}

// awaitMembers waits until each pod is a member exactly once, under its DNS name.
func (n *namespace) awaitMembers(replicas, wantVoters int) {
	n.Helper()
	want := podNames(replicas)
	for i := range want {
		want[i] += ".zk-headless." + n.name + ".svc.cluster.local"
	}
	n.eventually(func() error {
		hosts, voters, err := n.members()
		if err == nil && (!slices.Equal(hosts, want) || voters != wantVoters) {
			err = fmt.Errorf("members = %q with %d voters, want %q with %d", hosts, voters, want, wantVoters)
		}
		return err
	})
}

func (n *namespace) awaitHealthy() {
	n.Helper()
	n.awaitOutput(`"status":"healthy"`, "exec", "zk-0", "--", "troupe", "ensemble", "health", "--json")
}

// awaitPodsGone waits until no server's pod exists.
func (n *namespace) awaitPodsGone() {
	n.Helper()
	n.awaitOutput("[]", "get", "pods", "-l", "app.kubernetes.io/name=troupe", "-o", "jsonpath={.items}")
}

// uninstall removes the Helm release, and keeps its PersistentVolumeClaims.
func (n *namespace) uninstall() {
	n.Helper()
	n.step("helm uninstall")
	n.helm("uninstall", "zk")
	n.awaitPodsGone()
}

// evict requests a pod's eviction, as a drain does.
func (n *namespace) evict(pod string) error {
	_, err := n.try(fmt.Appendf(nil, `{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod),
		"kubectl", "create", "--raw", "/api/v1/namespaces/"+n.name+"/pods/"+pod+"/eviction", "-f", "-")
	return err
}

// deletePods waits until the pods are gone or replaced. kubectl 1.34 can miss that a StatefulSet has replaced a pod, and
// its own wait then never ends.
func (n *namespace) deletePods(pods ...string) {
	n.Helper()
	var uids []string
	for _, pod := range pods {
		uids = append(uids, n.get("pod/"+pod, "{.metadata.uid}"))
	}
	n.kubectl(append([]string{"delete", "pod", "--wait=false"}, pods...)...)
	n.eventually(func() error {
		existing := n.get("pods", "{.items[*].metadata.uid}")
		for i, uid := range uids {
			if strings.Contains(existing, uid) {
				return fmt.Errorf("pod %s still exists", pods[i])
			}
		}
		return nil
	})
}

// stopAll scales to zero and waits until all pods are gone.
func (n *namespace) stopAll() {
	n.Helper()
	n.scale(0)
	n.awaitRollout(0)
}

// breakPod keeps a pod's server down until the pod is deleted.
func (n *namespace) breakPod(pod string) {
	n.Helper()
	n.step("break " + pod)
	n.kubectl("set", "image", "pod/"+pod, "zookeeper=local.invalid/missing:1")
	n.awaitOutput("Image", "get", "pod", pod, "-o", "jsonpath={.status.containerStatuses[0].state.waiting.reason}")
}
