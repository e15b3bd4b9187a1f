{{/*
The values that no template reads, on one line. Takes $.
They are not refused, because an upgrade must go on working with the values that a release has.
*/}}
{{- define "lockstep.unknownValues" -}}
{{- $ofPods := list "config" "nodeSelector" "tolerations" "priorityClassName" "podLabels" "podAnnotations" "env" "podSecurityContext" "securityContext" }}
{{- $ofDaemons := concat $ofPods (list "replicas" "resources" "storage" "storageClass") }}
{{- $sections := dict
  "namesrv" $ofDaemons
  "controller" (append $ofDaemons "initialise")
  "broker" (append $ofDaemons "groups")
  "proxy" (without $ofDaemons "storageClass")
  "external" (concat $ofPods (list "type" "host" "port" "replicas" "annotations" "sourceRanges" "trafficPolicy")) }}
{{- $top := concat $ofPods (list "global" "image" "imagePullSecrets" "clusterDomain" "storageClass" "secretName"
  "zoneLabel" "requireZones" "minHosts" "minZones") }}
{{- $unknown := list }}
{{- range $name, $value := .Values }}
  {{- if and (hasKey $sections $name) (kindIs "map" $value) }}
    {{- range $key, $inner := $value }}
      {{- if not (or (has $key (index $sections $name)) (kindIs "invalid" $inner)) }}
        {{- $unknown = append $unknown (printf "%s.%s" $name $key | quote) }}
      {{- else if and (eq $key "resources") (kindIs "map" $inner) }}
        {{- range $field, $given := omit $inner "requests" "limits" "claims" }}
          {{- if not (kindIs "invalid" $given) }}
            {{- $unknown = append $unknown (printf "%s.resources.%s" $name $field | quote) }}
          {{- end }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- else if not (or (has $name $top) (kindIs "invalid" $value)) }}
    {{- $unknown = append $unknown (quote $name) }}
  {{- end }}
{{- end }}
{{- join ", " $unknown }}
{{- end }}
