{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "chronos.metadata" (list . "chronos") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "chronos.selector" . | nindent 6 }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "chronos.selector" . | nindent 14 }}
      ports:
        - protocol: TCP
          port: raft
    - ports:
        - protocol: TCP
          port: http
      {{- with .Values.networkPolicy.apiFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if .Values.agents.enabled }}
    - ports:
        - protocol: TCP
          port: agents
      {{- with .Values.networkPolicy.agentsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
