package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// writeFile writes a file below the test's directory, and returns its path.
func (n *namespace) writeFile(name, content string) string {
	n.Helper()
	path := filepath.Join(n.home, name)
	n.must("", os.MkdirAll(filepath.Dir(path), 0o700))
	return n.must(path, os.WriteFile(path, []byte(content), 0o600))
}

// restrictUserIDs admits only pods whose ids are in the given range, as OpenShift does.
func (n *namespace) restrictUserIDs(lowest int) {
	n.apply(fmt.Sprintf(`
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: %[1]s}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
  validations:
  - expression: object.spec.securityContext.runAsUser >= %[2]d && object.spec.securityContext.fsGroup >= %[2]d
    message: ids out of range
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: %[1]s}
spec: {policyName: %[1]s, validationActions: [Deny]}
`, n.name, lowest))
	n.Cleanup(func() { n.kubectl("delete", "validatingadmissionpolicy,validatingadmissionpolicybinding", n.name) })
	probe := fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: probe}, spec: {
		securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}},
		containers: [{name: a, image: %q, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}}`, *image)
	n.eventually(func() error {
		_, err := n.try([]byte("---\n"+strings.ReplaceAll(probe, "\t", " ")), "kubectl", "create", "--dry-run=server", "-f", "-")
		if err == nil || !strings.Contains(err.Error(), "ids out of range") {
			return fmt.Errorf("the policy admits user 1000 (%v)", err)
		}
		return nil
	})
}

func TestPlatform_HooksAndTestsRunUnderRestrictedUserIDs(t *testing.T) {
	const id = 1000660000
	n := newNamespace(t)
	n.startWriter()
	n.restrictUserIDs(id)
	n.install("replicas=1", fmt.Sprintf("podSpec.securityContext.runAsUser=%d,podSpec.securityContext.fsGroup=%[1]d,podSecurityContext.enabled=false", id))
	n.verify(1)
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")
	n.upgrade("replicas=3")
	n.verify(3)
	n.helm("rollback", "zk")
	n.verify(1)
	n.awaitMembers(1, 1)

	for _, values := range []string{
		"podSecurityContext: {enabled: false}",
		"podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}",
		"podSpec: {securityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}}",
		"global: {compatibility: {openshift: {adaptSecurityContext: force}}}",
	} {
		manifests := n.must(n.render(values, "--dry-run=server"))
		if found := regexp.MustCompile(`(runAsUser|runAsGroup|fsGroup):`).FindString(manifests); found != "" {
			t.Errorf("%s: the manifests have %s", values, found)
		}
	}
}

func TestPlatform_ChartIsADependency(t *testing.T) {
	n := newNamespace(t)
	parent := filepath.Dir(n.writeFile("parent/Chart.yaml",
		`{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [{name: troupe, version: "*", alias: zookeeper, condition: zookeeper.enabled}]}`))
	n.writeFile("parent/charts/troupe.tgz", n.read("*-chart.tgz"))
	n.writeFile("parent/templates/own.yaml", `
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data: {connect: {{ if .Values.zookeeper.enabled }}{{ include "troupe.connectString" .Subcharts.zookeeper | quote }}{{ else }}none{{ end }}}
`)
	repository, tag, _ := strings.Cut(*image, ":")
	n.writeFile("parent/values.yaml", fmt.Sprintf(`
global: {imageRegistry: docker.io/library}
zookeeper:
  enabled: true
  replicas: 1
  image: {repository: unreachable.invalid/%s, tag: %q}
  resources: {requests: {cpu: 10m, memory: 64Mi}}
  config: {"fairness.limit.10.9.0.0/16": 500, "fairness.limit.*": 9000, "fairness.limit.sasl:daily_reports": 100}
