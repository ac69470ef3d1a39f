apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "chronos.metadata" (list . "chronos-config") | nindent 2 }}
data:
  chronos.yaml: |
    {{- include "chronos.config" . | nindent 4 }}
  start.sh: |
    {{- .Files.Get "files/start.sh" | trim | nindent 4 }}
