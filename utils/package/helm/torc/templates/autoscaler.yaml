{{- $s := include "torc.settings" . | fromYaml -}}
{{- if .Values.autoscaling.enabled -}}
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
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ .Values.autoscaling.cpuPercent }}}
  behavior:
    # Filling a new node takes CPU time too, which must not call for the next one.
    scaleUp:
      stabilizationWindowSeconds: {{ .Values.autoscaling.afterSeconds }}
      policies:
        - {type: Pods, value: 1, periodSeconds: {{ .Values.autoscaling.afterSeconds }}}
    # Idle pods may be full ones.
    scaleDown:
      selectPolicy: Disabled
{{- end }}
