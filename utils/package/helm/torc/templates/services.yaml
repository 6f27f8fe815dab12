{{- $s := include "torc.settings" . | fromYaml -}}
# The pods' own names. Nodes have to find one another before they are ready, and while they drain.
apiVersion: v1
kind: Service
metadata:
  name: {{ $s.name }}-nodes
  labels:
    {{- include "torc.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "torc.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379}
    {{- if $s.clustered }}
    - {name: bus, port: 16379}
    {{- end }}
    - {name: http, port: 8080}
{{- if $s.clustered }}
---
# A library for Redis Cluster learns the nodes from port 6379.
apiVersion: v1
kind: Service
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "torc.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379}
    - {name: standalone, port: 6380}
{{- end }}
---
# For clients that know no cluster: one Redis with all the data.
apiVersion: v1
kind: Service
metadata:
  name: {{ $s.name }}-standalone
  labels:
    {{- include "torc.labels" . | nindent 4 }}
  {{- with .Values.standaloneService.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.standaloneService.type }}
  selector:
    {{- include "torc.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: {{ ternary 6380 6379 $s.clustered }}}
{{- $memcached := dict }}
{{- range list "memcached" "memcached-tls" }}
{{- $port := include "torc.configured" (list $ (print . "-port")) | int }}
{{- if $port }}
{{- $_ := set $memcached . $port }}
{{- end }}
{{- end }}
{{- if $memcached }}
---
# For memcached's clients. It is a Service of its own so that exposing the standalone one does not expose these ports.
apiVersion: v1
kind: Service
metadata:
  name: {{ $s.name }}-memcached
  labels:
    {{- include "torc.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "torc.selector" . | nindent 4 }}
  ports:
    {{- range $name, $port := $memcached }}
    - {name: {{ $name }}, port: {{ $port }}}
    {{- end }}
{{- end }}
