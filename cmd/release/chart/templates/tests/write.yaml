# 'helm test' writes a znode through the Service, and reads it from one server. The pod stays, for 'helm test --logs'.
{{- $name := include "troupe.name" . }}
{{- $port := include "troupe.clientPort" . }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels: {{- include "troupe.jobLabels" (list . "test") | nindent 4 }}
  annotations:
    {{- with .Values.commonAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  activeDeadlineSeconds: 300
  automountServiceAccountToken: false
  {{- include "troupe.jobPod" . | nindent 2 }}
  containers:
  - name: test
    {{- include "troupe.program" . | nindent 4 }}
    command: [/docker-entrypoint.sh, bash, -c, '', troupe-chart-test]
    args:
    - {{ $name }}:{{ $port }}
    - {{ $name }}-0.{{ $name }}-headless:{{ $port }}
    # The server's certificate must be signed by its CA. Its names are the user's choice, so they are not checked.
    - "{{ if not (include "troupe.plain" .) }}-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=/tls/ca.crt -Dzookeeper.ssl.hostnameVerification=false{{ if ne .Values.tls.clientAuth "none" }} -Dzookeeper.ssl.keyStore.location=/tls{{ end }}{{ end }}"
    resources: {{ include "troupe.jobResources" . }}
    volumeMounts:
    - {name: conf, mountPath: /conf}
    - {name: data, mountPath: /data}
    - {name: logs, mountPath: /logs}
    {{- if include "troupe.logins" . }}
    - {name: logins, mountPath: /logins}
    {{- end }}
    {{- if not (include "troupe.plain" .) }}
    - {name: tls, mountPath: /tls}
    {{- end }}
  volumes:
  - {name: conf, emptyDir: {}}
  - {name: data, emptyDir: {}}
  - {name: logs, emptyDir: {}}
  {{- if include "troupe.logins" . }}
  - {{- include "troupe.loginsVolume" . | nindent 4 }}
  {{- end }}
  {{- if not (include "troupe.plain" .) }}
  - name: tls
    secret: {secretName: {{ .Values.tls.secret }}, defaultMode: 0440}
  {{- end }}
