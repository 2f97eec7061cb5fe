# docs/operate/kubernetes.md explains these values.

# The number of pods. A cluster needs three to survive the loss of one. Run `kindred leave` for a
# node before you lower it.
nodes: 3

# The name of the StatefulSet, and the prefix of all other names. Empty means RELEASE-kindred, or
# RELEASE if that contains "kindred".
fullnameOverride: ""
# Replaces "kindred" in that name.
nameOverride: ""
clusterDomain: cluster.local

# Shared with a parent chart. The registry replaces image.registry, and the secrets are added.
global:
  imageRegistry: ""
  imagePullSecrets: []

image:
  # If set, it replaces a registry in the repository.
  registry: ""
  repository: kindred
  # Empty means the chart's appVersion.
  tag: ""
  # sha256:...
  digest: ""
  pullPolicy: IfNotPresent
  # Names of secrets.
  pullSecrets: []
# The same under its customary name: names, or objects with a `name`.
imagePullSecrets: []

# For the nodes and the backup job. Kindred does not use the API of Kubernetes.
serviceAccount:
  create: false
  # Empty means the StatefulSet's name if it is created, and else the namespace's default.
  name: ""
  annotations: {}
  automount: false

# The caches are sized by the memory limit, and the threads by the CPU limit or else the request.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# Kubernetes refuses to change these after the installation.
storage:
  size: 10Gi
  # Empty means the default class.
  className: ""
  accessModes: [ReadWriteOnce]
  labels: {}
  annotations: {}
# As in a StatefulSet. By default no volume is ever deleted.
persistentVolumeClaimRetentionPolicy: {}

auth:
  # Empty means a random one, which upgrades keep.
  password: ""
  # A secret of yours, in place of the chart's.
  existingSecret: ""
  # The keys in the secret. passwordKey may be empty if the file in configKey sets requirepass.
  passwordKey: password
  clusterSecretKey: cluster-secret
  # The key of a second cluster secret that is accepted, during a rotation.
  secondaryClusterSecretKey: ""
  # The key of a kindred.toml in existingSecret, for options that are secret.
  configKey: ""

tls:
  # A secret with the three keys below. It turns on TLS for clients, nodes and HTTP.
  existingSecret: ""
  serverPublicKey: tls.crt
  serverKey: tls.key
  caPublicKey: ca.crt
  # Whether clients need a certificate.
  authClients: false
  # Seconds between checks for a renewed certificate; 0 means never.
  autoReloadInterval: 10

zones:
  # Spreads the pods evenly over the zones, and tells each node its zone.
  enabled: false

# Options of `kindred server`, such as {maxmemory: 8gb, maxmemory-policy: allkeys-lru}.
# rename-command takes a map, such as {FLUSHALL: ""}.
options: {}

rollout:
  # How long a pod that serves is kept from being ready while the cluster catches up.
  catchUpSeconds: 600
  # How long a pod that is to stop waits for the cluster to be whole. It then stops all the same.
  stopWaitSeconds: 1800

# Each takes a probe's timings, as in {timeoutSeconds: 20}, or `enabled: false`, or a whole probe
# as `customProbe`. Rollouts are safe only with the chart's own startup and readiness checks.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}

# There is a policy if it has rules, unless `enabled` is given. It always lets the nodes reach each
# other and DNS, and the backup job reach the nodes.
networkPolicy:
  # Rules for clients and Prometheus. Empty means that all ports but the peer port are open.
  ingress: []
  # Empty means no limit.
  egress: []
  labels: {}
  annotations: {}

# The service for clients.
service:
  type: ClusterIP
  annotations: {}
  labels: {}
  clusterIP: ""
  # Of the port 6379; 0 means any.
  nodePort: 0
  appProtocol: ""
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

# These need the Prometheus Operator. The labels are those by which your Prometheus selects them.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  annotations: {}
  scrapeTimeout: ""
  honorLabels: false
  relabelings: []
  metricRelabelings: []
  podTargetLabels: []
  sampleLimit: 0
  targetLimit: 0
alerts:
  enabled: false
  annotations: {}
  labels: {}

backup:
  enabled: false
  schedule: "17 3 * * *"
  # s3://BUCKET/PREFIX
  destination: ""
  # The number of backups to keep.
  keep: 7
  # A secret whose keys become variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""
  # An account of yours for the job alone, in place of serviceAccount.
  serviceAccountName: ""
  podLabels: {}
  podAnnotations: {}
  # Further variables, such as AWS_REGION and AWS_ENDPOINT_URL.
  env: {}
  # Further flags of `kindred backup`, such as --rate=50mb.
  extraArgs: []
  # A job that takes longer fails, so that the next one can start.
  timeoutSeconds: 43200
  resources:
    requests: {cpu: 100m, memory: 256Mi}

podDisruptionBudget:
  enabled: true
  unhealthyPodEvictionPolicy: ""

# For all objects and pods. The chart's own labels cannot be replaced.
commonLabels: {}
# For the StatefulSet.
workloadAnnotations: {}

# For the pods of the nodes.
podLabels: {}
podAnnotations: {}
# Empty means that the pods prefer different machines.
affinity: {}
topologySpreadConstraints: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
extraInitContainers: []
extraContainers: []

# For those of the backup job too.
priorityClassName: ""
runtimeClassName: ""
nodeSelector: {}
tolerations: []
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
