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

{{/* The defaults are here and not in values.yaml, which helm upgrade --reuse-values does not read. */}}
{{- define "torc.podSecurityContext" -}}
{{- $context := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.assignedUser }}
  {{- $context = merge $context (dict "runAsUser" 637 "runAsGroup" 637 "fsGroup" 637) }}
{{- end }}
{{- range $field, $value := .Values.podSecurityContext }}
  {{- $_ := set $context $field $value }}
{{- end }}
{{- toYaml $context }}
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
