{{/* The selector of a StatefulSet cannot change, so this must stay that of packaging/kubernetes. */}}
{{- define "chronos.selector" -}}
app.kubernetes.io/name: chronos
{{- end }}

{{- define "chronos.labels" -}}
{{ include "chronos.selector" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The metadata of an object in the release's namespace, ending in its labels. Takes (list $ NAME). */}}
{{- define "chronos.metadata" -}}
name: {{ index . 1 }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "chronos.labels" (first .) | nindent 2 }}
{{- end }}

{{/* All namespaces for jobs, separated by spaces. Empty: the executor is off. */}}
{{- define "chronos.jobNamespaces" -}}
{{- $all := .Values.executor.namespaces }}
{{- range .Values.executor.teams }}{{ $all = concat $all .namespaces }}{{ end }}
{{- uniq $all | join " " }}
{{- end }}

{{/* Those in which the pods' own service account needs rights. */}}
{{- define "chronos.roleNamespaces" -}}
{{- if not .Values.executor.options.kubeconfig }}{{ include "chronos.jobNamespaces" . }}{{ end }}
{{- end }}

{{/* chronos.yaml: the value `config`, and the keys that follow from other values. */}}
{{- define "chronos.config" -}}
{{- $own := include "chronos.ownConfig" . | fromYaml }}
{{- $defaults := dict }}
{{- if .Values.ingress.enabled }}
{{- $defaults = dict "server" (dict "public_url" (printf "https://%s" .Values.ingress.host)) }}
{{- end }}
{{- mergeOverwrite $defaults (deepCopy .Values.config) $own | toYaml }}
{{- end }}

{{- define "chronos.ownConfig" -}}
cluster:
  data_dir: /var/lib/chronos
  raft:
    address: "[::]:7000"
    bootstrap_expect: 3
    tls:
      cert_file: /etc/chronos/tls/tls.crt
      key_file: /etc/chronos/tls/tls.key
      ca_file: /etc/chronos/tls/ca.crt
server:
  http:
    address: "[::]:8080"
  shutdown_timeout: {{ int .Values.shutdownSeconds }}s
auth:
  tokens_file: /etc/chronos/tokens/tokens
{{- if .Values.secretVariables }}
secrets:
  key_file: /etc/chronos/keys/secrets.key
{{- end }}
{{- if .Values.agents.enabled }}
agents:
  address: "[::]:7100"
  public_address: {{ .Values.agents.publicAddress | quote }}
{{- end }}
{{- if or (include "chronos.jobNamespaces" .) (not .Values.commands.enabled) }}
executors:
  {{- if not .Values.commands.enabled }}
  shell: false
  {{- end }}
  {{- if include "chronos.jobNamespaces" . }}
  kubernetes:
    namespaces: {{ toJson .Values.executor.namespaces }}
    service_accounts: {{ toJson .Values.executor.serviceAccounts }}
    {{- with .Values.executor.teams }}
    teams:
      {{- range $name, $team := . }}
      {{ quote $name }}: {{ dict "namespaces" $team.namespaces "service_accounts" (dig "serviceAccounts" (list "default") $team) | toJson }}
      {{- end }}
    {{- end }}
    {{- with .Values.executor.options }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
