{{- $https := dig "server" "http" "tls" "cert_file" "" .Values.config }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "chronos.metadata" (list . "chronos") | nindent 2 }}
spec:
  serviceName: chronos-nodes
  replicas: {{ int .Values.replicas }}
  # A pod is ready only with a leader, and that needs a majority, so all pods start at once. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "chronos.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "chronos.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        # A changed configuration replaces the pods. The nodes read changed Secrets while they run.
        checksum/config: {{ print (include "chronos.config" .) (.Files.Get "files/start.sh") | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- if include "chronos.roleNamespaces" . }}
      serviceAccountName: chronos
      {{- end }}
      automountServiceAccountToken: {{ not (empty (include "chronos.roleNamespaces" .)) }}
      enableServiceLinks: false
      # preStop (5s), server.shutdown_timeout, scheduler.grace (10s), and a reserve of 30s.
      terminationGracePeriodSeconds: {{ add .Values.shutdownSeconds 45 }}
      {{- with .Values.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "chronos.selector" . | nindent 14 }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "chronos.selector" . | nindent 14 }}
      containers:
        - name: chronos
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          {{- with .Values.image.pullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          # tini collects the processes that jobs leave behind.
          command: ["/usr/bin/tini", "--", "/bin/sh", "/etc/chronos/config/start.sh"]
          env:
            - name: CHRONOS_CLUSTER_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: CHRONOS_CLUSTER_RAFT_ADVERTISE
              value: $(CHRONOS_CLUSTER_NODE_ID).chronos-nodes:7000
            # A node without data asks these nodes to admit it. Pods beyond the first three ask the same ones.
            - name: CHRONOS_CLUSTER_RAFT_PEERS
              value: chronos-0.chronos-nodes:7000,chronos-1.chronos-nodes:7000,chronos-2.chronos-nodes:7000
            # All pods have the same image, so a command need not wait for its pod. Version 0.6.0 would refuse this key in the file.
            - name: CHRONOS_SCHEDULER_FAILOVER_AFTER
              value: {{ dig "scheduler" "failover_after" "0s" (.Values.config | default dict) | quote }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
            - name: raft
              containerPort: 7000
            {{- if .Values.agents.enabled }}
            - name: agents
              containerPort: 7100
            {{- end }}
          # At start the node reads and checks all its data, which can take long.
          startupProbe:
            httpGet:
              path: /live
              port: http
              {{- if $https }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet:
              path: /live
              port: http
              {{- if $https }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 10
            timeoutSeconds: 5
            # A disk that hangs can stop the API, and the node needs more than a minute to send its alert.
            failureThreshold: 12
          # Ready: the node has a leader, and its data is at most a second old.
          readinessProbe:
            httpGet:
              path: /ready
              port: http
              {{- if $https }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # Gives clients time to stop using this pod before it gets SIGTERM.
          lifecycle:
            preStop:
              exec:
                command: ["/bin/sleep", "5"]
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: data
              mountPath: /var/lib/chronos
            - name: config
              mountPath: /etc/chronos/config
              readOnly: true
            - name: tokens
              mountPath: /etc/chronos/tokens
              readOnly: true
            - name: tls
              mountPath: /etc/chronos/tls
              readOnly: true
            - name: tmp
              mountPath: /tmp
            {{- if .Values.secretVariables }}
            - name: keys
              mountPath: /etc/chronos/keys
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: chronos-config
        # Only digests (auth.tokens_file). Jobs can read this file, so it must hold no token.
        - name: tokens
          secret:
            secretName: chronos-tokens
            defaultMode: 0440
            items:
              - key: tokens
                path: tokens
        # tls.crt, tls.key, ca.crt: one certificate with the names of all pods.
        - name: tls
          secret:
            secretName: chronos-tls
            defaultMode: 0440
        - name: tmp
          emptyDir: {}
        {{- if .Values.secretVariables }}
        - name: keys
          secret:
            secretName: chronos-keys
            defaultMode: 0440
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