`, repository, tag))
	if manifests := n.helm("template", "zk", parent, "--set", "zookeeper.enabled=false"); strings.Contains(manifests, "StatefulSet") {
		t.Error("the disabled dependency is rendered")
	}
	n.helm("install", "zk", parent)
	n.service, _, _ = strings.Cut(n.get("configmap/zk", "{.data.connect}"), ":")
	n.startWriter()
	n.awaitRollout(1)
	n.checkWrites("zk-zookeeper-0")
	n.contains("zoo.cfg", n.exec("zk-zookeeper-0", "cat", "/conf/zoo.cfg"),
		"fairness.limit.*=9000\nfairness.limit.10.9.0.0/16=500\nfairness.limit.sasl\\:daily_reports=100\n")
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")
	n.helm("upgrade", "zk", parent, "--set", "zookeeper.replicas=3")
	n.awaitRollout(3)
	n.checkWrites("zk-zookeeper-0", "zk-zookeeper-1", "zk-zookeeper-2")
}

func TestPlatform_RunsWithoutRBACAndPersistence(t *testing.T) {
	n := newNamespace(t)
	n.start(3, "rbac.create=false,persistence.enabled=false,networkPolicy.enabled=true,networkPolicy.allowExternal=false")
	if objects := n.kubectl("get", "roles,rolebindings,pvc", "-o", "name"); objects != "" {
		t.Errorf("objects = %q, want none", objects)
	}
	n.upgrade("podAnnotations.revision=second")
	n.verify(3)
	n.awaitMembers(3, 3)

	n.step("without the API, a scale-down leaves a dead member, which the operator removes")
	n.upgrade("replicas=4")
	n.awaitMembers(4, 3)
	n.upgrade("replicas=3")
	n.verify(3)
	dead := regexp.MustCompile(`(?m)^(\d+) .* zk-3\.`).FindStringSubmatch(n.exec("zk-0", "troupe", "ensemble", "members"))
	if dead == nil {
		t.Fatal("zk-3 is no member")
	}
	n.eventually(func() error { _, err := n.tryExec("zk-1", "troupe", "ensemble", "force-leave", dead[1]); return err })
	n.awaitMembers(3, 3)
	n.awaitHealthy()
}

func TestPlatform_HookMayTouchOnlyItsOwnRelease(t *testing.T) {
	n := newNamespace(t)
	check := func(values string, want map[string]bool) {
		n.apply(n.must(n.render(values, "--dry-run=server", "--show-only=templates/hooks.yaml")))
		n.kubectl("delete", "jobs", "--all")
		n.eventually(func() error {
			for request, allowed := range want {
				out, _ := n.try(nil, "kubectl",
					append([]string{"auth", "can-i", "--as=system:serviceaccount:" + n.name + ":zk-hook"}, strings.Fields(request)...)...)
				if strings.HasPrefix(out, "yes") != allowed {
					return fmt.Errorf("%s: may the hook %s? %q, want %t", values, request, out, allowed)
				}
			}
			return nil
		})
	}
	check("{}", map[string]bool{"delete pods/zk-0": true, "patch pvc/data-zk-0": true,
		"delete pods/other-0": false, "patch pvc/data-other-0": false, "create statefulsets": false, "create statefulsets/other": false})
	check("hooks: {changeVolumes: false}", map[string]bool{"patch statefulsets/zk": true,
		"delete pods/zk-0": false, "patch pvc/data-zk-0": false, "delete statefulsets/zk": false})
	if manifests := n.must(n.render("hooks: {enabled: false}", "--dry-run=server")); strings.Contains(manifests, "zk-hook") ||
		strings.Contains(manifests, "/scale") {
		t.Error("hooks.enabled=false leaves a hook, or the servers' permission to scale")
	}
}

// The test installs the manual's values file, with only the changes that a single test node needs.
func TestProduction_ValuesOfTheManualInstallAndRotateSecrets(t *testing.T) {
	require(t, *s3Endpoint, "-s3 names no endpoint")
	n := newNamespace(t)
	page, err := os.ReadFile("../../troupe/manual/kubernetes.md")
	_, values, _ := strings.Cut(n.must(string(page), err), "```yaml\n")
	values, _, _ = strings.Cut(values, "```")
	newIssuer(n).issue(time.Now().AddDate(0, 2, 0))
	for _, generation := range []string{"1", "2"} {
		n.kubectl("create", "secret", "generic", "zk-quorum-"+generation, "--from-literal=quorum="+strings.Repeat(generation, 32))
		n.kubectl("create", "secret", "generic", "zk-users-"+generation, "--from-literal=users=super,app",
			"--from-literal=passwords=super"+generation+",password"+generation)
	}
	base := slices.Concat([]string{"upgrade", "--install", "zk", n.chart(), "--values", n.writeFile("values.yaml", values)},
		sets(imageValues(*image), smallRequests, n.createS3Secret(*s3Endpoint), "image.registry=,affinity=null,persistence.storageClass=,persistence.size=1Gi",
			"metrics.podMonitor=false,metrics.rules=false", writerGrant("app")))
	deploy := func(edits ...string) {
		n.step(fmt.Sprint("deploy ", edits))
		n.helm(slices.Concat(base, sets(edits...))...)
		n.verify(3)
	}
	n.port, n.writerFlags = 2281, []string{"-tls=/tls", "-user=app:password1"}
	n.startWriter()
	deploy()
	n.contains("the log of helm test", n.helm("test", "zk", "--logs"), "written")
	_, err = n.tryExec("zk-0", "troupe", "cli", "--auth", "sasl:app:password1", "create", "/other")
	n.refused(err, "grant")
	n.awaitOutput("backup_published", "logs", "zk-0", "-c", "backup")

	deploy("quorumSecretAccept=zk-quorum-2")
	deploy("quorumSecret=zk-quorum-2,quorumSecretAccept=zk-quorum-1", "logins.secret=zk-users-2,logins.acceptSecret=zk-users-1")
	n.step("the client switches to the new password")
	n.writerFlags[1] = "-user=app:password2"
	n.checkWrites(podNames(3)...)
	n.kubectl("delete", "pod", "writer")
	n.startWriter()
	deploy("quorumSecret=zk-quorum-2", "logins.secret=zk-users-2")
	n.awaitHealthy()
}
