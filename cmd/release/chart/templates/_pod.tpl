{{- define "troupe.pod" -}}
serviceAccountName: {{ include "troupe.account" . }}
terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
enableServiceLinks: false
{{- if not (include "troupe.enabled" (list . "serviceAccount" "automountServiceAccountToken")) }}
automountServiceAccountToken: false
{{- end }}
securityContext: {{- include "troupe.podSecurityContext" . | nindent 2 }}
{{- include "troupe.scheduling" . }}
{{- with .Values.affinity }}
affinity: {{- toYaml . | nindent 2 }}
{{- end }}
topologySpreadConstraints:
{{- with .Values.topologySpreadConstraints }}{{ toYaml . | nindent 0 }}{{ else }}
{{- range $key := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
- maxSkew: 1
  topologyKey: {{ $key }}
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels: {{- include "troupe.selector" $ | nindent 6 }}
{{- end }}
{{- end }}
{{- $shared := pick (.Values.containerSpec | default dict) "env" "envFrom" "volumeMounts" }}
{{- if and .Values.backup.every (or .Values.backup.to .Values.backup.secret) }}
initContainers:
- {{- include "troupe.merged" (list (include "troupe.restore" .) $shared) | nindent 2 }}
{{- end }}
containers:
- {{- include "troupe.merged" (list (include "troupe.container" .) (omit (.Values.containerSpec | default dict) "securityContext")) | nindent 2 }}
{{- if .Values.backup.every }}
- {{- include "troupe.merged" (list (include "troupe.backup" .) $shared) | nindent 2 }}
{{- end }}
volumes:
{{- if not (include "troupe.enabled" (list . "persistence" "enabled")) }}
{{- range include "troupe.disks" . | fromYamlArray }}
- {name: {{ .metadata.name }}, emptyDir: {}}
{{- end }}
{{- end }}
- {name: conf, emptyDir: {}}
- {name: logs, emptyDir: {}}
- {name: tmp, emptyDir: {}}
- name: secrets
  secret: {secretName: {{ .Values.quorumSecret | default (include "troupe.generatedSecret" .) | default (include "troupe.name" .) }}, defaultMode: 0440}
{{- with .Values.quorumSecretAccept }}
- name: secrets-accept
  secret: {secretName: {{ . }}, defaultMode: 0440, items: [{key: quorum, path: quorum}]}
{{- end }}
{{- with .Values.logins.acceptSecret }}
- name: logins-accept
  secret: {secretName: {{ . }}, defaultMode: 0440, items: [{key: users, path: users}, {key: passwords, path: passwords}]}
{{- end }}
{{- if include "troupe.logins" . }}
- {{- include "troupe.loginsVolume" . | nindent 2 }}
{{- end }}
{{- if include "troupe.grants" . }}
- name: grants
  configMap: {name: {{ include "troupe.name" . }}-grants}
{{- end }}
{{- with .Values.tls.secret }}
- name: tls
  secret: {secretName: {{ . }}, defaultMode: 0440}
{{- end }}
{{- end }}

{{- define "troupe.scheduling" -}}
{{- $secrets := list }}
{{- range concat (dig "global" "imagePullSecrets" list .Values.AsMap | default list) (.Values.image.pullSecrets | default list) }}
{{- $secrets = append $secrets (ternary (dict "name" .) . (kindIs "string" .)) | uniq }}
{{- end }}
{{- with $secrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end }}

{{/* The pod of a hook or of 'helm test', without its containers and volumes. */}}
{{- define "troupe.jobPod" -}}
restartPolicy: Never
enableServiceLinks: false
securityContext: {{- include "troupe.podSecurityContext" . | nindent 2 }}
{{- include "troupe.scheduling" . }}
{{- end }}

{{/* A list of objects, each merged into its predecessors. A null removes a field, and 'enabled' is no field. */}}
{{- define "troupe.overlay" -}}
{{- $result := dict }}
{{- range . }}{{ range $key, $value := . }}
  {{- if or (kindIs "invalid" $value) (eq $key "enabled") }}{{ $_ := unset $result $key }}
  {{- else if and (kindIs "map" $value) (hasKey $result $key) }}{{ $_ := set $result $key (mergeOverwrite (get $result $key) (deepCopy $value)) }}
  {{- else }}{{ $_ := set $result $key (deepCopy $value) }}{{ end }}
{{- end }}{{ end }}
{{- toYaml $result }}
{{- end }}

{{/* For every pod of the release. Without ids, the platform assigns them, as OpenShift does. */}}
{{- define "troupe.podSecurityContext" -}}
{{- $own := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- $adapt := dig "global" "compatibility" "openshift" "adaptSecurityContext" "" .Values.AsMap | toString }}
{{- $openshift := or (eq $adapt "force") (and (eq $adapt "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- if and (not $openshift) (include "troupe.enabled" (list . "podSecurityContext" "enabled")) }}
{{- $own = merge $own (dict "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000) }}
{{- end }}
{{- include "troupe.overlay" (list $own .Values.podSecurityContext (.Values.podSpec | default dict).securityContext) }}
{{- end }}

{{- define "troupe.jobResources" -}}
{{- .Values.jobResources | default (dict "requests" (dict "cpu" "10m" "memory" "32Mi") "limits" (dict "cpu" "500m" "memory" "128Mi")) | toJson -}}
{{- end }}

{{- define "troupe.loginsVolume" -}}
name: logins
secret: {secretName: {{ include "troupe.loginsSecret" . }}, defaultMode: 0440, items: [{key: users, path: users}, {key: passwords, path: passwords}]}
{{- end }}

{{/*
The entry point runs the task in a command of the form "bash -c '' troupe-chart-NAME" itself, so the -static image needs no shell.
*/}}
{{- define "troupe.binary" -}}
image: {{ include "troupe.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- $own := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{- include "troupe.overlay" (list $own .Values.containerSecurityContext (.Values.containerSpec | default dict).securityContext) | nindent 2 }}
{{- end }}

{{- define "troupe.program" -}}
{{ include "troupe.binary" . }}
{{- $domain := printf "%s-headless.$(POD_NAMESPACE).svc.%s" (include "troupe.name" .) .Values.clusterDomain }}
env:
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- name: TROUPE_ENSEMBLE_SERVERS
  value: _quorum._tcp.{{ $domain }}.
# A pod's IP address changes at every restart, so a member is always registered by its name.
- name: TROUPE_ENSEMBLE_ADDRESS
  value: $(POD_NAME).{{ $domain }}
- {name: TROUPE_STATEFULSET, value: {{ include "troupe.name" . | quote }}}
- {name: TROUPE_CONFIG, value: /conf/zoo.cfg}
- {name: TROUPE_GRACE_PERIOD, value: {{ int .Values.terminationGracePeriodSeconds }}s}
{{- if not .Values.quorumSecret }}{{ with include "troupe.generatedSecret" . }}
- {name: TROUPE_GENERATED_SECRET, value: {{ . }}}
{{- end }}{{ end }}
{{- if include "troupe.logins" . }}
- {name: ZOO_ENABLE_AUTH, value: "yes"}
- {name: ZOO_SERVER_USERS_FILE, value: /logins/users}
- {name: ZOO_SERVER_PASSWORDS_FILE, value: /logins/passwords}
{{- with include "troupe.clientUser" . }}
- {name: ZOO_CLIENT_USER, value: {{ . | quote }}}
{{- end }}
{{- end }}
envFrom:
- configMapRef: {name: {{ include "troupe.name" . }}}
{{- end }}

{{/* Continues envFrom. The Secret is optional, since a container that cannot start would make the server's pod unready. */}}
{{- define "troupe.s3Keys" -}}
{{- with .Values.backup.secret }}
- secretRef: {name: {{ . }}, optional: true}
{{- end }}
{{- end }}

{{- define "troupe.mounts" -}}
- {name: data, mountPath: /data}
{{- if .Values.persistence.log.size }}
- {name: datalog, mountPath: /datalog}
{{- end }}
- {name: conf, mountPath: /conf}
- {name: logs, mountPath: /logs}
- {name: tmp, mountPath: /tmp}
- {name: secrets, mountPath: /secrets}
{{- if .Values.quorumSecretAccept }}
- {name: secrets-accept, mountPath: /secrets-accept}
{{- end }}
{{- if .Values.logins.acceptSecret }}
- {name: logins-accept, mountPath: /logins-accept}
{{- end }}
{{- if include "troupe.logins" . }}
- {name: logins, mountPath: /logins}
{{- end }}
{{- if include "troupe.grants" . }}
- {name: grants, mountPath: /grants}
{{- end }}
{{- if .Values.tls.secret }}
- {name: tls, mountPath: /tls}
{{- end }}
{{- if include "troupe.backupVolume" . }}
- {name: backups, mountPath: /backups}
{{- end }}
{{- end }}

{{/*
Backups are taken beside the server, so they need neither credentials nor an open admin port. The container has no probes, and
outlives its process: a failing backup must not take the server out of service. It gets the server's limits, since validating a restore
loads the tree.
*/}}
{{- define "troupe.backup" -}}
name: backup
{{ include "troupe.program" . }}
{{- include "troupe.s3Keys" . }}
command: [/docker-entrypoint.sh, bash, -c, '', troupe-chart-backup]
args:
- {{ printf "--to=%s" (.Values.backup.to | default "/backups/zk") | quote }}
- --every={{ .Values.backup.every }}
- --keep={{ .Values.backup.keep }}
- --metrics-address=:9142
{{- range .Values.backup.extraArgs }}
- {{ . | quote }}
{{- end }}
ports:
- {name: backup-metrics, containerPort: 9142}
{{- $limits := dig "limits" dict (.Values.resources | default dict) | default dict }}
resources: {{ .Values.backup.resources | default (dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" $limits) | toJson }}
volumeMounts:
{{ include "troupe.mounts" . | replace "mountPath: /conf}" "mountPath: /conf, readOnly: true}" }}
{{- end }}

{{/* Carries out a restore from S3, so that the server's container needs no S3 keys. */}}
{{- define "troupe.restore" -}}
name: restore
{{ include "troupe.program" . }}
{{- include "troupe.s3Keys" . }}
command: [/docker-entrypoint.sh, bash, -c, '', troupe-chart-restore]
resources: {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
{{ include "troupe.mounts" . }}
{{- end }}

{{- define "troupe.container" -}}
name: zookeeper
{{ include "troupe.program" . }}
{{- /* Without a backup container, the only use of the keys is a restore in this one. */}}
{{- if not .Values.backup.every }}{{ include "troupe.s3Keys" . }}{{ end }}
ports:
- {name: client, containerPort: 2181}
{{- if .Values.tls.secret }}
- {name: client-tls, containerPort: 2281}
{{- end }}
- {name: quorum, containerPort: 2888}
- {name: metrics, containerPort: 7000}
# The startup probe waits while a large tree loads. Only readiness depends on other servers.
startupProbe:
  httpGet: {path: /livez, port: metrics}
  periodSeconds: 2
  failureThreshold: 900
livenessProbe:
  httpGet: {path: /livez, port: metrics}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: "/readyz?voting", port: metrics}
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 2
lifecycle:
  preStop:
    exec: {command: [pre-stop.sh]}
resources: {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
{{ include "troupe.mounts" . }}
{{- end }}
