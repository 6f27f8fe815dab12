{{- $s := include "torc.settings" . | fromYaml -}}
{{- if $s.budget -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "torc.selector" . | nindent 6 }}
{{- end }}
