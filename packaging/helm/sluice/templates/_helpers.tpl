{{- define "sluice.fullname" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-sluice") (contains "sluice" .Release.Name)) }}
{{- end }}

{{- define "sluice.selector" -}}
app.kubernetes.io/name: sluice
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "sluice.labels" -}}
{{ include "sluice.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ print .Chart.Name "-" .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Not empty if the pods have a shard list. */}}
{{- define "sluice.isSharded" -}}
{{ if or .Values.shards.list .Values.shards.mainOnly }}true{{ end }}
{{- end }}

{{/* The host name of the client Service. */}}
{{- define "sluice.host" -}}
{{ include "sluice.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "sluice.url" -}}
{{ if .Values.tls.secretName }}https{{ else }}http{{ end }}://{{ include "sluice.host" . }}:{{ .Values.service.port }}
{{- end }}

{{/* The domain of the pods of all shards, so that one wildcard certificate also covers those added later. */}}
{{- define "sluice.podDomain" -}}
{{ include "sluice.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/*
All shards with their defaults, as a JSON array. `main` is the last one. It also exists without a list, so that its
StatefulSet and volumes remain when shards are added.
*/}}
{{- define "sluice.shards" -}}
{{- $shards := list }}
{{- $main := set (pick .Values "journal" "replicas") "name" "main" }}
{{- range append (.Values.shards.list | default list) $main }}
  {{- $journal := .journal | default dict }}
  {{- $defaults := dict
        "fullname" (print (include "sluice.fullname" $) "-" .name)
        "selector" (set (include "sluice.selector" $ | fromYaml) "app.kubernetes.io/component" .name)
        "journal" $journal
        "replicas" (ternary 1 3 (empty $journal.url))
        "resources" $.Values.resources
        "extraArgs" $.Values.extraArgs
        "persistence" (deepCopy $.Values.persistence) }}
  {{- range $key, $value := omit . "persistence" }}{{ $_ := set $defaults $key $value }}{{ end }}
  {{- $shards = append $shards (mergeOverwrite $defaults (pick . "persistence")) }}
{{- end }}
{{- toJson $shards }}
{{- end }}

{{/* "true" if the values turn on access control, and otherwise empty. */}}
{{- define "sluice.hasAccessControl" -}}
{{- $config := .Values.config | default dict }}
{{- $isOn := .Values.accessTokens.secretName }}
{{- range list "tokens" "issuers" "client_ca" "bindings" }}
  {{- $isOn = or $isOn (get ($config.access | default dict) .) (get $config (print "access." .)) }}
{{- end }}
{{- if $isOn }}true{{ end }}
{{- end }}
