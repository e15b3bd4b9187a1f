{{- if .Values.proxy.replicas }}
{{- $ports := dict "routes" 8080 "admin" 9080 }}
{{- range $i, $_ := .Values.broker.groups }}
{{- $ports = set $ports (printf "group-%d" $i) (add 8081 $i) }}
{{- end }}
{{ include "lockstep.set" (dict "root" $ "set" "proxy" "daemon" "proxy" "ports" $ports
  "config" (dict
    "namesrvAddr" (include "lockstep.addresses" (list $ "namesrv" 9876))
    "proxyHost" (include "lockstep.host" (list $ "proxy"))
    "proxyGroups" (join ";" .Values.broker.groups))) }}
{{- end }}
