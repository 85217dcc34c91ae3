package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// composeService has the parts of a Compose service that a pod can reproduce.
type composeService struct {
	Environment map[string]string
	Healthcheck struct{ Test []string }
	Volumes     []struct{ Target string }
}

// composeConfig runs 'docker compose config' on the release's Compose file, and returns its services. That needs no
// Docker engine.
func (n *namespace) composeConfig(env []string, flags ...string) (map[string]composeService, error) {
	cmd := exec.Command(*composePath, append(flags, "--file", n.releaseFile(*releaseDir, "*-compose.yaml"), "config", "--format", "json")...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = append(env, "HOME="+n.home), &stderr
	out, err := cmd.Output()
	if err != nil || stderr.Len() > 0 {
		return nil, fmt.Errorf("docker-compose config: %s (%v)", &stderr, err)
	}
	var project struct{ Services map[string]composeService }
	err = json.Unmarshal(out, &project)
	return project.Services, err
}

// composeUp emulates 'docker compose up': it runs each service as a pod that the others can resolve by name, and waits
// for the health checks. The pods request CPU like those of the chart, or the other tests' pods would starve them.
func (n *namespace) composeUp(wantServices int, flags ...string) {
	n.Helper()
	services, err := n.composeConfig([]string{"TROUPE_QUORUM_SECRET=0123456789abcdef0123"}, flags...)
	if err != nil || len(services) != wantServices {
		n.Fatalf("%d services, want %d (%v)", len(services), wantServices, err)
	}
	var manifests strings.Builder
	for name, s := range services {
		if _, err := n.try(nil, "kubectl", "get", "pod", name); err == nil {
			continue
		}
		var env []map[string]string
		for key, value := range s.Environment {
			env = append(env, map[string]string{"name": key, "value": value})
		}
		variables, _ := json.Marshal(env) // cannot fail: env holds only strings
		probe, _ := json.Marshal(s.Healthcheck.Test[1:])
		fmt.Fprintf(&manifests, `---
{apiVersion: v1, kind: Service, metadata: {name: %[1]s}, spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {service: %[1]s}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %[1]s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, labels: {service: %[1]s, app.kubernetes.io/name: compose}}
spec:
  securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: data, persistentVolumeClaim: {claimName: %[1]s}}]
  containers:
  - {name: server, image: %[2]q, env: %[3]s, readinessProbe: {exec: {command: %[4]s}, periodSeconds: 5, timeoutSeconds: 10},
     resources: {requests: {cpu: 10m}},
     volumeMounts: [{name: data, mountPath: %[5]s}], securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}
`, name, *image, variables, probe, s.Volumes[0].Target)
	}
	n.apply(manifests.String())
	n.kubectl("wait", "--for=condition=Ready", "pods", "--all", "--timeout="+timeout.String())
}

// The test follows the instructions in the Compose file's header comment. The services run as pods, without Docker.
func TestCompose_ServicesGrowShrinkAndRestart(t *testing.T) {
	require(t, *composePath, "-compose names no binary")
	n := newNamespace(t)
	_, err := n.composeConfig(nil)
	n.refused(err, "TROUPE_QUORUM_SECRET")
	awaitVoters := func(voters int) {
		n.awaitOutput(fmt.Sprintf("healthy: %[1]d of %[1]d voters", voters), "exec", "zoo1", "--", "troupe", "ensemble", "health", "/conf/zoo.cfg")
	}

	n.composeUp(3)
	n.exec("zoo1", "zkCli.sh", "create", "/kept", "value")
	n.step("grow to five")
	n.composeUp(5, "--profile", "five")
	awaitVoters(5)
	n.contains("/kept on zoo5", n.exec("zoo5", "zkCli.sh", "get", "/kept"), "value")

	n.step("shrink to three")
	n.exec("zoo5", "troupe", "ensemble", "leave", "/conf/zoo.cfg")
	n.exec("zoo4", "troupe", "ensemble", "leave", "/conf/zoo.cfg")
	n.kubectl("delete", "pod", "zoo4", "zoo5")
	awaitVoters(3)

	n.step("recreate the containers on their volumes")
	n.kubectl("delete", "pods", "--all")
	n.composeUp(3)
	n.contains("/kept on zoo3", n.exec("zoo3", "zkCli.sh", "get", "/kept"), "value")
}
