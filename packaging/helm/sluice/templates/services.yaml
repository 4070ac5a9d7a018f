# For clients. Any pod serves any call.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sluice.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "sluice.selector" . | nindent 4 }}
  ports:
    - {name: api, port: {{ .Values.service.port }}, targetPort: api}
---
# The host names of the pods, which must resolve before the pods are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sluice.fullname" . }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
    app.kubernetes.io/component: headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "sluice.selector" . | nindent 4 }}
  ports:
    - {name: api, port: 8085, targetPort: api}
{{- if (include "sluice.isSharded" .) }}
{{- range include "sluice.shards" . | fromJsonArray }}
---
# For clients of one shard's resources, whose calls then pass through no other shard.
apiVersion: v1
kind: Service
metadata:
  name: {{ .fullname }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "sluice.labels" $ | nindent 4 }}
spec:
  selector: {{- toYaml .selector | nindent 4 }}
  ports:
    - {name: api, port: {{ $.Values.service.port }}, targetPort: api}
{{- end }}
{{- end }}
