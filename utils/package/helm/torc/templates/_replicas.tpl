{{/*
The StatefulSet's spec.replicas, or nothing if the field is left to the autoscaler.

A rollback applies a stored manifest without rendering it again, so a number in it overrules the autoscaler. But when Helm drops a
field that it has set, Kubernetes resets it, here to one pod. So with autoscaling the manifest has the present number only while
dropping it is not known to be safe. It is safe if the last manifest had none (the annotation torc/replicas), or if Helm applies on
the server's side and is not the field's only owner.
*/}}
{{- define "torc.replicas" -}}
{{- $s := include "torc.settings" . | fromYaml }}
{{- if not .Values.autoscaling.enabled }}
  {{- $s.replicas }}
{{- else }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $s.name }}
    {{- $helmOperations := list }}
    {{- $helmOwns := false }}
    {{- $anotherOwns := false }}
    {{- range .metadata.managedFields }}
      {{- $owns := hasKey (dig "fieldsV1" "f:spec" dict .) "f:replicas" }}
      {{- if contains "helm" .manager }}
        {{- $helmOperations = append $helmOperations .operation }}
        {{- $helmOwns = or $helmOwns $owns }}
      {{- else if or (eq .operation "Apply") .subresource }}
        {{- $anotherOwns = or $anotherOwns $owns }}
      {{- end }}
    {{- end }}
    {{- $isServerSide := and (has "Apply" $helmOperations) (not (has "Update" $helmOperations)) }}
    {{- $wasLeftOut := dig "annotations" "torc/replicas" "" .metadata }}
    {{- if not (or $wasLeftOut (and $isServerSide (or $anotherOwns (not $helmOwns)))) }}
      {{- .spec.replicas }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
