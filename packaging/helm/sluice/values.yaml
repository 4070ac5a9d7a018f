# The manual is docs/operations/kubernetes.md. Each secretName refers to an existing Secret in the release's namespace.

image:
  repository: "" # required: where you pushed the image that `make packages` builds
  tag: "" # required; may end with @sha256:DIGEST
  pullPolicy: IfNotPresent
imagePullSecrets: []

# With a journal the pods are a cluster; without one there is a single server.
journal:
  url: "" # postgres://USER@HOST:PORT/DATABASE or kafka://HOST:PORT,.../TOPIC
  # Mounted at /etc/sluice/journal, so the URL or the properties can refer to its other keys, such as a CA certificate.
  secretName: ""
  secretKey: "" # by default `password` for PostgreSQL, and `kafka.properties` for Kafka
  clusterName: "" # by default NAMESPACE.STATEFULSET; it cannot change once the journal has records
# replicas: 3 # the default with a journal

# Further shards. The server or cluster above is the shard `main`, which owns all resources that no pattern matches.
shards:
  version: 1 # raise it when you change the names, order, patterns or replicas of shards, including the replicas of `main`
  secretName: "" # required with a list: at least 16 characters, such as the output of `openssl rand -hex 32`
  secretKey: secret
  mainOnly: false # a shard list with only `main`, which is the last step in removing all other shards
  list: []
  # - name: shop
  #   patterns: [projects/shop, projects/*/topics/orders-*] # the first shard that matches owns a resource
  #   journal: {url: "postgres://sluice@db/shop", secretName: shop-db} # its own; without one, a single server
  #   replicas: 2
  #   # persistence, resources and extraArgs default to the values below.

# Sluice's configuration file (docs/reference/configuration.md). A change restarts the pods.
# The chart adds the names of its Services to http.allowed_hosts, and tokens.issuer defaults to the client Service.
# `cluster` applies to the shards that have a journal, and backup.restore_if_empty to the others. With that setting,
# each shard except `main` gets the prefix shards/NAME below backup.to.
config: {}

tls:
  secretName: "" # with tls.crt and tls.key; mounted at /etc/sluice/tls. Without it, traffic is not encrypted
  caKey: ca.crt # the key with the CA certificate that pods verify each other with; "" for the system's
  allowPlaintext: false # for the first of the two upgrades that turn on TLS

# The file that `sluice token create` writes. Roles are assigned in config.access.bindings.
accessTokens:
  secretName: ""
  secretKey: tokens
# Without access control, any client that reaches a pod has full access. The chart then installs only if you set this.
allowAnonymous: false

shutdownGraceSeconds: 10 # Sluice's shutdown_grace; the termination grace period is derived from it
startupSeconds: 1800 # how long a restore and the recovery may take before the container is restarted

# Kubernetes refuses to change these in an existing StatefulSet. To grow a volume, edit its PersistentVolumeClaim.
persistence:
  enabled: true # without a volume, a pod fetches the data at each start; this needs config.backup.to, and a journal or config.backup.restore_if_empty
  size: 20Gi
  storageClass: "" # the default class

resources:
  requests: {cpu: 500m, memory: 1Gi}

service:
  type: ClusterIP
  port: 8085
  annotations: {}
clusterDomain: cluster.local

podDisruptionBudget:
  enabled: true # one pod of each cluster at a time; a single server has no budget

serviceMonitor:
  enabled: false # needs the Prometheus Operator
  labels: {}
  endpoint: {} # further fields, such as `interval`, or `authorization` under access control

podAntiAffinity: preferred # or `required`: the pods of a cluster never share a Kubernetes node
affinity: {} # a podAntiAffinity here replaces the chart's
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
serviceAccountName: ""
podLabels: {}
podAnnotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

extraArgs: [] # flags of `sluice serve`, such as --cluster-adopt
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
initContainers: [] # for example, to restore a backup to /data/sluice on the volume `data`
fullnameOverride: ""
