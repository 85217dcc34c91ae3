package e2e

import (
	"strings"
	"testing"
)

// render returns the manifests that Helm renders from the chart with the given values.
func (n *namespace) render(values string, flags ...string) (string, error) {
	return n.try([]byte(values), *helmPath, append([]string{"template", "zk", n.chart(), "--values", "-"}, flags...)...)
}

func TestChart_PodTemplateDoesNotDependOnReplicas(t *testing.T) {
	n := tools(t)
	templates := map[string]bool{}
	for _, values := range []string{"replicas: 0", "replicas: 1", "replicas: 5"} {
		_, template, found := strings.Cut(n.must(n.render(values, "--skip-tests")), "\n  template:\n")
		templates[template] = true
		if !found {
			t.Fatalf("%s: the rendered manifests have no pod template", values)
		}
	}
	if len(templates) != 1 {
		t.Errorf("%d different pod templates, want 1", len(templates))
	}
}

func TestChart_HelmValuesAppearInManifests(t *testing.T) {
	n, digest := tools(t), strings.Repeat("a", 64)
	for values, want := range map[string][]string{
		"replicas: 0": {`TROUPE_ENSEMBLE_SIZE: "3"`},
		"config: {snapCount: 4000000, commitLogCount: 1.5}":                                                       {`ZOO_CFG_snapCount: "4000000"`, `"1.5"`},
		`config: {"fairness.limit.*": 1, "fairness.limit.sasl:a b": 2}`:                                           {`"fairness.limit.*=1\nfairness.limit.sasl\\:a\\ b=2"`},
		"{image: {repository: a.example/b, digest: 'sha256:" + digest + "'}, global: {imageRegistry: c.example}}": {"c.example/b@sha256:" + digest},
		"admin: {superUsersOnly: false}":                                                                          {`ZOO_CFG_admin_superUsersOnly: "false"`},
		"tls: {secret: s, clientAuth: need}":                                                                      {"ZOO_CFG_clientPortAddress: 127.0.0.1"},
		"{grants: {enabled: true, rules: [{path: /a b, access: r, identity: 'x509:CN=\"A\"'}]}, logins: {secret: s}, config: {superUser: root}}": {
			`"/a b" r "x509:CN=\"A\""` + "\n    end\n", "ZOO_CFG_authProvider_grants: /grants/grants", "mountPath: /grants", "value: root"},
		"logins: {users: {a: b, c: d}, client: c}": {"name: ZOO_CLIENT_USER", `RequireClientSASLAuth: "true"`},
		"{metrics: {rules: true, dashboard: true, podMonitor: true}, backup: {every: 20s}}": {
			`has_quorum{namespace="` + n.name + `",job="zk"}`, `job="zk-backup"`, "replacement: zk-backup", `\"uid\": \"troupe\"`},
		"{containerSpec: {env: [{name: TZ, value: UTC}], volumeMounts: [{name: more, mountPath: /more}]}, podSpec: {containers: " +
			"[{name: beside, image: other}]}}": {
			"name: TZ", "TROUPE_ENSEMBLE_SERVERS", "mountPath: /more", "mountPath: /data", "name: beside", "name: zookeeper"},
	} {
		manifests := n.must(n.render(values))
		for _, text := range want {
			if !strings.Contains(manifests, text) {
				t.Errorf("%s: the manifests lack %q", values, text)
			}
		}
	}
}

func TestChart_InvalidValueIsRefusedAndNamed(t *testing.T) {
	n := tools(t)
	for values, name := range map[string]string{
		"replicaCount: 3":             "replicaCount",
		"replicas: many":              "replicas",
		"config: {server.1: a}":       "server.1",
		"config: {tickTime: [1]}":     "tickTime",
		"backup: {schedule: nightly}": "schedule",
		"backup: {to: /tmp}":          "to",
		"logins: {users: {'a,b': c}}": "a,b",
		"logins: {users: {a: 'b,c'}}": "users",
		"upgrade: {}":                 "upgrade",
		"grants: {enabled: true, rules: [{path: /a, access: w, identity: 'sasl:a'}]}": "access",
		"grants: {enabled: true, rules: [{path: /a, access: r, identity: a}]}":        "identity",
		"grants: {rules: [{path: /a, access: r, identity: 'sasl:a'}]}":                "grants.enabled",
		"{grants: {enabled: true}, admin: {superUsersOnly: false}}":                   "needs admin.superUsersOnly",
		"tls: {clientAuth: need}": "without tls.secret",
		"tls: {plain: false}":     "secret",
	} {
		if _, err := n.render(values); err == nil || !strings.Contains(err.Error()[strings.Index(err.Error(), "\n"):], name) {
			t.Errorf("%s: error = %v, want one that names %s", values, err, name)
		}
	}
}

// The test uses server-side apply, which refuses unknown fields and duplicate environment variables.
func TestChart_APIServerAcceptsEveryOption(t *testing.T) {
	n := newNamespace(t)
	manifests := n.must(n.render(`
replicas: 5
persistence: {log: {size: 2Gi, storageClass: fast}, storageClass: slow}
tls: {secret: zk-tls, clientAuth: want, plain: false}
logins: {users: {bob: pw, alice: 12345}}
grants: {enabled: true, rules: [{path: /alice, access: rw, identity: "sasl:alice"}]}
backup: {every: 24h, size: 3Gi, secret: s3, extraArgs: [--whole]}
metrics: {dashboard: true, labels: {release: prometheus}}
serviceAccount: {create: false}
config: {"fairness.limit.10.9.0.0/16": 500}
networkPolicy: {enabled: true, allowExternal: false, allowExternalEgress: false, ingressNSMatchLabels: {a: b}, extraEgress: [{ports: [{port: 9000}]}]}
commonLabels: {team: a}
commonAnnotations: {owner: b}
quorumSecretAccept: next
podAnnotations: {a: b}
podLabels: {c: d}
podSpec: {hostNetwork: false}
containerSpec: {workingDir: /tmp, env: [{name: POD_NAME, value: own}, {name: TZ, value: UTC}]}
nodeSelector: {disk: ssd}
tolerations: [{operator: Exists}]
affinity: {nodeAffinity: {}}
image: {pullSecrets: [{name: registry}]}
extraObjects: ["apiVersion: v1\nkind: ConfigMap\nmetadata: {name: '{{ .Release.Name }}-more'}"]`))
	n.must(n.try([]byte(manifests), "kubectl", "apply", "--server-side", "--dry-run=server", "--validate=strict", "-f", "-"))
}
