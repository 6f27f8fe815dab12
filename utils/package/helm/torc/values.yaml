# conf/manual/KUBERNETES.md explains the chart. A value that is null follows the mode.

# As a subchart, the value `enabled` can be the dependency's condition. It has no default, which would overrule the parent's tags.

# The name of the StatefulSet, and the beginning of all other names. Empty: RELEASE-torc, or RELEASE if that contains "torc".
fullnameOverride: ""

# cluster: three copies of each key, on volumes. cache: two copies, no volumes; evicts keys and heals itself. single: one server.
mode: cluster
# Pods. null: 1 for a single server, else 3. With autoscaling it is the least number.
replicas: null
# How many nodes keep each key. null: 3 in a cluster, 2 in a cache. Fixed once installed.
copies: null
# What an acknowledged write on a volume survives. os (null): the end of the process. disk: a power cut as well.
durability: null

image:
  repository: torc
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# A Secret whose key secret.conf has the directives requirepass and, for several nodes, cluster-secret. Empty: the Secret that
# has the name of the StatefulSet. The chart creates none.
existingSecret: ""

# A share of the memory limit, or a size such as 1500mb. The server needs a third more than this, and 20 MB.
maxmemory: 60%
# null: allkeys-s3fifo in a cache, else noeviction.
maxmemoryPolicy: null
# Further directives, for example {cluster-replace-after: 300, user: ["a on >x ~* +@all", "b on >y ~* +@read"]}.
# They are stored in a ConfigMap: put passwords into the Secret.
config: {}

# A request may not be above its limit. The number of shards follows the limit of CPU, or without one the request: one for
# each core, or a single one below four. config.threads overrides it.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 2Gi}

# Fixed once installed.
volume:
  # null: true, but false in a cache.
  enabled: null
  size: 10Gi
  # null: the default class.
  storageClass: null

# The Service NAME-standalone, for clients that know no cluster. It is the one to expose outside Kubernetes.
standaloneService:
  type: ClusterIP
  annotations: {}

# TLS on all ports, and between nodes. For several nodes it is fixed once installed.
tls:
  enabled: false
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager makes it. Renewed certificates are picked up.
  existingSecret: ""
  # Whether clients must show a certificate too.
  authClients: false

# Whether pods must be spread evenly over machines and over zones: required, preferred or none.
spread:
  hosts: required
  zones: preferred

# Lets Kubernetes evict one pod at a time. null: true, but false for a single server.
disruptionBudget: null

# For how long a pod that a scale-down removes may hand over its data.
drainSeconds: 3600

autoscaling:
  enabled: false
  # cpu: adds pods while they are busy, and never removes one. keda, external: adds and removes pods as the cluster asks for
  # them in its metric torc_cluster_nodes_wanted, through KEDA or through an adapter for external metrics.
  by: cpu
  maxReplicas: 6
  # For keda: the Prometheus that follows the ServiceMonitor, such as http://prometheus.monitoring.svc:9090.
  prometheusAddress: ""
  # For cpu: the mean use of CPU, in percent of resources.requests.cpu.
  cpuPercent: 70
  # At most one pod is added or removed in this time. For cpu, the use must also have been higher for so long.
  afterSeconds: 300

# Both need the Prometheus operator. `labels` are those by which a Prometheus selects them.
serviceMonitor:
  enabled: false
  # A Secret with the keys username and password.
  basicAuthSecret: ""
  interval: 30s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}

# Fields that replace those of the pods' securityContext, which has runAsUser, runAsGroup and fsGroup 637, runAsNonRoot, and the
# runtime's default seccompProfile.
podSecurityContext: {}
# true: the pods name no user and no groups, for a platform that assigns them, as OpenShift does.
assignedUser: false

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
