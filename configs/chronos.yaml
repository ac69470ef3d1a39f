# The packages install this file as /etc/chronos/chronos.yaml: one node, on loopback. Every key has a default. Lines such as "#key: value"
# show the default, or an example if there is none. chronos.yaml(5) and docs/reference/configuration.md explain every key.
# Check your changes with `chronos config validate -f FILE`, then restart the service.

# Durations: 500ms, 30s, 5m, 1h30m, 7d. Sizes: 64KiB, 256MiB, 4GiB. Indentation is by spaces.

cluster:
  # Name of this node, unique in the cluster. Do not change it later: the data belongs to this name.
  node_id: chronos-1
  # Folder for everything that the node stores.
  data_dir: /var/lib/chronos
  # Tags that jobs can match with `placement`, for example {disk: ssd}; at most 16.
  #tags: {}
  raft:
    # The address on which this node listens for the other nodes. Without it the node runs alone.
    #address: 10.0.0.1:7000
    # The address at which the other nodes reach this one, if it differs (behind a proxy, or with address 0.0.0.0). Host names work.
    #advertise: chronos-1.example.org:7000
    # A node without a cluster asks these nodes to admit it.
    #peers: []
    # Found a new cluster with this node, if it has no data. Default: true without peers, else false.
    #bootstrap: true
    # Or use one file for all nodes, and set this to the number of nodes in `peers`. They form a cluster once all reach each other and
    # none has data. 0: off.
    #bootstrap_expect: 0
    # heartbeat_timeout must be at most half of election_timeout.
    #heartbeat_timeout: 500ms
    #election_timeout: 1000ms
    # The node writes a snapshot after this many log entries or this time, and keeps this many.
    #snapshot_threshold: 100000
    #snapshot_interval: 24h
    #retain_snapshots: 3
    # Certificates encrypt the links between nodes. Set cert_file, key_file and ca_file, on all nodes. crl_file is optional.
    #tls:
      #cert_file: /etc/chronos/server.crt
      #key_file: /etc/chronos/server.key
      #ca_file: /etc/chronos/ca.crt
      #crl_file: /etc/chronos/ca.crl

server:
  http:
    # All IPv4 addresses: ":8080". An IPv6 address: "[::1]:8080". Set up tokens (auth) before you leave loopback.
    address: 127.0.0.1:8080
    # The API also listens on this Unix socket.
    #unix_socket: /run/chronos/chronos.sock
    # Certificate and key: the port then speaks HTTPS only. With client_ca_file, clients need a certificate, too. Changed files take
    # effect by themselves.
    #tls:
      #cert_file: /etc/chronos/https.crt
      #key_file: /etc/chronos/https.key
      #client_ca_file: /etc/chronos/clients.crt
    # Longest time to receive a request, to wait for a client that reads nothing, and to keep an idle connection.
    #read_timeout: 30s
    #write_timeout: 30s
    #idle_timeout: 60s
    # Limit of concurrent connections, and the largest request body.
    #max_connections: 10000
    #max_body_bytes: 1MiB
    # Requests per second for each token, or address without one. 0: no limit.
    #rate_limit: 0
    # Reverse proxies whose X-Forwarded-For names the client, such as [127.0.0.1, 10.0.0.0/24].
    #trusted_proxies: []
  # Where people reach the web page. Messages link to it, and ping URLs begin with it.
  #public_url: https://chronos.example.com
  # When the node stops, runs get this time to end. Then they are cancelled, and count as lost.
  #shutdown_timeout: 30s

storage:
  # lmdb or sqlite.
  #backend: lmdb
  # Options of the chosen backend.
  #lmdb: {}
  # Put the Raft log on a disk of its own for faster writes.
  #log_dir: /var/lib/chronos/log
  # With less free space than this, the node refuses changes with 503.
  #min_free: 256MiB
  # Finished runs are deleted beyond this age, this number for each job, or this size of all together.
  #execution_retention: 168h
  #executions_per_job: 100
  #executions_kept: 10
  #executions_max_bytes: 4GiB
  # Trends reach back 400 days, or less if they exceed this size.
  #trends_max_bytes: 256MiB

plugins:
  # Folder of the plugins. Default: ../lib/chronos/plugins, relative to the program.
  #directory: /usr/lib/chronos/plugins
  # More plugins: {path: my_executor.so, sha256: <64 digits>}. A file name alone is looked up in the folder above.
  #load: []

executors:
  # Options of each executor. shell, http and smtp are loaded by default; `http: false` turns one off.
  #shell:
    # Jobs may run as these users of the machine.
    #allowed_users: []
    # Defaults for jobs: user (one of allowed_users), group, nice, umask, cwd, limits, streams, syslog.
    #defaults: {}
  #http: {}
  # Limit of concurrent runs on this node. Others wait.
  #max_concurrent: 256
  # After this time without a heartbeat, a node counts as lost, and its runs move to other nodes.
  #lease_timeout: 30s

