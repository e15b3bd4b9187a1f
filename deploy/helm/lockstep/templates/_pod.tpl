{{/*
Lays one level of values over a pod's settings. Takes (list POD PREFIX VALUES), changes POD, and prints nothing.
Any value may be absent, because "helm upgrade --reuse-values" does not read values.yaml.
*/}}
{{- define "lockstep.overlay" -}}
{{- $pod := first . }}{{ $prefix := index . 1 }}{{ $values := last . }}
{{- range $name := list "nodeSelector" "podLabels" "podAnnotations" "podSecurityContext" "securityContext" }}
  {{- $given := index $values $name | default dict }}
  {{- if not (kindIs "map" $given) }}
    {{- fail (printf "%s%s is %s: write a map of keys and values" $prefix $name (toJson $given)) }}
  {{- end }}
  {{- range $key, $value := $given }}
    {{- if kindIs "invalid" $value }}
      {{- $_ := unset (index $pod $name) $key }}
    {{- else }}
      {{- $_ := set (index $pod $name) $key $value }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range $name := list "tolerations" "env" }}
  {{- $given := index $values $name | default list }}
  {{- if not (kindIs "slice" $given) }}
    {{- fail (printf "%s%s is %s: write a list, as in a pod" $prefix $name (toJson $given)) }}
  {{- end }}
  {{- range $entry := compact $given }}
    {{- if not (kindIs "map" $entry) }}
      {{- fail (printf "%s%s has %s: write each entry as a map, as in a pod" $prefix $name (toJson $entry)) }}
    {{- end }}
    {{- $entry = deepCopy $entry }}
    {{- if not (kindIs "invalid" $entry.value) }}
      {{- $_ := set $entry "value" (include "lockstep.string" $entry.value) }}
    {{- end }}
    {{- $_ := set $pod $name (append (index $pod $name) $entry) }}
  {{- end }}
{{- end }}
{{- with $values.priorityClassName }}
  {{- $_ := set $pod "priorityClassName" . }}
{{- end }}
{{- end }}

{{/* A value as text. Helm would print a large number with an exponent. */}}
{{- define "lockstep.string" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{/* A map whose values Kubernetes takes only as strings. */}}
{{- define "lockstep.strings" -}}
{{- $strings := dict }}
{{- range $key, $value := . }}
  {{- $_ := set $strings $key (include "lockstep.string" $value) }}
{{- end }}
{{- toJson $strings }}
{{- end }}

{{/* A security context. Kubernetes takes its ids only as numbers. */}}
{{- define "lockstep.securityContext" -}}
{{- $context := deepCopy . }}
{{- range $key, $id := pick . "runAsUser" "runAsGroup" "fsGroup" }}
  {{- $text := include "lockstep.string" $id }}
  {{- if not (regexMatch "^(0|[1-9][0-9]{0,9})$" $text) }}
    {{- fail (printf "%s=%s is no id: give a whole number such as 1000" $key $text) }}
  {{- end }}
  {{- $_ := set $context $key (int64 $text) }}
{{- end }}
{{- toJson $context }}
{{- end }}

{{/*
The entries of a container's env. Takes a dict: given (a list), resources, and namesPod (whether the arguments need the pod's name).
A name keeps its first place and takes its last value, because a variable can refer only to those before it.
*/}}
{{- define "lockstep.env" -}}
{{- $names := list }}{{ $entries := dict }}
{{- range .given }}
  {{- if not .name }}
    {{- fail (printf "env has %s: give each entry a name" (toJson .)) }}
  {{- end }}
  {{- $names = append $names (toString .name) }}
  {{- $_ := set $entries (toString .name) . }}
{{- end }}
{{- if .namesPod }}
  {{- with pick $entries "POD_NAME" "POD_INDEX" }}
    {{- fail (printf "env has %s, which the chart sets for brokers and controllers: remove it, or choose another name" (keys . | sortAlpha | first)) }}
  {{- end }}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
{{- end }}
{{- $limit := ((.resources | default dict).limits | default dict).memory }}
{{- if and $limit (not (hasKey $entries "GOMEMLIMIT")) }}
  {{- with include "lockstep.goMemoryLimit" $limit | int64 }}
- {name: GOMEMLIMIT, value: {{ quote . }}}
  {{- end }}
{{- end }}
{{- range uniq $names }}
- {{ index $entries . | toJson }}
{{- end }}
{{- end }}
