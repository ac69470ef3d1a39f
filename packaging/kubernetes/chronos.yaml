# The configuration of all pods. Names and addresses differ, so statefulset.yaml sets them in the environment.
cluster:
  data_dir: /var/lib/chronos
  raft:
    address: "[::]:7000"
    # The three nodes of `peers` found a cluster once all reach each other and none has data.
    bootstrap_expect: 3
    tls:
      cert_file: /etc/chronos/tls/tls.crt
      key_file: /etc/chronos/tls/tls.key
      ca_file: /etc/chronos/tls/ca.crt

server:
  http:
    address: "[::]:8080"
  # If you raise this, raise terminationGracePeriodSeconds in statefulset.yaml by the same time.
  shutdown_timeout: 30s

auth:
  tokens_file: /etc/chronos/tokens/tokens

logging:
  format: json

security:
  strict: true
