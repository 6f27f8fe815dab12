{{/* The directives that the chart sets. `config` may not repeat them. */}}
{{- define "torc.directives" -}}
{{- $s := include "torc.settings" . | fromYaml -}}
{{- $tls := .Values.tls.enabled -}}
include /etc/torc/secret/secret.conf
{{- if $s.clustered }}
cluster-enabled yes
cluster-nodes{{ range until (int $s.founders) }} {{ $s.name }}-{{ . }}.{{ $s.name }}-nodes:6379{{ end }}
{{- /* If all founders come back empty, these pods tell them of the cluster, and they create no second one. */}}
cluster-join{{ range until 3 }} {{ $s.name }}-{{ add $s.founders . }}.{{ $s.name }}-nodes:6379{{ end }}
cluster-copies {{ $s.copies }}
cluster-durability {{ ternary (.Values.durability | default "os") "none" $s.volume }}
{{ ternary "standalone-tls-port" "standalone-port" $tls }} 6380
{{- else if $s.volume }}
appendonly yes
appendfsync {{ ternary "always" "everysec" (eq (toString .Values.durability) "disk") }}
{{- else }}
appendonly no
save ""
{{- end }}
{{- if $tls }}
port 0
tls-port 6379
tls-cert-file /etc/torc/tls/tls.crt
tls-key-file /etc/torc/tls/tls.key
tls-ca-cert-file /etc/torc/tls/ca.crt
tls-auto-reload-interval 60
tls-auth-clients {{ ternary "yes" "no" .Values.tls.authClients }}
tls-http yes
{{- if $s.clustered }}
tls-cluster yes
{{- end }}
{{- else }}
port 6379
{{- end }}
http-port 8080
bind * -::*
dir /var/lib/torc
maxmemory {{ .Values.maxmemory }}
maxmemory-policy {{ $s.policy }}
{{- end }}

{{/* torc.conf: those, then `config` over the defaults of the mode. */}}
{{- define "torc.config" -}}
{{ include "torc.directives" . }}
{{- $config := dict }}
{{- /* A pod that restarts must not be replaced while it waits for DNS, or for its volume. */}}
{{- if eq .Values.mode "cache" }}
{{- $config = dict "cluster-on-quorum-loss" "empty" "cluster-replace-after" 60 }}
{{- else if eq .Values.mode "cluster" }}
{{- $config = dict "cluster-replace-after" 120 }}
{{- end }}
{{- /* The server sees a limit, but not a request: it would start a shard for each core of the machine. */}}
{{- if not (dig "limits" "cpu" "" .Values.resources) }}
{{- $_ := set $config "threads" (include "torc.requestedThreads" .) }}
{{- end }}
{{- range $directive, $value := .Values.config }}
{{- $_ := set $config $directive $value }}
{{- end }}
{{- range $directive, $value := $config }}
{{- range ternary $value (list $value) (kindIs "slice" $value) }}
{{- /* YAML reads yes and no as booleans, and Helm prints large numbers with an exponent. */}}
{{- if kindIs "bool" . }}
{{ $directive }} {{ ternary "yes" "no" . }}
{{- else if kindIs "string" . }}
{{ $directive }} {{ . | default `""` }}
{{- else }}
{{ $directive }} {{ int64 . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes the chart and a directive. The value that it has in torc.conf, without quotes, or nothing. */}}
{{- define "torc.configured" -}}
{{- $lines := regexFindAll (printf "(?m)^%s .*" (last .)) (include "torc.config" (first .)) -1 }}
{{- last $lines | default "" | trimPrefix (last .) | trim | trimAll `"'` }}
{{- end }}
