{{- if .Values.serviceMonitor.enabled }}
{{- /* The alert rules in packaging/monitoring tell clusters apart by the label `statefulset`. */}}
{{- $relabeling := dict "action" "replace" "sourceLabels" (list "__meta_kubernetes_pod_controller_name") "targetLabel" "statefulset" }}
{{- $endpoint := dict "port" "api" "path" "/metrics" }}
{{- if .Values.tls.secretName }}
  {{- $tls := dict "serverName" (include "sluice.host" .) }}
  {{- with .Values.tls.caKey }}
    {{- $_ := set $tls "ca" (dict "secret" (dict "name" $.Values.tls.secretName "key" .)) }}
  {{- end }}
  {{- $_ := merge $endpoint (dict "scheme" "https" "tlsConfig" $tls) }}
{{- end }}
{{- $_ := mergeOverwrite $endpoint (.Values.serviceMonitor.endpoint | default dict) }}
{{- $_ = set $endpoint "relabelings" (prepend ($endpoint.relabelings | default list) $relabeling) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "sluice.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- merge (include "sluice.labels" . | fromYaml) (.Values.serviceMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "sluice.selector" . | nindent 6 }}
      app.kubernetes.io/component: headless
  endpoints: {{- list $endpoint | toYaml | nindent 4 }}
{{- end }}
