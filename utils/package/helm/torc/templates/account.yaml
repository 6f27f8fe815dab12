{{- $s := include "torc.settings" . | fromYaml -}}
{{- if $s.clustered -}}
# A pod that is stopped reads how many pods there are to be, to tell a scale-down from a restart.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ $s.name }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $s.name }}
  labels:
    {{- include "torc.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $s.name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $s.name }}}
{{- end }}
