{{/* The name of the StatefulSet, and the beginning of all other names. */}}
{{- define "torc.name" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-torc" .Release.Name) (contains "torc" .Release.Name)) }}
{{- end }}

{{/* The values that follow the mode, and what follows from them, as YAML. */}}
{{- define "torc.settings" -}}
{{- $single := eq .Values.mode "single" }}
{{- $cache := eq .Values.mode "cache" }}
{{- $copies := .Values.copies | default (ternary 2 3 $cache) | int }}
name: {{ include "torc.name" . | quote }}
clustered: {{ not $single }}
copies: {{ ternary 1 $copies $single }}
{{- /* The pods that create the cluster. Their number does not follow replicas, so that scaling restarts no pod. */}}
founders: {{ ternary 1 (max 3 $copies) $single }}
replicas: {{ .Values.replicas | default (ternary 1 3 $single) }}
volume: {{ ternary .Values.volume.enabled (not $cache) (kindIs "bool" .Values.volume.enabled) }}
budget: {{ ternary .Values.disruptionBudget (not $single) (kindIs "bool" .Values.disruptionBudget) }}
{{- /* helm upgrade --reuse-values may bring values without it. */}}
scaledBy: {{ .Values.autoscaling.by | default "cpu" }}
policy: {{ .Values.maxmemoryPolicy | default (ternary "allkeys-s3fifo" "noeviction" $cache) }}
{{- /* Prometheus' job: alerts and dashboard expect one for each cluster. */}}
job: torc/{{ .Release.Namespace }}/{{ include "torc.name" . }}
{{- end }}

{{/* A selector cannot be changed, so this is its only label. */}}
{{- define "torc.selector" -}}
app: {{ include "torc.name" . }}
{{- end }}

{{- define "torc.labels" -}}
{{ include "torc.selector" . }}
app.kubernetes.io/name: torc
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* What an upgrade may not change, as YAML. The StatefulSet has each as an annotation. */}}
{{- define "torc.fixed" -}}
{{- $s := include "torc.settings" . | fromYaml -}}
torc/mode: {{ .Values.mode }}
{{- if $s.clustered }}
torc/copies: {{ $s.copies | quote }}
torc/tls.enabled: {{ .Values.tls.enabled | default false | quote }}
{{- end }}
{{- end }}
