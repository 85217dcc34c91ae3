{{- $name := include "troupe.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "troupe.metadata" (list $ $name (dict "troupe/replicas" (toString (int .Values.replicas)))) | nindent 2 }}
spec:
  replicas: {{ include "troupe.replicas" . }}
  serviceName: {{ $name }}-headless
  podManagementPolicy: Parallel # the servers need each other to become ready
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "troupe.selector" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        # Servers restart when their settings change, but not for their number.
        troupe/settings: {{ include "troupe.settings" . | sha256sum | trunc 16 }}
        {{- if .Values.logins.users }}
        troupe/logins: {{ toJson .Values.logins.users | sha256sum | trunc 16 }}
        {{- end }}
        {{- $annotations := merge (dict) (.Values.podAnnotations | default dict) (.Values.commonAnnotations | default dict) }}
        {{- if and .Values.backup.every (hasKey (.Values.serviceAccount.annotations | default dict) "eks.amazonaws.com/role-arn") }}
        {{- $annotations = merge $annotations (dict "eks.amazonaws.com/skip-containers" "zookeeper") }}
        {{- end }}
        {{- with $annotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec: {{- include "troupe.merged" (list (include "troupe.pod" .) (omit (.Values.podSpec | default dict) "securityContext")) | nindent 6 }}
  volumeClaimTemplates: {{- include "troupe.claims" . | trim | nindent 4 }}
