{{/* The DNS name of a Service. Takes (list $ SET). */}}
{{- define "lockstep.host" -}}
{{- $root := first . -}}
{{ $root.Release.Name }}-{{ last . }}.{{ $root.Release.Namespace }}.svc.{{ $root.Values.clusterDomain }}
{{- end }}

{{/* The addresses of a set's pods, separated by ";". Takes (list $ SET PORT). */}}
{{- define "lockstep.addresses" -}}
{{- $root := first . }}{{ $set := index . 1 }}{{ $port := last . -}}
{{- range $i := until (int (index $root.Values $set).replicas) -}}
{{ if $i }};{{ end }}{{ $root.Release.Name }}-{{ $set }}-{{ $i }}.{{ include "lockstep.host" (list $root $set) }}:{{ $port }}
{{- end }}
{{- end }}

{{/* A map as key=value lines. Helm would print a large number with an exponent. */}}
{{- define "lockstep.properties" -}}
{{- range $key, $value := . }}
{{ $key }}={{ if kindIs "string" $value }}{{ $value | replace "\\" "\\\\" | replace "\n" "\\n" }}{{ else }}{{ toJson $value }}{{ end }}
{{- end }}
{{- end }}