scheduler:
  # Time zone of jobs that name none, for example Europe/Berlin. Without this key, a new cluster takes that of its first node.
  #timezone: UTC
  # A run that is later than this counts as missed. The policy then decides: execute_one (only the latest runs), execute_all (the newest
  # ones run, at most catchup_limit) or ignore.
  #misfire_threshold: 10s
  #missed_run_policy: execute_one
  # Missed runs older than catchup_window are dropped under every policy.
  #catchup_window: unlimited
  #catchup_limit: 100
  # How long a command waits for a node that is down or drained. auto is 5m, but 0s for frequent jobs and manual runs.
  #failover_after: auto
  # Largest clock skew between the leader's clock and the median of all nodes' clocks.
  #clock_tolerance: 5s
  # A cancelled run has this time to end before it is killed.
  #grace: 10s
  # Timeout of jobs that set no `timeout`. `auto` is no limit for commands, and one hour for webhooks.
  #execution_timeout: auto
  # Retries of jobs that set no `retry_policy`: attempts in total (1: no retry), first and longest wait, backoff factor, and the
  # random share of each wait (jitter).
  #default_retry_policy:
    #max_attempts: 1
    #initial_interval: 1s
    #max_interval: 1m
    #multiplier: 2.0
    #jitter: 0.1

output:
  # Output of a run that every node keeps (its beginning and end), and that the node which ran it keeps.
  #replicated_bytes: 1KiB
  #captured_bytes: 1MiB
  #retention: 168h

metrics:
  # Metrics for Prometheus, and their path.
  #enabled: true
  #path: /metrics
  # Number of jobs that have metrics of their own: first those with the tag metrics=true, then the oldest ones.
  #jobs_max: 1000

tracing:
  # A collector for OpenTelemetry gets the traces of runs, or of this share of them.
  #otlp_endpoint: http://127.0.0.1:4318
  #sample_rate: 1.0

logging:
  # level: debug, info, warn or error. format: text or json. output: stderr, stdout or the path of a file.
  #level: info
  #format: text
  #output: stderr

auth:
  # Tokens for the API, one line each (`chronosctl token generate NAME`). A change takes effect by itself. Without this file
  # the node's user and root need no token. The packages set it in installation.yaml beside this file.
  #tokens_file: /etc/chronos/tokens
  #enabled: true
  # Rights without a token: none or read.
  #anonymous: none
  # Root and the daemon's user need no token on the Unix socket.
  #local_administrator: false
  # While a node has no peers, tokens or data, each start logs a link that signs in once.
  #first_sign_in: false
  # Age at which a row of the audit log is deleted.
  #audit_retention: 90d
  # People who sign in with a password; `chronosctl token password NAME` makes a line. After a change: `systemctl reload chronos`.
  #users:
    #ana: {password_hash: $y$j9T$OjFsfbA5sQLKo1eY7/ARM/$q0JbcX80/dKvZTnev8Q6e7hvy1dYURtmsMAoEFNG6OB, role: viewer}
  # Accounts of an identity provider with OpenID Connect, and the role of each group.
  #oidc:
    #issuer: https://id.example.org/realms/staff
    #client_id: chronos
    #client_secret: change-me
    #groups_claim: groups
    #scopes: profile email groups
    #roles: {ops: administrator, staff: viewer, web-devs: {role: editor, tags: {team: web}}}
    #people: {ana@example.org: editor}
    #redirect_uri: https://chronos.example.org/api/v1/session/oidc/callback
  # People whom an authenticating proxy names, as for LDAP. It needs server.http.trusted_proxies, a secret from
  # `openssl rand -hex 32`, and `roles` or `people`. With a secret in it, this file must not be readable by jobs.
  #proxy:
    #secret: ""
    #user_header: Remote-User
    #groups_header: Remote-Groups
    #groups_separator: ","
    #roles: {}
    #people: {}

backup:
  # The leader makes a backup of the cluster at these times, in `directory`, through a command that gets it on standard input, or
  # both. Write the same on all nodes.
  #schedule: "15 3 * * *"
  #directory: /srv/backup
  #command: aws s3 cp - "s3://backups/$BACKUP_NAME"
  # Number of backups to keep in `directory`.
  #keep: 7
  # Restore each new backup in a temporary node, to see that it works.
  #drill: true

agents:
  # Machines with an agent connect here, and run jobs without being nodes. The links always have TLS.
  #address: 0.0.0.0:7100
  # Where agents reach this node, or the load balancer in front of all nodes.
  #public_address: chronos-1.example.org:7100
  # For `chronos agent join --local`. The service of the package sets it.
  #socket: /run/chronos/agents.sock
  #max_connections: 32768
  # install.sh and the agent archives of a release, for `chronosctl host token create --install`.
  #install_directory: /usr/share/chronos/agents

secrets:
  # Encrypts secret variables of jobs; the same file on all nodes. `openssl rand -hex 32` makes a key.
  #key_file: /etc/chronos/secrets.key
  # Jobs may refer only to these folders and environment variables.
  #references: [/etc/chronos/secrets, "APP_*"]

security:
  # Trusts everybody who reaches this node: its API if that requires no tokens, and its cluster port if that has no TLS.
  #trusted_network: false
  # The node refuses to start if it has no tokens and runs commands or listens beyond this machine,
  # or if links between nodes have no TLS. With false it only warns.
  strict: true
