apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: chronos
  labels:
    app.kubernetes.io/name: chronos
spec:
  serviceName: chronos-nodes
  replicas: 3
  # A pod is ready only with a leader, and that needs a majority, so all pods start at once. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: chronos
  template:
    metadata:
      labels:
        app.kubernetes.io/name: chronos
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # preStop (5s), server.shutdown_timeout (30s), scheduler.grace (10s), and a reserve of 30s.
      terminationGracePeriodSeconds: 75
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: chronos
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: chronos
      containers:
        - name: chronos
          image: chronos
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
              value: 0s
          ports:
            - name: http
              containerPort: 8080
            - name: raft
              containerPort: 7000
          # At start the node reads and checks all its data, which can take long.
          startupProbe:
            httpGet:
              path: /live
              port: http
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet:
              path: /live
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            # A disk that hangs can stop the API, and the node needs more than a minute to send its alert.
            failureThreshold: 12
          # Ready: the node has a leader, and its data is at most a second old.
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # Gives clients time to stop using this pod before it gets SIGTERM.
          lifecycle:
            preStop:
              exec:
                command: ["/bin/sleep", "5"]
          # Jobs share these limits with the node.
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              memory: 1Gi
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
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: 10Gi
