{{- if include "chronos.roleNamespaces" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "chronos.metadata" (list . "chronos") | nindent 2 }}
automountServiceAccountToken: false
{{- /* Two installations may share a namespace for jobs. */}}
{{- $name := printf "chronos-executor-%s" .Release.Namespace }}
{{- range $namespace := include "chronos.roleNamespaces" . | splitList " " }}
{{- if and $.Values.executor.createNamespaces (ne $namespace "default") }}
---
apiVersion: v1
kind: Namespace
metadata:
  name: {{ quote $namespace }}
  labels:
    {{- include "chronos.labels" $ | nindent 4 }}
    pod-security.kubernetes.io/enforce: {{ $.Values.executor.podSecurity }}
  annotations:
    helm.sh/resource-policy: keep # it holds the Secrets and volumes of jobs
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "chronos.labels" $ | nindent 4 }}
rules:
  {{- $.Files.Get "files/rights.yaml" | fromYamlArray | toYaml | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels:
    {{- include "chronos.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: chronos
    namespace: {{ quote $.Release.Namespace }}
{{- end }}
{{- end }}
