{{/* What all containers of a pod have in common. */}}
{{- define "torc.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{- define "torc.podEnv" -}}
- name: POD
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
{{- end }}

{{/* Takes the values of tls, and a path. A kubelet has no client certificate to show. */}}
{{- define "torc.probe" -}}
{{- if (first .).authClients -}}
exec: {command: [torc-pod, probe, {{ last . }}]}
{{- else -}}
httpGet: {path: {{ last . }}, port: http{{ if (first .).enabled }}, scheme: HTTPS{{ end }}}
{{- end }}
{{- end }}
