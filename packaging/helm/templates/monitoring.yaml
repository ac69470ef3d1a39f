{{- if .Values.monitoring.enabled }}
{{- $endpoint := dict "port" "http" "authorization" (dict "credentials" (dict "name" "chronos-monitor" "key" "token")) }}
{{- with dig "metrics" "path" "" .Values.config }}{{ $_ := set $endpoint "path" . }}{{ end }}
{{- if dig "server" "http" "tls" "cert_file" "" .Values.config }}{{ $_ := set $endpoint "scheme" "https" }}{{ end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "chronos.metadata" (list . "chronos") | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/name # job="chronos", as in the alert rules
  selector:
    matchLabels:
      {{- include "chronos.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    {{- list (mergeOverwrite $endpoint .Values.monitoring.endpoint) | toYaml | nindent 4 }}
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "chronos.metadata" (list . "chronos") | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- .Files.Get "files/chronos.rules.yml" | nindent 2 }}
{{- end }}
{{- end }}
