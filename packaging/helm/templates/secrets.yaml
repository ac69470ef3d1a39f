{{- /*
Creates the Secrets that are missing. They are hooks, so they are no part of the release: an upgrade, a rollback and an uninstall
leave them alone, also after the user has changed them.
*/}}
{{- define "chronos.secret" }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "chronos.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
data:
  {{- range $key, $value := last . }}
  {{ $key }}: {{ b64enc $value }}
  {{- end }}
{{- end }}

{{- $namespace := .Release.Namespace }}
{{- $generate := .Values.generate }}
{{- $keys := and $generate.keys .Values.secretVariables }}

{{- /* With a cluster even an empty list is an object. Without one, each rendering would replace the keys. */}}
{{- if and (or $generate.tls $generate.tokens $keys) (not (lookup "v1" "ServiceAccount" $namespace "")) }}
  {{- fail "without a cluster the chart cannot see which Secrets exist, and would replace the keys each time; create the Secrets yourself and set generate.tls, generate.tokens and generate.keys to false (docs/operation/kubernetes.md, \"GitOps\"), or use --dry-run=server" }}
{{- end }}

{{- if and $generate.tls (not (lookup "v1" "Secret" $namespace "chronos-tls")) }}
  {{- $authority := "" }}
  {{- with lookup "v1" "Secret" $namespace "chronos-ca" }}
    {{- $authority = buildCustomCert (index .data "ca.crt") (index .data "ca.key") }}
  {{- else }}
    {{- $authority = genCA "chronos nodes" 7300 }}
    {{- include "chronos.secret" (list $ "chronos-ca" (dict "ca.crt" $authority.Cert "ca.key" $authority.Key)) }}
  {{- end }}
  {{- $names := list }}
  {{- range until 7 }}
    {{- $names = concat $names (list (printf "chronos-%d" .) (printf "chronos-%d.chronos-nodes" .)) }}
  {{- end }}
  {{- $nodes := genSignedCert "chronos" nil $names 3650 $authority }}
  {{- include "chronos.secret" (list $ "chronos-tls" (dict "tls.crt" $nodes.Cert "tls.key" $nodes.Key "ca.crt" $authority.Cert)) }}
{{- end }}

{{- /* The pods mount only the digest. */}}
{{- if and $generate.tokens (not (lookup "v1" "Secret" $namespace "chronos-tokens")) }}
  {{- $token := randAlphaNum 48 }}
  {{- include "chronos.secret" (list $ "chronos-admin" (dict "token" $token)) }}
  {{- include "chronos.secret" (list $ "chronos-tokens" (dict "tokens" (printf "admin:%s\n" (sha256sum $token)))) }}
{{- end }}

{{- if and $keys (not (lookup "v1" "Secret" $namespace "chronos-keys")) }}
  {{- range dig "spec" "template" "spec" "volumes" list (lookup "apps/v1" "StatefulSet" $namespace "chronos") }}
    {{- if eq .name "keys" }}
      {{- fail "the Secret chronos-keys is missing, and a new key cannot decrypt the secret variables; create it again from your copy" }}
    {{- end }}
  {{- end }}
  {{- include "chronos.secret" (list $ "chronos-keys" (dict "secrets.key" (printf "%s\n" (randBytes 64 | sha256sum)))) }}
{{- end }}
