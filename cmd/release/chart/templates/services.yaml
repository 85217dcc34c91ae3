# For clients: the servers that are ready.
apiVersion: v1
kind: Service
metadata: {{- include "troupe.metadata" (list $ (include "troupe.name" .) .Values.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "troupe.selector" . | nindent 4 }}
  ports:
  {{- if include "troupe.plain" . }}
  - {name: client, port: 2181, targetPort: client}
  {{- end }}
  {{- if .Values.tls.secret }}
  - {name: client-tls, port: 2281, targetPort: client-tls}
  {{- end }}
---
# For the servers: all of them, since they have to find each other before any is ready.
apiVersion: v1
kind: Service
metadata: {{- include "troupe.metadata" (list $ (print (include "troupe.name" .) "-headless")) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "troupe.selector" . | nindent 4 }}
  ports:
  - {name: quorum, port: 2888, targetPort: quorum}
  - {name: client, port: 2181, targetPort: client}
  - {name: metrics, port: 7000, targetPort: metrics}
{{- if dig "disruptionBudget" true .Values.AsMap }}
---
# A percentage follows 'kubectl scale'. This one allows no eviction of 1 or 2 pods, which have one voter, one of 3 to 5, and two of 6 to 8.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "troupe.metadata" (list $ (include "troupe.name" .)) | nindent 2 }}
spec:
  minAvailable: 66%
  selector:
    matchLabels: {{- include "troupe.selector" . | nindent 6 }}
{{- end }}
