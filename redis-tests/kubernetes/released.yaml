---
# A cluster of three nodes with three copies of each key: one of them may be gone at any time, and nothing is lost.
#
#   kubectl create secret generic torc --from-literal=secret.conf="cluster-secret $(openssl rand -hex 32)
#   requirepass $(openssl rand -hex 32)"
#   kubectl apply -f kubernetes.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: torc
data:
  torc.conf: |
    include /etc/torc/secret/secret.conf
    cluster-enabled yes
    cluster-nodes torc-0.torc-nodes:6379 torc-1.torc-nodes:6379 torc-2.torc-nodes:6379
    cluster-copies 3
    port 6379
    standalone-port 6380
    http-port 8080
    bind *
    dir /var/lib/torc
    maxmemory 60%
    maxmemory-policy allkeys-lru
---
# The nodes' own names. They have to find one another before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: torc-nodes
  labels: {app: torc}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: torc}
  ports:
    - {name: redis, port: 6379}
    - {name: bus, port: 16379}
---
# Where clients connect: to 6380 as to a single Redis. A library for Redis Cluster learns the nodes from 6379.
apiVersion: v1
kind: Service
metadata:
  name: torc
  labels: {app: torc}
spec:
  selector: {app: torc}
  ports:
    - {name: redis, port: 6379}
    - {name: standalone, port: 6380}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: torc
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: torc}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: torc
  labels: {app: torc}
spec:
  serviceName: torc-nodes
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: torc}
  template:
    metadata:
      labels: {app: torc}
      # /metrics takes the password as basic_auth.
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      # Handing over what the node leads takes a moment, a large log longer.
      terminationGracePeriodSeconds: 120
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 637
        runAsGroup: 637
        fsGroup: 637
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: torc}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: torc}
      containers:
        - name: torc
          image: torc:0.1.0
          command: [torc-server, /etc/torc/torc.conf]
          # Clients are redirected to the name that a node announces: this one resolves in every namespace, and outlasts the pod.
          args: [--cluster-zone, $(ZONE), --cluster-announce-ip, $(POD).torc-nodes.$(NAMESPACE).svc]
          env:
            - name: POD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # Kubernetes 1.35 gives pods the zone of their machine as a label; before, it is empty here, and copies are
            # spread over nodes alone.
            - name: ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
          ports:
            - {name: redis, containerPort: 6379}
            - {name: standalone, containerPort: 6380}
            - {name: bus, containerPort: 16379}
            - {name: http, containerPort: 8080}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 6
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/torc}
            - {name: config, mountPath: /etc/torc/torc.conf, subPath: torc.conf}
            - {name: secret, mountPath: /etc/torc/secret}
      volumes:
        - name: config
          configMap: {name: torc}
        - name: secret
          secret: {secretName: torc}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
