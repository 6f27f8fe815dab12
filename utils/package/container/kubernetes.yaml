# A cluster of three nodes with three copies of each key: one of them may be gone at any time, and nothing is lost.
# utils/package/helm/manifest makes this file from the Helm chart. conf/manual/KUBERNETES.md explains both.
#
#   kubectl create secret generic torc --from-literal=secret.conf="cluster-secret $(openssl rand -hex 32)
#   requirepass $(openssl rand -hex 32)"
#   kubectl apply -f kubernetes.yaml
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: torc
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: torc
---
# A pod that is stopped reads how many pods there are to be, to tell a scale-down from a restart.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: torc
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: torc
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
data:
  torc.conf: |
    include /etc/torc/secret/secret.conf
    cluster-enabled yes
    cluster-nodes torc-0.torc-nodes:6379 torc-1.torc-nodes:6379 torc-2.torc-nodes:6379
    cluster-join torc-3.torc-nodes:6379 torc-4.torc-nodes:6379 torc-5.torc-nodes:6379
    cluster-copies 3
    cluster-durability os
    standalone-port 6380
    port 6379
    http-port 8080
    bind * -::*
    dir /var/lib/torc
    maxmemory 60%
    maxmemory-policy noeviction
    cluster-replace-after 120
    threads 1
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: torc
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [torc]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: torc
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: torc}
subjects:
  - {kind: ServiceAccount, name: torc}
---
# The pods' own names. Nodes have to find one another before they are ready, and while they drain.
apiVersion: v1
kind: Service
metadata:
  name: torc-nodes
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: torc
  ports:
    - {name: redis, port: 6379}
    - {name: bus, port: 16379}
    - {name: http, port: 8080}
---
# A library for Redis Cluster learns the nodes from port 6379.
apiVersion: v1
kind: Service
metadata:
  name: torc
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
spec:
  selector:
    app: torc
  ports:
    - {name: redis, port: 6379}
    - {name: standalone, port: 6380}
---
# For clients that know no cluster: one Redis with all the data.
apiVersion: v1
kind: Service
metadata:
  name: torc-standalone
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
spec:
  type: ClusterIP
  selector:
    app: torc
  ports:
    - {name: redis, port: 6379, targetPort: 6380}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: torc
  labels:
    app: torc
    app.kubernetes.io/name: torc
    app.kubernetes.io/instance: "torc"
  annotations:
    torc/mode: cluster
    torc/copies: "3"
    torc/tls.enabled: "false"
spec:
  serviceName: torc-nodes
  replicas: 3
  # The nodes of a new cluster are ready only together.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: torc
  template:
    metadata:
      labels:
        app: torc
        app.kubernetes.io/name: torc
        app.kubernetes.io/instance: "torc"
      annotations:
        checksum/config: 926f3960cd21f101f5dd3d296f949ccf64f420f3d9faf5fc3c69a170f306485c
        kubectl.kubernetes.io/default-container: torc
        prometheus.io/port: "8080"
        prometheus.io/scrape: "true"
    spec:
      # The longest drain, and time to stop. A restart takes seconds.
      terminationGracePeriodSeconds: 3840
      serviceAccountName: torc
      automountServiceAccountToken: true
      securityContext:
        fsGroup: 637
        runAsGroup: 637
        runAsNonRoot: true
        runAsUser: 637
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app: torc
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app: torc
      initContainers:
        # A node leads slots as soon as it has caught up, and is then reached by its name. DNS may have the name's old address
        # cached for 30 seconds. Several answers in a row have to be right, since each may come from another DNS server.
        - name: wait-for-dns
          image: torc:0.2.0
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          command:
            - bash
            - -c
            - |
              for ((right = 0; right < 10 && SECONDS < 45; )); do
                if getent ahosts "$NAME" | grep -qwF "$POD_IP"; then right=$((right + 1)); else right=0; sleep 1; fi
              done
              ((right == 10)) || echo "$NAME does not resolve to $POD_IP; the node starts all the same"
          env:
            - name: POD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: NAME
              value: $(POD).torc-nodes.$(NAMESPACE).svc
      containers:
        - name: torc
          image: torc:0.2.0
          imagePullPolicy: IfNotPresent
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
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
          lifecycle:
            # Drains the node in a scale-down, and only then.
            preStop:
              exec:
                command: [torc-pod, stop, torc, "3600"]
          ports:
            - {name: redis, containerPort: 6379}
            - {name: standalone, containerPort: 6380}
            - {name: bus, containerPort: 16379}
            - {name: http, containerPort: 8080}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            timeoutSeconds: 6
            failureThreshold: 900
            terminationGracePeriodSeconds: 120
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 6
            terminationGracePeriodSeconds: 120
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 6
          volumeMounts:
            - {name: data, mountPath: /var/lib/torc}
            - {name: config, mountPath: /etc/torc/torc.conf, subPath: torc.conf}
            - {name: secret, mountPath: /etc/torc/secret}
            # A subPath is not updated while the container runs, so the hook keeps the password that its server has.
            - {name: secret, mountPath: /etc/torc/secret-at-start.conf, subPath: secret.conf}
      volumes:
        - name: config
          configMap: {name: torc}
        - name: secret
          secret: {secretName: "torc"}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
