{{- define "torc.scalingBehavior" -}}
{{- $byCpu := eq (include "torc.settings" . | fromYaml).scaledBy "cpu" -}}
{{- $seconds := .Values.autoscaling.afterSeconds -}}
# Filling a new node takes CPU time too, which must not call for the next one.
scaleUp:
  stabilizationWindowSeconds: {{ ternary $seconds 0 $byCpu }}
  policies:
    - {type: Pods, value: 1, periodSeconds: {{ $seconds }}}
{{- if $byCpu }}
# Idle pods may be full ones.
scaleDown:
  selectPolicy: Disabled
{{- else }}
# The cluster has waited already. The window covers a pod that was not scraped.
scaleDown:
  stabilizationWindowSeconds: 60
  policies:
    - {type: Pods, value: 1, periodSeconds: {{ $seconds }}}
{{- end }}
{{- end }}

{{- $s := include "torc.settings" . | fromYaml -}}
{{- if and .Values.autoscaling.enabled (eq $s.scaledBy "keda") -}}
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ $s.name }}}
  minReplicaCount: {{ $s.replicas }}
  maxReplicaCount: {{ .Values.autoscaling.maxReplicas }}
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: {{ .Values.autoscaling.prometheusAddress | quote }}
        query: max(torc_cluster_nodes_wanted{job="{{ $s.job }}"} > 0)
        threshold: "1"
        # Without the metric the number of pods stays as it is.
        ignoreNullValues: "false"
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        {{- include "torc.scalingBehavior" . | nindent 8 }}
{{- else if .Values.autoscaling.enabled -}}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ $s.name }}}
  minReplicas: {{ $s.replicas }}
  maxReplicas: {{ .Values.autoscaling.maxReplicas }}
  metrics:
    {{- if eq $s.scaledBy "cpu" }}
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ .Values.autoscaling.cpuPercent }}}
    {{- else }}
    # At 1 for each pod, the number of pods is the metric's value.
    - type: External
      external:
        metric:
          name: torc_cluster_nodes_wanted
          selector:
            matchLabels: {service: {{ $s.name }}-nodes}
        target: {type: AverageValue, averageValue: "1"}
    {{- end }}
  behavior:
    {{- include "torc.scalingBehavior" . | nindent 4 }}
{{- end }}
