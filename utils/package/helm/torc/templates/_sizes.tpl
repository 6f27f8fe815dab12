{{/* A quantity of Kubernetes, such as 500m or 2Gi, as a number. */}}
{{- define "torc.quantity" -}}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 }}
{{- $units = merge $units (dict "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976) }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $unit) (get $units $unit) }}
{{- end }}

{{/* A size of torc.conf, such as 1500mb, in bytes. Nothing if it is no size. */}}
{{- define "torc.bytes" -}}
{{- $units := dict "" 1 "b" 1 "k" 1e3 "kb" 1024 "m" 1e6 "mb" 1048576 "g" 1e9 "gb" 1073741824 }}
{{- if regexMatch "^[0-9]+[kmg]?b?$" (lower .) }}
  {{- mulf (regexFind "^[0-9]+" .) (lower . | regexFind "[a-z]*$" | get $units) }}
{{- end }}
{{- end }}

{{/* The shards that the requested cores are worth, as the server counts: one for each, or a single one below four. */}}
{{- define "torc.requestedThreads" -}}
{{- $cores := dig "requests" "cpu" 0 .Values.resources | default 0 | include "torc.quantity" | float64 | ceil | int }}
{{- ternary 1 (min $cores 64) (lt $cores 4) }}
{{- end }}

{{/* Says so if the volume is smaller than the three times maxdisk that the tier's files may take. */}}
{{- define "torc.tierShortage" -}}
{{- $maxdisk := include "torc.configured" (list . "maxdisk") }}
{{- $needed := include "torc.bytes" $maxdisk | mulf 3 }}
{{- if and (include "torc.settings" . | fromYaml).volume (gt $needed (include "torc.quantity" .Values.volume.size | float64)) }}
  {{- printf "config.maxdisk is %s, but volume.size is %s: it takes %vGi" $maxdisk .Values.volume.size (divf $needed 1073741824 | ceil | int64) }}
{{- end }}
{{- end }}
