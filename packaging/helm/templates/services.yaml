# Names for the pods: chronos-0.chronos-nodes and so on. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "chronos.metadata" (list . "chronos-nodes") | nindent 2 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "chronos.selector" . | nindent 4 }}
  ports:
    - name: raft
      port: 7000
      targetPort: raft
    - name: http
      port: 8080
      targetPort: http
---
# The API, on all pods that are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "chronos.metadata" (list . "chronos") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if ne .Values.service.type "ClusterIP" }}
  type: {{ .Values.service.type }}
  {{- end }}
  selector:
    {{- include "chronos.selector" . | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
{{- if .Values.agents.enabled }}
{{- $service := .Values.agents.service }}
---
# A Service of its own, so that its load balancer does not publish the API.
apiVersion: v1
kind: Service
metadata:
  {{- include "chronos.metadata" (list . "chronos-agents") | nindent 2 }}
  {{- with $service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  selector:
    {{- include "chronos.selector" . | nindent 4 }}
  ports:
    - name: agents
      port: 7100
      targetPort: agents
      {{- with $service.nodePort }}
      nodePort: {{ int . }}
      {{- end }}
{{- end }}
