{{- /* Refuses values that do not fit together. It makes no object. */}}

{{- $setElsewhere := dict
  "cluster.node_id" "the chart sets it"
  "cluster.data_dir" "the chart sets it"
  "cluster.raft.address" "the chart sets it"
  "cluster.raft.advertise" "the chart sets it"
  "cluster.raft.peers" "the chart sets it"
  "cluster.raft.bootstrap" "a pod that loses its volume would found a second cluster"
  "cluster.raft.bootstrap_expect" "the chart sets it"
  "cluster.raft.tls.cert_file" "use the Secret chronos-tls"
  "cluster.raft.tls.key_file" "use the Secret chronos-tls"
  "cluster.raft.tls.ca_file" "use the Secret chronos-tls"
  "server.http.address" "the chart sets it"
  "server.shutdown_timeout" "use shutdownSeconds"
  "auth.tokens_file" "use the Secret chronos-tokens"
  "secrets.key_file" "use the Secret chronos-keys"
  "agents.address" "use agents.enabled"
  "agents.public_address" "use agents.publicAddress"
  "executors.kubernetes" "use executor.namespaces and executor.options" }}
{{- range $path, $advice := $setElsewhere }}
  {{- $value := $.Values.config }}
  {{- range splitList "." $path }}
    {{- if kindIs "map" $value }}{{ $value = index $value . }}{{ else }}{{ $value = index dict . }}{{ end }}
  {{- end }}
  {{- if not (kindIs "invalid" $value) }}
    {{- fail (printf "remove config.%s; %s" $path $advice) }}
  {{- end }}
{{- end }}

{{- if and .Values.ingress.enabled (not .Values.ingress.host) }}
  {{- fail "ingress.enabled needs ingress.host, such as chronos.example.org" }}
{{- end }}
{{- if and .Values.agents.enabled (not .Values.agents.publicAddress) }}
  {{- fail "agents.enabled needs agents.publicAddress: where hosts reach the Service chronos-agents, such as chronos-agents.example.org:7100" }}
{{- end }}

{{- range $key, $value := dict "namespaces" "namespaces" "service_accounts" "serviceAccounts" "teams" "teams" "start_timeout" "options.default_start_timeout" }}
  {{- if hasKey $.Values.executor.options $key }}
    {{- fail (printf "remove executor.options.%s; use executor.%s" $key $value) }}
  {{- end }}
{{- end }}

{{- if and (include "chronos.roleNamespaces" .) (semverCompare "<1.29.0-0" .Capabilities.KubeVersion.Version) }}
  {{- fail (printf "the executor needs Kubernetes 1.29 or newer, but this is %s" .Capabilities.KubeVersion.Version) }}
{{- end }}

{{- if include "chronos.jobNamespaces" . }}
  {{- if has .Release.Namespace (include "chronos.jobNamespaces" . | splitList " ") }}
    {{- fail (printf "jobs may not run in %s, the namespace of Chronos, where they could read its keys; change executor.namespaces or executor.teams" .Release.Namespace) }}
  {{- end }}
  {{- if not (and .Values.commands.enabled .Values.commands.shareExecutorRights) }}
    {{- if .Values.commands.enabled }}
      {{- fail "commands run inside the pods of Chronos, where they could use its token to start any pod in executor.namespaces; set commands.enabled=false, or accept that with commands.shareExecutorRights=true" }}
    {{- end }}
    {{- /* A webhook could send ${file:...} of the token. /var/run is a link to /run. */}}
    {{- $references := dig "secrets" "references" list .Values.config }}
    {{- $open := not (and $references (kindIs "slice" $references)) }}
    {{- range $reference := ternary list $references $open }}
      {{- $folder := printf "%s/" (clean $reference | trimSuffix "/") }}
      {{- range list "/var/run/secrets/kubernetes.io/" "/run/secrets/kubernetes.io/" }}
        {{- $open = or $open (hasPrefix $folder .) (hasPrefix . $folder) }}
      {{- end }}
    {{- end }}
    {{- if $open }}
      {{- fail "config.secrets.references lets jobs read the pod's token in /var/run/secrets/kubernetes.io; list only other folders, such as [/etc/chronos/secrets]" }}
    {{- end }}
  {{- end }}
{{- else if .Values.executor.options }}
  {{- fail "executor.options needs executor.namespaces" }}
{{- end }}
