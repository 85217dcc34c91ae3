{{- $name := include "troupe.name" . }}
{{- if .Values.metrics.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "troupe.metadata" (list $ $name dict .Values.metrics.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
  podMetricsEndpoints:
  - port: metrics
    relabelings: [{action: replace, targetLabel: job, replacement: {{ include "troupe.job" . | quote }}}]
  {{- if .Values.backup.every }}
  - port: backup-metrics
    relabelings: [{action: replace, targetLabel: job, replacement: {{ include "troupe.job" . }}-backup}]
  {{- end }}
---
{{- end }}
{{- if .Values.metrics.rules }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "troupe.metadata" (list $ $name dict .Values.metrics.labels) | nindent 2 }}
spec:
  {{- .Files.Get "monitoring/alerts.yml" | replace `job="zookeeper` (printf `namespace="%s",job="%s` .Release.Namespace (include "troupe.job" .)) | nindent 2 }}
---
{{- end }}
{{- if .Values.metrics.dashboard }}
{{- $labels := merge (dict) (.Values.metrics.labels | default dict) (dict "grafana_dashboard" "1") }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "troupe.metadata" (list $ (print $name "-dashboard") dict $labels) | nindent 2 }}
data:
  troupe.json: {{ .Files.Get "monitoring/dashboard.json" | toJson }}
{{- end }}
