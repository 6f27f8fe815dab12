{{- $s := include "torc.settings" . | fromYaml -}}
{{- $replicas := include "torc.replicas" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
  annotations:
    {{- include "torc.fixed" . | nindent 4 }}
    {{- if not $replicas }}
    torc/replicas: autoscaler
    {{- end }}
spec:
  serviceName: {{ $s.name }}-nodes
  {{- with $replicas }}
  replicas: {{ . }}
  {{- end }}
  # The nodes of a new cluster are ready only together.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "torc.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "torc.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- $annotations := dict "checksum/config" (include "torc.config" . | sha256sum) "kubectl.kubernetes.io/default-container" "torc" }}
        {{- if not .Values.serviceMonitor.enabled }}
        {{- $_ := merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080") }}
        {{- if .Values.tls.enabled }}
        {{- $_ := set $annotations "prometheus.io/scheme" "https" }}
        {{- end }}
        {{- end }}
        {{- merge dict (.Values.podAnnotations | default dict) $annotations | toYaml | nindent 8 }}
    spec:
      {{- if $s.clustered }}
      # The longest drain, and time to stop. A restart takes seconds.
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 240 }}
      serviceAccountName: {{ $s.name }}
      {{- else }}
      terminationGracePeriodSeconds: 120
      {{- end }}
      automountServiceAccountToken: {{ $s.clustered }}
      securityContext:
        {{- include "torc.podSecurityContext" . | nindent 8 }}
      {{- if and $s.clustered (without (values .Values.spread) "none") }}
      topologySpreadConstraints:
        {{- range $what, $key := dict "hosts" "kubernetes.io/hostname" "zones" "topology.kubernetes.io/zone" }}
        {{- if ne (get $.Values.spread $what) "none" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq (get $.Values.spread $what) "required") }}
          {{- /* Else a machine that the pods may not use counts as one with too few, and a fourth pod stays pending. */}}
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              {{- include "torc.selector" $ | nindent 14 }}
        {{- end }}
        {{- end }}
      {{- end }}
      {{- range $field, $value := pick .Values "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- if $value }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- if $s.clustered }}
      initContainers:
        # A node leads slots as soon as it has caught up, and is then reached by its name. DNS may have the name's old address
        # cached for 30 seconds. Several answers in a row have to be right, since each may come from another DNS server.
        - name: wait-for-dns
          {{- include "torc.container" . | nindent 10 }}
          command:
            - bash
            - -c
            - |
              for ((right = 0; right < 10 && SECONDS < 45; )); do
                if getent ahosts "$NAME" | grep -qwF "$POD_IP"; then right=$((right + 1)); else right=0; sleep 1; fi
              done
              ((right == 10)) || echo "$NAME does not resolve to $POD_IP; the node starts all the same"
          env:
            {{- include "torc.podEnv" . | nindent 12 }}
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: NAME
              value: $(POD).{{ $s.name }}-nodes.$(NAMESPACE).svc
      {{- end }}
      containers:
        - name: torc
          {{- include "torc.container" . | nindent 10 }}
          command: [torc-server, /etc/torc/torc.conf]
          {{- if $s.clustered }}
          # Clients are redirected to the name that a node announces: this one resolves in every namespace, and outlasts the pod.
          args: [--cluster-zone, $(ZONE), --cluster-announce-ip, $(POD).{{ $s.name }}-nodes.$(NAMESPACE).svc]
          env:
            {{- include "torc.podEnv" . | nindent 12 }}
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
                command: [torc-pod, stop, {{ $s.name }}, "{{ int64 .Values.drainSeconds }}"]
          {{- end }}
          ports:
            - {name: redis, containerPort: 6379}
            {{- if $s.clustered }}
            - {name: standalone, containerPort: 6380}
            - {name: bus, containerPort: 16379}
            {{- end }}
            - {name: http, containerPort: 8080}
          startupProbe:
            {{ include "torc.probe" (list .Values.tls "/livez") }}
            periodSeconds: 2
            timeoutSeconds: 6
            failureThreshold: 900
            terminationGracePeriodSeconds: 120
          livenessProbe:
            {{ include "torc.probe" (list .Values.tls "/livez") }}
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 6
            terminationGracePeriodSeconds: 120
          readinessProbe:
            {{ include "torc.probe" (list .Values.tls "/readyz") }}
            periodSeconds: 5
            timeoutSeconds: 6
          volumeMounts:
            - {name: data, mountPath: /var/lib/torc}
            - {name: config, mountPath: /etc/torc/torc.conf, subPath: torc.conf}
            - {name: secret, mountPath: /etc/torc/secret}
            {{- if $s.clustered }}
            # A subPath is not updated while the container runs, so the hook keeps the password that its server has.
            - {name: secret, mountPath: /etc/torc/secret-at-start.conf, subPath: secret.conf}
            {{- end }}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/torc/tls}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $s.name }}}
        - name: secret
          secret: {secretName: {{ .Values.existingSecret | default $s.name | quote }}}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret: {secretName: {{ .Values.tls.existingSecret | quote }}}
        {{- end }}
  {{- if not $s.volume }}
        # For the snapshots that a backup takes.
        - name: data
          emptyDir: {}
  {{- else }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- if kindIs "string" .Values.volume.storageClass }}
        storageClassName: {{ .Values.volume.storageClass | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.volume.size }}}
  {{- end }}
