# How to use the chart: docs/operation/kubernetes.md. Install it once in a namespace of its own; its objects have fixed names.

# 3, 5 or 7. Before you lower it, remove the nodes from the cluster.
replicas: 3

image:
  # Build it from packaging/container/Dockerfile.
  repository: chronos
  # Empty: the version of the chart.
  tag: ""
  # Empty: the default of Kubernetes.
  pullPolicy: ""
  # Names of Secrets.
  pullSecrets: []

# The chart creates these Secrets if they are missing, and never changes or deletes them. false: you create the Secret.
# `helm template` and Argo CD cannot see which exist, so they need false for all three.
generate:
  # chronos-tls, for the links between nodes, and its authority chronos-ca.
  tls: true
  # chronos-tokens, and the administrator's token in chronos-admin.
  tokens: true
  # chronos-keys, which encrypts secret variables.
  keys: true

# false: the nodes have no key, and refuse secret variables.
secretVariables: true

# The executor `kubernetes`, which runs jobs as Kubernetes Jobs.
executor:
  # The namespaces that jobs may use; the first is the default. Chronos gets a Role in each.
  # Without any, here or in `teams`, the executor is off and the pods have no token for Kubernetes.
  namespaces: []
  # The service accounts that jobs may use there. The chart does not create them.
  serviceAccounts: [default]
  # Both lists for the jobs of a team, such as {web: {namespaces: [web-jobs], serviceAccounts: [default]}}.
  # A team without serviceAccounts gets [default]. Once one team is listed, jobs of the other teams are refused.
  teams: {}
  # false: the namespaces exist already.
  createNamespaces: true
  # The level of Pod Security Admission in the namespaces that the chart creates: restricted, baseline or privileged.
  podSecurity: baseline
  # Further keys of executors.kubernetes, such as default_start_timeout. With `kubeconfig`, the chart creates no namespace, Role or token.
  options: {}

# The executor `shell`, which runs commands inside the pods of Chronos. Commands for hosts need it too.
commands:
  enabled: true
  # Commands can read the pod's token. With the executor `kubernetes`, either disable them or accept that with true.
  shareExecutorRights: false

# Further keys of chronos.yaml: docs/reference/configuration.md. A change replaces the pods one by one.
# This becomes a ConfigMap, so write secrets as ${file:PATH}.
config:
  logging:
    format: json
  security:
    strict: true
  secrets:
    # The files that jobs may refer to. Mount them with extraVolumes.
    references: [/etc/chronos/secrets]

# How long a stopping pod waits for its commands and webhooks.
shutdownSeconds: 30

# Kubernetes does not let these change after the installation.
storage:
  size: 10Gi
  # Empty: the default class.
  className: ""

# Commands share these limits with the node.
resources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    memory: 1Gi

# The API and the web page.
service:
  type: ClusterIP
  annotations: {}

ingress:
  enabled: false
  # Such as chronos.example.org. It also sets server.public_url.
  host: ""
  className: ""
  # The Secret with the certificate of the host. Empty: the default certificate of the controller.
  tlsSecret: ""
  annotations: {}

# The port 7100 for the agents of hosts, as the Service chronos-agents.
agents:
  enabled: false
  # Where hosts reach that Service, such as chronos-agents.example.org:7100.
  publicAddress: ""
  service:
    type: LoadBalancer
    annotations: {}
    # For the type NodePort. 0: Kubernetes chooses one.
    nodePort: 0

# For the Prometheus Operator.
monitoring:
  # A ServiceMonitor. It needs a token with the role viewer in the Secret chronos-monitor.
  enabled: false
  # With it, a PrometheusRule with the alerts.
  rules: true
  # The labels that your Prometheus selects.
  labels: {}
  # Further fields of the endpoint, such as interval.
  endpoint: {}

networkPolicy:
  enabled: true
  # Who may reach the API and the port for agents, as `from` of a NetworkPolicy. Empty: all.
  apiFrom: []
  agentsFrom: []

# A drain of machines stops one pod at a time.
disruptionBudget:
  enabled: true

podLabels: {}
podAnnotations: {}
# Set runAsUser, runAsGroup and fsGroup to null where the platform assigns them.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
