{{- /*
Hooks for what Helm cannot do to a StatefulSet: change replicas that 'kubectl scale' owns, keep them in a rollback, and change the
volume claim templates. An upgrade runs a hook only if it needs one. Under 'helm template' there are none, since 'kubectl apply'
would create them as ordinary objects.
*/}}
{{- if include "troupe.hooks" . }}
{{- $name := include "troupe.name" . }}
{{- $claims := include "troupe.claims" . | fromYamlArray }}
{{- $replicas := include "troupe.replicas" . | int }}
{{- $changeVolumes := include "troupe.enabled" (list . "hooks" "changeVolumes") }}
{{- $events := list "pre-rollback" "post-rollback" }}

{{- $want := list }}{{ range $claims }}{{ $want = append $want (list .metadata.name .spec.resources.requests.storage .spec.storageClassName) }}{{ end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $have := list }}{{ range .spec.volumeClaimTemplates }}{{ $have = append $have (list .metadata.name .spec.resources.requests.storage .spec.storageClassName) }}{{ end }}
  {{- if or (ne (toJson $have) (toJson $want)) (ne (int .spec.replicas) $replicas) }}{{ $events = append $events "pre-upgrade" }}{{ end }}
{{- end }}
{{- /* Pods without the backup volume remain after an interrupted upgrade, or after the StatefulSet was deleted with --cascade=orphan. */}}
{{- if and $changeVolumes $claims (include "troupe.backupVolume" .) }}
  {{- range $i := until $replicas }}{{ with lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $i) }}
    {{- $volumes := list }}{{ range .spec.volumes }}{{ $volumes = append $volumes .name }}{{ end }}
    {{- if not (has "backups" $volumes) }}{{ $events = append $events (ternary "post-upgrade" "pre-upgrade" (empty .metadata.ownerReferences)) | uniq }}{{ end }}
  {{- end }}{{ end }}
{{- end }}

{{- $account := dig "hooks" "serviceAccountName" "" .Values.AsMap | default (print $name "-hook") }}
{{- $access := dict "helm.sh/hook" (join "," $events) "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" }}
{{- $metadata := include "troupe.metadata" (list . (print $name "-hook") $access) }}
{{- if not (dig "hooks" "serviceAccountName" "" .Values.AsMap) }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- $metadata | nindent 2 }}
{{- end }}
{{- if include "troupe.enabled" (list . "rbac" "create") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- $metadata | nindent 2 }}
rules:
{{- $pods := include "troupe.podNames" . }}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get, patch]}
- {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [{{ $name }}], verbs: [patch]}
- {apiGroups: [""], resources: [pods], resourceNames: {{ $pods }}, verbs: [get]}
{{- if and $changeVolumes $claims }}
{{- $claimNames := list }}
{{- range $claim := $claims }}{{ range fromJsonArray $pods }}{{ $claimNames = append $claimNames (print $claim.metadata.name "-" .) }}{{ end }}{{ end }}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [delete, create]}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}-dry-run], verbs: [patch, create]}
- {apiGroups: [""], resources: [pods], resourceNames: {{ $pods }}, verbs: [delete]}
- {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ toJson $claimNames }}, verbs: [get, patch]}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-hook}
subjects: [{kind: ServiceAccount, name: {{ $account }}}]
{{- end }}
{{- range $events }}
{{- $annotations := dict "helm.sh/hook" . "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "troupe.metadata" (list $ (print ($name | trunc 48 | trimSuffix "-") "-" .) $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 86400 # a failed hook keeps its log for a day
  template:
    metadata:
      labels: {{- merge (dict "sidecar.istio.io/inject" "false") (include "troupe.jobLabels" (list $ "hook") | fromYaml) | toYaml | nindent 8 }}
      {{- with $.Values.commonAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $account }}
      {{- include "troupe.jobPod" $ | nindent 6 }}
      containers:
      - name: hook
        {{- include "troupe.binary" $ | nindent 8 }}
        command: [/docker-entrypoint.sh, bash, -c, '', troupe-chart-hook, {{ . }}]
        args: [{{ dict "name" $name "replicas" $replicas "replicasValue" (int $.Values.replicas) "claims" $claims "fixedClaims" (not $changeVolumes) | toJson | quote }}]
        resources: {{ include "troupe.jobResources" $ }}
        terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
{{- end }}
