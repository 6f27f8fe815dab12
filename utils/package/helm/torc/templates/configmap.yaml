apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "torc.name" . }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
data:
  torc.conf: |
    {{- include "torc.config" . | nindent 4 }}
