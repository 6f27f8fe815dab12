{{- /* Renders nothing. Fails on values that contradict one another, and names them all; the schema checks each by itself. */}}
{{- $s := include "torc.settings" . | fromYaml }}
{{- $v := .Values }}
{{- $causes := list }}
{{- /* `lookup` finds nothing in `helm template`. */}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $s.name | dig "metadata" "annotations" dict }}

{{- if eq (toString $v.enabled) "false" }}
  {{- $causes = append $causes "enabled is false, but the chart is rendered: it takes a parent chart whose dependency has this value as its condition" }}
{{- end }}

{{- /* Kubernetes appends 11 characters to make a label of at most 63. */}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" $s.name) }}
  {{- $causes = append $causes (printf "the name %s must begin with a letter, and have no dot and at most 52 characters: choose another release name, or fullnameOverride" $s.name) }}
{{- end }}

{{- if $s.clustered }}
  {{- if lt (int $s.replicas) (int $s.copies) }}
    {{- $causes = append $causes (printf "replicas is %v, but copies is %v: each copy needs a pod of its own" $s.replicas $s.copies) }}
  {{- else if lt (int $s.replicas) 3 }}
    {{- $causes = append $causes (printf "replicas is %v, but mode %s needs 3 or more to outlast the loss of one: for one pod, set mode to single" $s.replicas $v.mode) }}
  {{- end }}
  {{- if and (eq $v.mode "cluster") (not $s.volume) }}
    {{- $causes = append $causes "volume.enabled is false, but mode cluster keeps its data on volumes: for none, set mode to cache" }}
  {{- end }}
  {{- if and (eq $v.mode "cache") $s.volume }}
    {{- $causes = append $causes "volume.enabled is true, but mode cache writes nothing to disk: set mode to cluster, with a maxmemoryPolicy that evicts" }}
  {{- end }}
{{- else }}
  {{- if gt (int $s.replicas) 1 }}
    {{- $causes = append $causes (printf "replicas is %v, but mode single is one server: the pods would have different data" $s.replicas) }}
  {{- end }}
  {{- if gt (int $v.copies) 1 }}
    {{- $causes = append $causes (printf "copies is %v, but mode single has one copy" $v.copies) }}
  {{- end }}
  {{- if $v.autoscaling.enabled }}
    {{- $causes = append $causes "autoscaling.enabled is true, but mode single is one server" }}
  {{- end }}
  {{- if $s.budget }}
    {{- $causes = append $causes "disruptionBudget is true, but mode single has no second pod to keep running" }}
  {{- end }}
{{- end }}

{{- if not $s.volume }}
  {{- if $v.durability }}
    {{- $causes = append $causes (printf "durability is %s, but there is no volume to write to (mode, volume.enabled)" $v.durability) }}
  {{- end }}
  {{- if $v.volume.storageClass }}
    {{- $causes = append $causes "volume.storageClass is set, but there is no volume (mode, volume.enabled)" }}
  {{- end }}
{{- end }}

{{- $limit := dig "limits" "memory" "" $v.resources }}
{{- if hasSuffix "%" $v.maxmemory }}
  {{- if not $limit }}
    {{- $causes = append $causes (printf "maxmemory is %s, but resources.limits.memory is not set: each pod would take that share of its machine" $v.maxmemory) }}
  {{- else if gt (trimSuffix "%" $v.maxmemory | atoi) 75 }}
    {{- $causes = append $causes (printf "maxmemory is %s of resources.limits.memory, but the server needs a third more than maxmemory: at most 75%%" $v.maxmemory) }}
  {{- end }}
{{- else if $limit }}
  {{- $needed := include "torc.bytes" $v.maxmemory | mulf 1.33 | addf 2e7 }}
  {{- if gt $needed (include "torc.quantity" $limit | float64) }}
    {{- $causes = append $causes (printf "maxmemory is %s, but resources.limits.memory is %s: it takes %vMi" $v.maxmemory $limit (divf $needed 1048576 | ceil | int64)) }}
  {{- end }}
{{- end }}

{{- range $resource, $most := $v.resources.limits }}
  {{- $request := get ($v.resources.requests | default dict) $resource }}
  {{- if and $most $request (gt (include "torc.quantity" $request | float64) (include "torc.quantity" $most | float64)) }}
    {{- $causes = append $causes (printf "resources.requests.%s is %v, but resources.limits.%s is %v: lower the request too" $resource $request $resource $most) }}
  {{- end }}
{{- end }}

{{- $context := include "torc.podSecurityContext" . | fromYaml }}
{{- if and $context.runAsNonRoot (eq (toString $context.runAsUser) "0") }}
  {{- $causes = append $causes "podSecurityContext.runAsUser is 0, but runAsNonRoot is true" }}
{{- end }}
{{- if $v.assignedUser }}
  {{- range $field, $_ := pick $context "runAsUser" "runAsGroup" "fsGroup" }}
    {{- $causes = append $causes (printf "podSecurityContext.%s is set, but assignedUser is true" $field) }}
  {{- end }}
{{- end }}

{{- if and $v.tls.enabled (not $v.tls.existingSecret) }}
  {{- $causes = append $causes "tls.enabled is true, but tls.existingSecret names no Secret with the certificates" }}
{{- end }}
{{- if and (not $v.tls.enabled) (or $v.tls.existingSecret $v.tls.authClients) }}
  {{- $causes = append $causes "tls.existingSecret or tls.authClients is set, but tls.enabled is false: nothing would be encrypted" }}
{{- end }}

{{- if and $v.autoscaling.enabled $s.clustered }}
  {{- if le (int $v.autoscaling.maxReplicas) (int $s.replicas) }}
    {{- $causes = append $causes (printf "autoscaling.maxReplicas is %v, but replicas is %v: there is no room to grow" $v.autoscaling.maxReplicas $s.replicas) }}
  {{- end }}
  {{- if and (eq $s.scaledBy "keda") (not $v.autoscaling.prometheusAddress) }}
    {{- $causes = append $causes "autoscaling.by is keda, but autoscaling.prometheusAddress is not set" }}
  {{- end }}
  {{- if and (ne $s.scaledBy "keda") $v.autoscaling.prometheusAddress }}
    {{- $causes = append $causes (printf "autoscaling.prometheusAddress is set, but autoscaling.by is %s" $s.scaledBy) }}
  {{- end }}
  {{- if and (eq $s.scaledBy "keda") (not $v.serviceMonitor.enabled) }}
    {{- $causes = append $causes "autoscaling.by is keda, but serviceMonitor.enabled is false: Prometheus would not have the metric" }}
  {{- end }}
  {{- if and (eq $s.scaledBy "cpu") (not (or (dig "requests" "cpu" "" $v.resources) (dig "limits" "cpu" "" $v.resources))) }}
    {{- $causes = append $causes "autoscaling.cpuPercent is a share of resources.requests.cpu, which is not set" }}
  {{- end }}
{{- end }}

{{- if and $v.serviceMonitor.enabled (not $v.serviceMonitor.basicAuthSecret) }}
  {{- $causes = append $causes "serviceMonitor.enabled is true, but serviceMonitor.basicAuthSecret is not set: /metrics needs a password" }}
{{- end }}
{{- if and $v.prometheusRule.enabled (not $v.serviceMonitor.enabled) }}
  {{- $causes = append $causes "prometheusRule.enabled is true, but serviceMonitor.enabled is false: the alerts would have no metrics" }}
{{- end }}

{{- range $label, $_ := $v.podLabels }}
  {{- if hasKey (include "torc.labels" $ | fromYaml) $label }}
    {{- $causes = append $causes (printf "podLabels.%s is set by the chart" $label) }}
  {{- end }}
{{- end }}

{{- $own := list "cluster-enabled" "cluster-port" "cluster-zone" "availability-zone" "cluster-announce-ip" "tls-port" "tls-cluster" "tls-http" "daemonize" }}
{{- range include "torc.directives" . | splitList "\n" }}
  {{- $own = append $own (splitList " " . | first) }}
{{- end }}
{{- range $directive, $_ := $v.config }}
  {{- if has $directive (list "requirepass" "cluster-secret" "cluster-secret-accepted") }}
    {{- $causes = append $causes (printf "config.%s would be stored in a ConfigMap: put it into the Secret (existingSecret)" $directive) }}
  {{- else if has $directive $own }}
    {{- $causes = append $causes (printf "config.%s is set by the chart, from its other values" $directive) }}
  {{- else if and (hasPrefix "cluster-" $directive) (not $s.clustered) }}
    {{- $causes = append $causes (printf "config.%s is set, but mode single is no cluster" $directive) }}
  {{- end }}
{{- end }}

{{- $taken := ternary (list 6379 6380 8080 16379) (list 6379 8080) $s.clustered }}
{{- range $directive := list "memcached-port" "memcached-tls-port" "cluster-replica-port" "cluster-replica-tls-port" "sentinel-port" "sentinel-tls-port" }}
  {{- $port := include "torc.configured" (list $ $directive) | default "0" }}
  {{- if or (not (regexMatch "^[0-9]+$" $port)) (gt (atoi $port) 65535) }}
    {{- $causes = append $causes (printf "config.%s is %s, which is no port" $directive $port) }}
  {{- else if has (atoi $port) $taken }}
    {{- $causes = append $causes (printf "config.%s is %s, which is taken by another of the pod's ports" $directive $port) }}
  {{- else if atoi $port }}
    {{- $taken = append $taken (atoi $port) }}
    {{- if and (contains "-tls-" $directive) (not $v.tls.enabled) }}
      {{- $causes = append $causes (printf "config.%s is set, but tls.enabled is false" $directive) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- $maxdisk := include "torc.configured" (list . "maxdisk") | default "0" }}
{{- if not (include "torc.bytes" $maxdisk) }}
  {{- $causes = append $causes (printf "config.maxdisk is %s, which is no size of torc.conf, such as 80gb" $maxdisk) }}
{{- end }}

{{- /* The volumes of a release that is installed may have been enlarged, or others added. */}}
{{- if not $installed }}
  {{- if and $s.volume (gt (include "torc.bytes" $maxdisk | float64) (include "torc.quantity" $v.volume.size | float64)) }}
    {{- $causes = append $causes (include "torc.tierShortage" .) }}
  {{- end }}
  {{- range $directive := list "tier-dir" "logfile" "unixsocket" }}
    {{- $path := include "torc.configured" (list $ $directive) }}
    {{- if and (isAbs $path) (not (regexMatch "^/(var/lib/torc|dev|proc)(/|$)" $path)) }}
      {{- $causes = append $causes (printf "config.%s is %s, but a pod can write only in /var/lib/torc" $directive $path) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- range $key, $value := include "torc.fixed" . | fromYaml }}
  {{- if and (hasKey $installed $key) (ne (get $installed $key) $value) }}
    {{- $causes = append $causes (printf "%s is %s, but was installed as %s and cannot be changed pod by pod: install a second release, and import the data" (trimPrefix "torc/" $key) $value (get $installed $key)) }}
  {{- end }}
{{- end }}

{{- if $causes }}
  {{- fail (printf "\n- %s" (join "\n- " $causes)) }}
{{- end }}
