{{/* A container's resources, without the keys that lockstep.unknownValues names. */}}
{{- define "lockstep.resources" -}}
{{ if kindIs "map" . }}{{ pick . "requests" "limits" "claims" | toJson }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{/* A Kubernetes quantity as a plain number. Prints nothing for anything else. */}}
{{- define "lockstep.quantity" -}}
{{- $quantity := include "lockstep.string" . | trim }}
{{- $number := regexFind "^[+]?([0-9]+[.]?[0-9]*|[.][0-9]+)([eE][-+]?[0-9]+)?" $quantity }}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $unit := index $units (trimPrefix $number $quantity) }}
{{- if and $number $unit }}
  {{- mulf $number $unit }}
{{- end }}
{{- end }}

{{/* Prints "true" for a memory limit below 16Mi, which must be a mistaken unit. 0 is no limit. */}}
{{- define "lockstep.tinyMemoryLimit" -}}
{{- $bytes := include "lockstep.quantity" . | float64 }}
{{- if and $bytes (lt $bytes 0x1p24) }}true{{ end }}
{{- end }}

{{/* Nine tenths of a memory limit, in bytes. Prints nothing for a tiny one. */}}
{{- define "lockstep.goMemoryLimit" -}}
{{- $bytes := include "lockstep.quantity" . }}
{{- if not $bytes }}
  {{- fail (printf "resources.limits.memory=%s is no quantity: write it like 2Gi or 512Mi" (include "lockstep.string" . | trim)) }}
{{- end }}
{{- if not (include "lockstep.tinyMemoryLimit" .) }}
  {{- mulf $bytes 0.9 | int64 }}
{{- end }}
{{- end }}

{{/*
The warnings about limits with which no pod can run, as a JSON list. Takes $.
Like unknown values, such limits are not refused.
*/}}
{{- define "lockstep.limitWarnings" -}}
{{- $warnings := list }}
{{- range $role := list "namesrv" "controller" "broker" "proxy" }}
  {{- $resources := (index $.Values $role).resources }}
  {{- if and (kindIs "map" $resources) (kindIs "map" $resources.limits) }}
    {{- range $name, $limit := $resources.limits }}
      {{- $path := printf "%s.resources.limits.%s" $role $name | quote }}
      {{- $request := "" }}
      {{- if kindIs "map" $resources.requests }}
        {{- $request = index $resources.requests $name }}
      {{- end }}
      {{- $limited := include "lockstep.quantity" $limit }}
      {{- $requested := include "lockstep.quantity" $request }}
      {{- if and (eq $name "memory") (include "lockstep.tinyMemoryLimit" $limit) }}
        {{- $cause := printf "%s is %s, which is too little for a daemon and sets no GOMEMLIMIT." $path (toJson $limit) }}
        {{- $warnings = append $warnings (print $cause " Write it like 4Gi or 4096Mi: m means thousandths of a byte, and no unit means bytes.") }}
      {{- else if and $limited $requested (lt (float64 $limited) (float64 $requested)) }}
        {{- $cause := printf "%s is %s, below the request of %s, so Kubernetes refuses these pods." $path (toJson $limit) (toJson $request) }}
        {{- $remedy := printf "Raise the limit, or lower %q, which may be the chart's default." (printf "%s.resources.requests.%s" $role $name) }}
        {{- $warnings = append $warnings (print $cause " " $remedy) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $warnings }}
{{- end }}
