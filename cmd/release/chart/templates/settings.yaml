{{- $generated := include "troupe.generatedSecret" . }}
{{- /* During a rotation, the chart's secret is kept for as long as it is accepted. */}}
{{- $own := or (not (or .Values.quorumSecret $generated)) (eq (include "troupe.name" .) (.Values.quorumSecretAccept | default "")) }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "troupe.metadata" (list $ (include "troupe.name" .)) | nindent 2 }}
data:
  # Only for a pod that cannot read the StatefulSet. A change restarts no server.
  TROUPE_ENSEMBLE_SIZE: {{ include "troupe.replicas" . | int | default 3 | quote }}
  {{- include "troupe.settings" . | nindent 2 }}
{{- if or $own .Values.logins.users }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "troupe.metadata" (list $ (include "troupe.name" .)) | nindent 2 }}
data:
  {{- if $own }}
  quorum: {{ include "troupe.quorumSecret" . }}
  {{- end }}
  {{- if .Values.logins.users }}
  {{- $users := include "troupe.users" . }}
  users: {{ $users | b64enc }}
  {{- $passwords := list }}
  {{- range splitList "," $users }}{{ $passwords = append $passwords (include "troupe.text" (index $.Values.logins.users .)) }}{{ end }}
  passwords: {{ join "," $passwords | b64enc }}
  {{- end }}
{{- end }}
{{- with $generated }}
---
# The first pod writes the quorum secret here. The manifest has no data, so applying it again leaves the value alone.
apiVersion: v1
kind: Secret
metadata: {{- include "troupe.metadata" (list $ .) | nindent 2 }}
{{- end }}
