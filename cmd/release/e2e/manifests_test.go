package e2e

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// template renders a chart with 'helm template', as Argo CD does. Helm's 'lookup' function then finds no existing
// objects.
func (n *namespace) template(chart, image string, values ...string) string {
	n.Helper()
	return n.helm(slices.Concat([]string{"template", "zk", chart, "--skip-tests"}, sets(imageValues(image), smallRequests), sets(values...))...)
}

func TestTemplate_ApplyingAgainKeepsTheQuorumSecret(t *testing.T) {
	n := newNamespace(t)
	first := n.template(n.chart(), *image)
	n.apply(first)
	n.startWriter()
	n.verify(3)
	secret := n.get("secret/zk-generated", "{.data.quorum}")

	second := n.template(n.chart(), *image)
	if second != first {
		t.Errorf("two renderings differ:\n%s\n%s", first, second)
	}
	n.apply(second)
	n.deletePods("zk-2")
	n.verify(3)
	if got := n.get("secret/zk-generated", "{.data.quorum}"); got != secret || got == "" {
		t.Error("the quorum secret has changed, or is empty")
	}
}

// The upgrade must keep the quorum secret that the pods of the previous release have generated.
func TestTemplate_UpgradeAndNewBackupVolumeLoseNoWrite(t *testing.T) {
	require(t, *previousDir, "-previous names no release")
	n := newNamespace(t)
	n.apply(n.template(n.releaseFile(*previousDir, "*-chart.tgz"), *previousImage))
	n.startWriter()
	n.verify(3)
	n.step("apply the new chart")
	n.apply(n.template(n.chart(), *image))
	n.verify(3)

	n.step("add a backup volume")
	n.kubectl("delete", "statefulset", "zk", "--cascade=orphan")
	n.apply(n.template(n.chart(), *image, "backup.every=1m"))
	for _, pod := range podNames(3) {
		n.deletePods(pod)
		n.kubectl("wait", "--for=create", "pod/"+pod)
		n.kubectl("wait", "--for=condition=Ready", "pod/"+pod, "--timeout=10m")
	}
	n.verify(3)
	n.awaitBackup()
}

func (n *namespace) read(pattern string) string {
	text, err := os.ReadFile(n.releaseFile(*releaseDir, pattern))
	return n.must(string(text), err)
}

func TestManifests_RunWithoutHelm(t *testing.T) {
	n := newNamespace(t)
	n.kubectl("create", "secret", "generic", "zk-quorum", "--from-literal=quorum=0123456789abcdef0123456789abcdef")
	manifests := regexp.MustCompile(`image: troupe:\S+`).ReplaceAllString(n.read("*-kubernetes.yaml"), "image: "+*image)
	n.apply(strings.Replace(manifests, "cpu: 250m", "cpu: 10m", 1))
	n.startWriter()
	n.verify(3)
	n.awaitMembers(3, 3)
}

func TestBitnami_HelmChartWorksWithTroupeImage(t *testing.T) {
	require(t, *bitnamiChart, "-bitnami names no chart")
	n := newNamespace(t)
	n.writerFlags = []string{"-user=bob:secret"}
	n.helm(append([]string{"install", "zk", *bitnamiChart}, sets(imageValues(*image), smallRequests, "image.registry=,global.security.allowInsecureImages=true",
		"fullnameOverride=zk,replicaCount=3,auth.client.enabled=true,auth.client.clientUser=bob,auth.client.clientPassword=secret",
		"auth.client.serverUsers=bob,auth.client.serverPasswords=secret")...)...)
	n.startWriter()
	n.verify(3)
	n.deletePods("zk-1")
	n.verify(3)
}

// The chart lists all replicas in ZOO_SERVERS, so a new replica count edits two server.N lines and restarts each pod.
func TestBitnami_ScalesFromThreeToFiveAndBack(t *testing.T) {
	require(t, *bitnamiChart, "-bitnami names no chart")
	n := newNamespace(t)
	for i, replicas := range []int{3, 5, 3} {
		n.step(fmt.Sprint(replicas, " replicas"))
		n.helm(append([]string{"upgrade", "--install", "zk", *bitnamiChart}, sets(imageValues(*image), smallRequests,
			"image.registry=,global.security.allowInsecureImages=true,fullnameOverride=zk", fmt.Sprint("replicaCount=", replicas))...)...)
		if i == 0 {
			n.startWriter()
		}
		n.verify(replicas)
		n.awaitOutput(fmt.Sprintf("zk_quorum_size\t%d", replicas), "exec", "zk-0", "--", "bash", "-c", "echo mntr | nc localhost 2181")
	}
}
