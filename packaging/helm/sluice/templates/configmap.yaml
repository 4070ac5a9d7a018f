{{- range include "sluice.shards" . | fromJsonArray }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .fullname }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "sluice.labels" $ | nindent 4 }}
data:
  sluice.yaml: | {{- include "sluice.config" (list $ .) | nindent 4 }}
{{- end }}
