{{- range $shard := include "sluice.shards" . | fromJsonArray }}
{{- with $ }}
{{- $secrets := dict "tls" .Values.tls.secretName "access" .Values.accessTokens.secretName "journal" $shard.journal.secretName }}
{{- if (include "sluice.isSharded" .) }}{{ $_ := set $secrets "shards" .Values.shards.secretName }}{{ end }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty .Values.tls.secretName) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $shard.fullname }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "sluice.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "sluice.fullname" . }}-headless
  replicas: {{ $shard.replicas }}
  podManagementPolicy: Parallel # a pod that is down must not keep the others from being replaced
  selector:
    matchLabels: {{- toYaml $shard.selector | nindent 6 }}
  template:
    metadata:
      labels: {{- merge dict $shard.selector (.Values.podLabels | default dict) | toYaml | nindent 8 }}
      {{- /* The pods reload the shard list by themselves. */}}
      {{- $config := include "sluice.config" (list . $shard) | fromYaml }}
      {{- with $config.shards }}{{ $_ := set $config "shards" (omit . "version" "list") }}{{ end }}
      {{- $checksum := dict "checksum/config" (toYaml $config | sha256sum) }}
      annotations: {{- merge $checksum (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      # A stop may spend shutdown_grace twice: an owner on attempts and then on calls, a single server on both and then
      # on its last backup. The rest is for preStop and the last writes.
      terminationGracePeriodSeconds: {{ add (mul 2 .Values.shutdownGraceSeconds) 30 }}
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables would begin with SLUICE_, like settings
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" "topologySpreadConstraints" "initContainers" }}
      {{- with get $.Values $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      affinity:
        {{- with .Values.affinity }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {{ toJson $shard.selector }}}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector: {matchLabels: {{ toJson $shard.selector }}}
            {{- end }}
        {{- end }}
      containers:
        - name: sluice
          image: {{ print .Values.image.repository ":" .Values.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - serve
            - --config=/etc/sluice/config/sluice.yaml
            # The image sets these three by variables, which would override the file.
            - --listen=:8085
            - --data-dir=/data/sluice
            - --allow-plaintext-remote={{ or (empty .Values.tls.secretName) (not (not .Values.tls.allowPlaintext)) }}
            {{- if and .Values.tls.allowPlaintext (or $shard.journal.url (include "sluice.isSharded" .)) }}
            - --cluster-allow-plaintext
            {{- end }}
            {{- if $shard.journal.url }}
            - --advertise=$(POD_NAME).{{ include "sluice.podDomain" . }}:8085
            {{- end }}
            {{- if (include "sluice.isSharded" .) }}
            - --shard={{ $shard.name }}
            - --shards-watch
            {{- end }}
            {{- with $shard.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: api, containerPort: 8085}
          # The port opens after recovery. GET / succeeds from then on, also while a node fetches a copy of the data.
          startupProbe:
            httpGet: {path: /, port: api, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ div .Values.startupSeconds 2 }}
          readinessProbe:
            httpGet: {path: /readyz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /, port: api, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- if or (gt (int $shard.replicas) 1) (include "sluice.isSharded" .) }}
          lifecycle:
            preStop: {exec: {command: [sleep, "5"]}} # until the Service sends new connections to the other pods
          {{- end }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          resources: {{- toYaml $shard.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/sluice/config, readOnly: true}
            {{- range $name, $secret := $secrets }}{{ if $secret }}
            - {name: {{ $name }}, mountPath: /etc/sluice/{{ $name }}, readOnly: true}
            {{- end }}{{ end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: {name: {{ $shard.fullname }}}
        {{- range $name, $secret := $secrets }}{{ if $secret }}
        - name: {{ $name }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440, readable through fsGroup
        {{- end }}{{ end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if not (dig "enabled" true $shard.persistence) }}
        - name: data
          emptyDir: {sizeLimit: {{ $shard.persistence.size }}}
  {{- else }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $shard.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $shard.persistence.size }}}
  {{- end }}
{{- end }}
{{- end }}
