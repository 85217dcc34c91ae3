{{- if include "troupe.grants" . }}
{{- if eq (dig "admin.superUsersOnly" (dig "admin" "superUsersOnly" true .Values.AsMap) (.Values.config | default dict) | toString) "false" }}
{{- fail "grants.enabled needs admin.superUsersOnly: true, since an administrator can export every znode" }}
{{- end }}
# The servers reload this file when it changes.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "troupe.metadata" (list $ (print (include "troupe.name" .) "-grants")) | nindent 2 }}
data:
  grants: |
    {{- range .Values.grants.rules }}
    {{ .path | quote }} {{ .access }} {{ .identity | quote }}
    {{- end }}
    end
{{- else if dig "grants" "rules" list .Values.AsMap }}
{{- fail "grants.rules would have no effect: set grants.enabled to true, or remove the rules" }}
{{- end }}
