{{- $peers := list }}
{{- range $i, $address := include "lockstep.addresses" (list $ "controller" 9878) | splitList ";" }}
{{- $peers = append $peers (printf "n%d-%s" $i $address) }}
{{- end }}
{{ include "lockstep.set" (dict "root" $ "set" "controller" "daemon" "controller"
  "ports" (dict "remoting" 9878 "admin" 10878 "raft" 11878)
  "podConfig" "controllerDLegerSelfId=n$(POD_INDEX)"
  "config" (dict
    "controllerDLegerPeers" (join ";" $peers)
    "controllerStorePath" "/var/lib/lockstep/controller"
    "initialiseControllers" .Values.controller.initialise)) }}
