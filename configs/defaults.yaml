# The defaults that are built into the program (core/node/config/). No program reads this file. To change a value, write it into your
# chronos.yaml: configs/chronos.yaml is a sample, docs/reference/configuration.md explains every key.
#
# These defaults depend on the machine or on other keys: cluster.node_id (the host's name), cluster.raft.advertise (its address),
# cluster.raft.bootstrap (true without peers), storage.log_dir (in data_dir), plugins.directory and agents.install_directory
# (beside the program), auth.enabled (true with tokens_file, users, oidc or proxy), auth.oidc.redirect_uri (the address in the browser).

cluster:
  data_dir: ./chronos-data
  tags: {}
  raft:
    address: ""             # none: the node runs alone
    peers: []
    bootstrap_expect: 0       # off
    heartbeat_timeout: 500ms
    election_timeout: 1000ms
    snapshot_threshold: 100000
    snapshot_interval: 24h
    retain_snapshots: 3
    tls:
      cert_file: ""         # none: links between nodes are not encrypted
      key_file: ""
      ca_file: ""
      crl_file: ""

server:
  public_url: ""
  http:
    address: 127.0.0.1:8080 # loopback, because other machines could read without a token
    unix_socket: ""
    tls:
      cert_file: ""         # none: the API speaks HTTP
      key_file: ""
      client_ca_file: ""    # none: clients need no certificate
    read_timeout: 30s
    write_timeout: 30s
    idle_timeout: 60s
    max_connections: 10000
    rate_limit: 0             # no limit
    trusted_proxies: []
    max_body_bytes: 1MiB
  shutdown_timeout: 30s

storage:
  backend: lmdb
  min_free: 256MiB
  execution_retention: 168h # a week
  executions_per_job: 100
  executions_kept: 10
  executions_max_bytes: 4GiB
  trends_max_bytes: 256MiB

plugins:
  load: []

executors:
  shell: {}
  http: {}
  smtp: {}
  max_concurrent: 256
  lease_timeout: 30s

scheduler:
  timezone: UTC
  misfire_threshold: 10s    # longer than a failover, so a failover causes no missed runs
  missed_run_policy: execute_one
  catchup_window: unlimited
  catchup_limit: 100
  failover_after: auto
  clock_tolerance: 5s
  grace: 10s
  execution_timeout: auto
  default_retry_policy:
    max_attempts: 1         # no retry by default: some commands must not run twice
    initial_interval: 1s
    max_interval: 1m
    multiplier: 2.0
    jitter: 0.1

output:
  replicated_bytes: 1KiB    # small, because every node stores it
  captured_bytes: 1MiB
  retention: 168h

metrics:
  enabled: true
  path: /metrics
  jobs_max: 1000

tracing:
  otlp_endpoint: ""
  sample_rate: 1.0

logging:
  level: info
  format: text
  output: stderr

auth:
  tokens_file: ""           # none: the node's user and root need no token
  anonymous: none
  local_administrator: false
  first_sign_in: false
  audit_retention: 90d
  users: {}
  oidc:
    issuer: ""              # none: nobody signs in with OpenID Connect
    client_id: ""
    client_secret: ""
    groups_claim: groups
    scopes: ""              # by what the provider offers
    roles: {}
    people: {}
  proxy:
    secret: ""              # none: no proxy signs people in
    user_header: Remote-User
    groups_header: Remote-Groups
    groups_separator: ","
    roles: {}
    people: {}

backup:
  schedule: ""              # none
  directory: ""
  command: ""
  keep: 7
  drill: true

agents:
  address: ""               # none: no other machine can join as a host
  public_address: []        # agents.address
  socket: ""
  max_connections: 32768

secrets:
  key_file: ""              # none: variables cannot be secret
  references: []            # all but those of the node itself

security:
  strict: false
  trusted_network: false
