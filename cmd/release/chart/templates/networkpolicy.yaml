{{- $policy := .Values.networkPolicy | default dict }}
{{- if $policy.enabled }}
{{- $name := include "troupe.name" . }}
{{- $servers := dict "podSelector" (dict "matchLabels" (include "troupe.selector" . | fromYaml)) | toJson }}
{{- $test := pick (include "troupe.jobLabels" (list . "test") | fromYaml) "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "troupe.metadata" (list . $name) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
  - from: [{{ $servers }}]
  - ports:
    {{- if include "troupe.plain" . }}
    - port: 2181
    {{- end }}
    {{- if .Values.tls.secret }}
    - port: 2281
    {{- end }}
    {{- if not (include "troupe.enabled" (list . "networkPolicy" "allowExternal")) }}
    from:
    - podSelector: {matchLabels: {{ dict (print $name "-client") "true" | toJson }}}
    - podSelector: {matchLabels: {{ toJson $test }}}
    {{- if or $policy.ingressNSMatchLabels $policy.ingressNSPodMatchLabels }}
    - podSelector: {matchLabels: {{ $policy.ingressNSPodMatchLabels | default dict | toJson }}}
      {{- with $policy.ingressNSMatchLabels }}
      namespaceSelector: {matchLabels: {{ toJson . }}}
      {{- end }}
    {{- end }}
    {{- end }}
  # Metrics and health, which show no data, and of the znodes only the top-level names.
  - ports:
    - port: 7000
    {{- if .Values.backup.every }}
    - port: 9142
    {{- end }}
  {{- with $policy.extraIngress }}{{ toYaml . | nindent 2 }}{{ end }}
  egress:
  {{- if include "troupe.enabled" (list . "networkPolicy" "allowExternalEgress") }}
  - {}
  {{- else }}
  - to: [{{ $servers }}]
  # DNS, which OpenShift serves on 5353, and HTTPS for the Kubernetes API and S3. Neither has an address that the chart could know.
  - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}, {port: 443}, {port: 6443}]
  {{- with $policy.extraEgress }}{{ toYaml . | nindent 2 }}{{ end }}
  {{- end }}
{{- end }}
