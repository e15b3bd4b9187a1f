{{ include "lockstep.set" (dict "root" $ "set" "namesrv" "daemon" "namesrv"
  "ports" (dict "remoting" 9876 "admin" 10876)
  "config" (dict "kvConfigPath" "/var/lib/lockstep/kvConfig.json")) }}
