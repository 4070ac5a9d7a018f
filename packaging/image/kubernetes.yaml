# One server with a volume of its own, which other pods reach at sluice:8085. It has neither TLS nor access control, so it
# refuses to start until you accept that below. The Helm chart can turn on both: docs/operations/kubernetes.md.
apiVersion: v1
kind: Service
metadata:
  name: sluice
spec:
  selector: {app: sluice}
  ports: [{name: api, port: 8085}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sluice
spec:
  serviceName: sluice
  replicas: 1 # more need a journal: docs/operations/cluster.md
  selector:
    matchLabels: {app: sluice}
  template:
    metadata:
      labels: {app: sluice}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8085"}
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: sluice
          image: sluice:latest
          env:
            # With "true", every pod that no network policy keeps out can read and delete everything.
            - {name: SLUICE_ALLOW_PLAINTEXT_REMOTE, value: "false"}
          ports: [{containerPort: 8085}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          # Not /healthz, which fails while the disk is nearly full, when the server must run so that its backlog can drain.
          startupProbe: {httpGet: {path: /, port: 8085}, periodSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /, port: 8085}, periodSeconds: 10, failureThreshold: 6}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
