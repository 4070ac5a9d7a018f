{{- /* Mistakes that values.schema.json cannot find or explain. This file renders nothing. */}}
{{- if not (and .Values.image.repository .Values.image.tag) }}
  {{- fail "set image.repository and image.tag: no image is published, so push the one that `make packages` builds" }}
{{- end }}
{{- if not (or (include "sluice.hasAccessControl" .) .Values.allowAnonymous) }}
  {{- fail "access control is off, so any client that reaches a pod could read and delete everything. Set accessTokens.secretName and config.access.bindings, or accept this with allowAnonymous=true" }}
{{- end }}
{{- if and (include "sluice.isSharded" .) (not .Values.shards.secretName) }}
  {{- fail "set shards.secretName: shards authenticate each other with a secret, such as the output of `openssl rand -hex 32`" }}
{{- end }}
{{- if and .Values.shards.mainOnly .Values.shards.list }}
  {{- fail "shards.mainOnly needs an empty shards.list" }}
{{- end }}

{{- $config := .Values.config | default dict }}
{{- range $key, $instead := dict
      "listen" "service.port" "advertise" "clusterDomain" "allow_plaintext_remote" "tls.secretName" "tls" "tls.secretName"
      "data_dir" "persistence" "in_memory" "persistence" "shutdown_grace" "shutdownGraceSeconds"
      "journal" "journal.url" "journal_properties" "journal.secretName" "journal_password_file" "journal.secretName"
      "shard" "shards.list" "shards" "shards.list" }}
  {{- if hasKey $config $key }}
    {{- fail (printf "config.%s is managed by the chart; use the value %s" $key $instead) }}
  {{- end }}
{{- end }}
{{- if dig "cluster" "name" "" $config }}
  {{- fail "config.cluster.name is managed by the chart; use the value journal.clusterName" }}
{{- end }}

{{- $names := list "headless" }}
{{- $journals := dict }}
{{- range include "sluice.shards" . | fromJsonArray }}
  {{- if has .name $names }}
    {{- fail (printf "shards.list: the name %s is taken; names are unique, and main and headless are reserved" .name) }}
  {{- end }}
  {{- $names = append $names .name }}
  {{- /* Kubernetes appends 11 characters for a label of at most 63. The headless Service's name must fit, too. */}}
  {{- if gt (len .fullname) 52 }}
    {{- fail (printf "the StatefulSet name %s has more than 52 characters; shorten the shard's name, or set fullnameOverride" .fullname) }}
  {{- end }}
  {{- if and (has "--cluster-adopt" .extraArgs) (gt (int .replicas) 1) }}
    {{- fail (printf "%s: --cluster-adopt needs replicas: 1, or a pod without data could create the cluster first" .name) }}
  {{- end }}
  {{- if and (not (dig "enabled" true .persistence)) (not (and (or .journal.url (dig "backup" "restore_if_empty" false $config)) (dig "backup" "to" "" $config))) }}
    {{- fail (printf "%s: pods without a volume need config.backup.to, and journal.url or config.backup.restore_if_empty; otherwise a restart would lose the data" .name) }}
  {{- end }}
  {{- if not .journal.url }}
    {{- if or (gt (int .replicas) 1) .journal.secretName .journal.clusterName }}
      {{- fail (printf "%s: set journal.url; several replicas and the other journal values need it" .name) }}
    {{- end }}
  {{- else if regexMatch "^[^/]*//[^/@]*:[^/@]*@|[?&]password=" .journal.url }}
    {{- fail (printf "%s: journal.url is stored in a ConfigMap; move its password to the Secret journal.secretName" .name) }}
  {{- else if hasKey $journals .journal.url }}
    {{- fail (printf "%s and %s have the same journal.url; each shard needs its own journal" (get $journals .journal.url) .name) }}
  {{- else }}
    {{- $_ := set $journals .journal.url .name }}
  {{- end }}
{{- end }}
{{- if and $config.cluster (not $journals) }}
  {{- fail "config.cluster needs journal.url" }}
{{- end }}

{{- /* Dropping an entry deletes the pods of its shard at once. `helm template` finds nothing here. */}}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (print (include "sluice.fullname" .) "-main") }}
{{- $running := dig "data" "sluice.yaml" "" $installed | fromYaml }}
{{- range dig "shards" "list" list $running }}
  {{- if not (has .name $names) }}
    {{- if .resources }}
      {{- fail (printf "the shard %s still has patterns; move its resources, and upgrade with `patterns: []` first" .name) }}
    {{- else if le (int $.Values.shards.version) (int $running.shards.version) }}
      {{- fail (printf "removing the shard %s needs a higher shards.version" .name) }}
    {{- end }}
  {{- end }}
{{- end }}
