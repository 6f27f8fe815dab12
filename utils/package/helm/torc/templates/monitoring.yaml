{{- $s := include "torc.settings" . | fromYaml -}}
{{- $labels := include "torc.labels" . | fromYaml -}}
{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $s.name }}
  labels:
    {{- merge dict (.Values.serviceMonitor.labels | default dict) $labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "torc.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      basicAuth:
        username: {name: {{ .Values.serviceMonitor.basicAuthSecret | quote }}, key: username}
        password: {name: {{ .Values.serviceMonitor.basicAuthSecret | quote }}, key: password}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ $s.name }}-standalone.{{ .Release.Namespace }}.svc
        ca:
          secret: {name: {{ .Values.tls.existingSecret | quote }}, key: ca.crt}
        {{- if .Values.tls.authClients }}
        cert:
          secret: {name: {{ .Values.tls.existingSecret | quote }}, key: tls.crt}
        keySecret: {name: {{ .Values.tls.existingSecret | quote }}, key: tls.key}
        {{- end }}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $s.job }}}
        # A pod keeps its name, but not its address.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
{{- /* Each metric gets this release's job, so that an alert fires once however many releases there are. */}}
{{- $job := printf `{job="%s"}` $s.job }}
{{- $rules := .Files.Get "files/torc.rules.yml" | required "files/torc.rules.yml is missing: it links to utils/monitoring" }}
{{- $rules = regexReplaceAll `\b(redis|torc)_\w+` $rules (print "${0}" $job) | replace `"}{` `", ` | replace `{job=~"torc.*"}` $job }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $s.name }}
  labels:
    {{- merge dict (.Values.prometheusRule.labels | default dict) $labels | toYaml | nindent 4 }}
spec:
  {{- $rules | fromYaml | toYaml | nindent 2 }}
{{- end }}
