{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "troupe.metadata" (list $ (include "troupe.account" .) .Values.serviceAccount.annotations) | nindent 2 }}
---
{{- end }}
{{- if include "troupe.enabled" (list . "rbac" "create") }}
# A server reads the expected ensemble size, and before it stops checks for a scale-down and for other terminating pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "troupe.metadata" (list $ (include "troupe.name" .)) | nindent 2 }}
rules:
- apiGroups: [apps]
  resources: [statefulsets]
  resourceNames: [{{ include "troupe.name" . }}]
  verbs: [get]
{{- if include "troupe.hooks" . }}
# It undoes a scale-down by 'helm rollback'.
- apiGroups: [apps]
  resources: [statefulsets/scale]
  resourceNames: [{{ include "troupe.name" . }}]
  verbs: [patch]
{{- end }}
- apiGroups: [""]
  resources: [pods]
  resourceNames: {{ include "troupe.podNames" . }}
  verbs: [get]
{{- with and (not .Values.quorumSecret) (include "troupe.generatedSecret" .) }}
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [{{ . }}]
  verbs: [get, patch]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [{{ include "troupe.name" $ }}]
  verbs: [get]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "troupe.metadata" (list $ (include "troupe.name" .)) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "troupe.name" . }}}
subjects:
- kind: ServiceAccount
  name: {{ include "troupe.account" . }}
{{- end }}
