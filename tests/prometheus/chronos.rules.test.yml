# Situations, and all that fires in them: promtool test rules tests/prometheus/chronos.rules.test.yml
# The expression names every alert that fired at any time so far, and how many of it; what it does not name was silent.
# A sample each 30 s: "0x20" is ten minutes.
rule_files: [../../configs/prometheus/chronos.rules.yml]
evaluation_interval: 30s

tests:
  - name: three nodes, all well, for two hours
    interval: 30s
    input_series:
      - {series: 'up{job="chronos",instance="n1"}', values: '1x240'}
      - {series: 'up{job="chronos",instance="n2"}', values: '1x240'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x240'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n2"}', values: '0x240'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n3"}', values: '0x240'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n1"}', values: '3x240'}
      - {series: 'chronos_raft_peers_reachable{job="chronos",instance="n1"}', values: '3x240'}
      - {series: 'chronos_raft_term{job="chronos",instance="n1"}', values: '7x240'}
      - {series: 'chronos_raft_last_contact_seconds{job="chronos",instance="n2"}', values: '0 0.5 0.3 0.1 0.4x236'}
      # Busy: always something committed that is not applied yet, but not the same for long.
      - {series: 'chronos_raft_commit_index{job="chronos",instance="n1"}', values: '1000+500x240'}
      - {series: 'chronos_raft_applied_index{job="chronos",instance="n1"}', values: '990+500x240'}
      - {series: 'chronos_raft_applied_index{job="chronos",instance="n2"}', values: '900+500x240'}
      # At rest nothing is applied, because there is nothing.
      - {series: 'chronos_raft_commit_index{job="chronos",instance="n3"}', values: '77x240'}
      - {series: 'chronos_disk_state{job="chronos",instance="n1"}', values: '0x240'}
      - {series: 'chronos_disk_free_bytes{job="chronos",instance="n1"}', values: '80000000000-1000000x240'}
      - {series: 'chronos_disk_free_bytes{job="chronos",instance="n2"}', values: '-1x240'}
      - {series: 'chronos_log_append_seconds_sum{job="chronos",instance="n1"}', values: '0+0.06x240'}
      - {series: 'chronos_log_append_seconds_count{job="chronos",instance="n1"}', values: '0+30x240'}
      - {series: 'chronos_log_append_seconds_sum{job="chronos",instance="n2"}', values: '0x240'}
      - {series: 'chronos_log_append_seconds_count{job="chronos",instance="n2"}', values: '0x240'}
      - {series: 'chronos_stamp_ahead_seconds{job="chronos",instance="n1"}', values: '0x240'}
      - {series: 'chronos_insecure{job="chronos",instance="n1",what="http"}', values: '0x240'}
      - {series: 'chronos_tls_certificate_expiry_time_seconds{job="chronos",instance="n1",what="node_links"}', values: '1217000x240'}
      - {series: 'chronos_missed_runs_total{job="chronos",instance="n1",reason="missed"}', values: '4x240'}
      - {series: 'chronos_missed_runs_total{job="chronos",instance="n1",reason="ignore_missed"}', values: '0+1x240'} # as asked for
      - {series: 'chronos_runs_total{job="chronos",instance="n1",status="lost"}', values: '1x240'}
      - {series: 'chronos_runs_total{job="chronos",instance="n1",status="failed"}', values: '0+1x240'}
      - {series: 'chronos_runs_ready{job="chronos",instance="n1"}', values: '0 3 1 0 5x10 0x225'}
      - {series: 'chronos_run_start_lateness_seconds_bucket{job="chronos",instance="n1",le="0.05"}', values: '0+30x240'}
      - {series: 'chronos_run_start_lateness_seconds_bucket{job="chronos",instance="n1",le="+Inf"}', values: '0+30x240'}
      - {series: 'chronos_executors_wedged{job="chronos",instance="n1"}', values: '0x240'}
      - {series: 'chronos_jobs_held{job="chronos",instance="n1"}', values: '0x240'}
      - {series: 'chronos_missed_runs_total{job="chronos",instance="n1",reason="paused"}', values: '0+1x240'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="a",kind="work"}', values: '_ 1 1 stale'}
      - {series: 'chronos_job_next_run_time_seconds{job="chronos",instance="n1",job_name="a"}', values: '30+30x240'}
    promql_expr_test:
      - {expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[2h]))', eval_time: 2h, exp_samples: []}

  - name: a clean failover, and a node that restarts
    interval: 30s
    input_series:
      - {series: 'up{job="chronos",instance="n1"}', values: '1x9 0 1x50'}
      - {series: 'up{job="chronos",instance="n2"}', values: '1x60'}
      - {series: 'up{job="chronos",instance="n3"}', values: '1x60'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x9 stale 0x50'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n2"}', values: '0x10 1x50'} # for one sample nobody leads
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n3"}', values: '0x60'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n1"}', values: '3x9 stale 3x50'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n2"}', values: '3x60'}
      - {series: 'chronos_raft_peers_reachable{job="chronos",instance="n2"}', values: '3x9 2x2 3x50'}
      - {series: 'chronos_raft_term{job="chronos",instance="n1"}', values: '7x9 stale 8x50'}
      - {series: 'chronos_raft_term{job="chronos",instance="n2"}', values: '7x9 8x51'}
      - {series: 'chronos_raft_last_contact_seconds{job="chronos",instance="n3"}', values: '0.2x9 1.9 0.2x50'}
      - {series: 'chronos_raft_commit_index{job="chronos",instance="n2"}', values: '100+10x60'}
      - {series: 'chronos_raft_applied_index{job="chronos",instance="n1"}', values: '100+10x9 stale 100+10x50'}
      - {series: 'chronos_missed_runs_total{job="chronos",instance="n1",reason="missed"}', values: '2x9 stale 0x50'}
      - {series: 'chronos_missed_runs_total{job="chronos",instance="n2",reason="missed"}', values: '2x60'}
      - {series: 'chronos_runs_total{job="chronos",instance="n1",status="lost"}', values: '3x9 stale 0x50'}
    promql_expr_test:
      - {expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))', eval_time: 30m, exp_samples: []}

  - name: short troubles that end by themselves
    interval: 30s
    input_series:
      - {series: 'up{job="chronos",instance="n1"}', values: '1x9 0 1x30'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x9 stale 1x30'} # for one sample there is none
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n2"}', values: '_x5 1 0x2 stale _x32'} # deposed, and did not know
      - {series: 'chronos_raft_last_contact_seconds{job="chronos",instance="n2"}', values: '0x9 15 0x30'}
      - {series: 'chronos_disk_state{job="chronos",instance="n2"}', values: '0x9 1 0x30'}
      - {series: 'chronos_stamp_ahead_seconds{job="chronos",instance="n2"}', values: '0x9 60x2 0x30'}
      - {series: 'chronos_executors_wedged{job="chronos",instance="n2"}', values: '0x9 1 0x30'}
      - {series: 'chronos_jobs_held{job="chronos",instance="n2"}', values: '0x9 1x5 0x30'}
      - {series: 'chronos_log_append_seconds_sum{job="chronos",instance="n2"}', values: '0x9 0+6x8 48x30'}
      - {series: 'chronos_log_append_seconds_count{job="chronos",instance="n2"}', values: '0x9 0+30x8 240x30'}
      - {series: 'chronos_disk_free_bytes{job="chronos",instance="n2"}', values: '10000000000-20000000x9 9800000000+20000000x30'}
    promql_expr_test:
      - {expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))', eval_time: 20m, exp_samples: []}

  - name: one node of three stays away
    interval: 30s
    input_series:
      - {series: 'up{job="chronos",instance="n1"}', values: '1x40'}
      - {series: 'up{job="chronos",instance="n2"}', values: '1x40'}
      - {series: 'up{job="chronos",instance="n3"}', values: '1x10 0x30'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x40'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n2"}', values: '0x40'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n3"}', values: '0x10 stale'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n1"}', values: '3x40'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n2"}', values: '3x40'}
      - {series: 'chronos_raft_peers_reachable{job="chronos",instance="n1"}', values: '3x10 2x30'}
      - {series: 'chronos_raft_peers_reachable{job="chronos",instance="n2"}', values: '3x10 2x30'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n1",state="reachable"}', values: '_x11 2x30'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n2",state="reachable"}', values: '_x11 2x30'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ChronosClusterDegraded"}', value: 2}
          - {labels: '{alertname="ChronosNodeDown"}', value: 1}
          - {labels: '{alertname="ChronosNodeUnreachable"}', value: 2}
          - {labels: '{alertname="ChronosQuorumAtRisk"}', value: 1}
      - expr: 'max(chronos_raft_peers{job="chronos"} - chronos_raft_peers_reachable{job="chronos"})' # of the dashboard
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: 'chronos_raft_peers < 3', eval_time: 5m, exp_samples: []} # a rule that users have written
      - expr: 'count(count_over_time((chronos_raft_peers < 3)[5m:30s]) >= 10)' # it holds for five minutes
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 2}]
    alert_rule_test:
      - {alertname: ChronosClusterDegraded, eval_time: 9m, exp_alerts: []}
      - alertname: ChronosClusterDegraded
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n1}
            exp_annotations: {summary: "Chronos cluster has fewer than 3 nodes"}
          - exp_labels: {severity: warning, job: chronos, instance: n2}
            exp_annotations: {summary: "Chronos cluster has fewer than 3 nodes"}
      - {alertname: ChronosNodeDown, eval_time: 5m, exp_alerts: []}
      - alertname: ChronosNodeDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n3}
            exp_annotations: {summary: "Chronos node n3 cannot be scraped"}
      - {alertname: ChronosQuorumAtRisk, eval_time: 9m, exp_alerts: []}
      - alertname: ChronosQuorumAtRisk
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronos, instance: n1}
            exp_annotations: {summary: "One more Chronos node that fails stops the cluster: 2 are left"}

  - name: one node of five stays away, which two may
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x40'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n1"}', values: '5x40'}
      - {series: 'chronos_raft_peers_reachable{job="chronos",instance="n1"}', values: '4x40'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 20m
        exp_samples: [{labels: '{alertname="ChronosNodeUnreachable"}', value: 1}]

  - name: the majority is gone, one node is left without a leader
    interval: 30s
    input_series:
      - {series: 'up{job="chronos",instance="n1"}', values: '1x20'}
      - {series: 'up{job="chronos",instance="n2"}', values: '1x10 0x10'}
      - {series: 'up{job="chronos",instance="n3"}', values: '1x10 0x10'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '0x20'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n2"}', values: '1x10 stale'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n3"}', values: '0x10 stale'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n1"}', values: '3x20'}
      - {series: 'chronos_raft_peers_reachable{job="chronos",instance="n1"}', values: '3x10 1x10'}
      - {series: 'chronos_raft_last_contact_seconds{job="chronos",instance="n1"}', values: '0.1x10 5+30x10'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ChronosNoLeader"}', value: 1}
          - {labels: '{alertname="ChronosNoLeaderContact"}', value: 1}
          - {labels: '{alertname="ChronosNodeDown"}', value: 2}
          - {labels: '{alertname="ChronosNodeUnreachable"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosNoLeader, eval_time: 5m, exp_alerts: []}
      - alertname: ChronosNoLeader
        eval_time: 6m30s
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "No Chronos leader elected"}

  - name: all nodes are gone, then back
    interval: 30s
    input_series:
      - {series: 'up{job="chronos",instance="n1"}', values: '1x10 0x20 1x30'}
      - {series: 'up{job="chronos",instance="n2"}', values: '1x10 0x20 1x30'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x10 stale _x19 1x30'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n2"}', values: '0x10 stale _x19 0x30'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="nightly",kind="work"}', values: '_x31 1x19 stale'}
      - {series: 'chronos_job_problems{job="chronos",instance="n2",job_name="nightly",kind="work"}', values: '_x31 1x19 stale'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="ChronosGone"}', value: 1} # and ChronosNoLeader, as the page has it, does not
          - {labels: '{alertname="ChronosNodeDown"}', value: 2}
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 23m
        exp_samples:
          - {labels: '{alertname="ChronosGone"}', value: 1}
          - {labels: '{alertname="ChronosNodeDown"}', value: 2}
          - {labels: '{alertname="ChronosJobFails"}', value: 1}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 28m, exp_samples: []} # the problem is solved
    alert_rule_test:
      - alertname: ChronosGone
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "No Chronos node can be scraped"}

  - name: nothing was ever scraped, a wrong target say
    interval: 30s
    input_series: []
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 2m
        exp_samples: [{labels: '{alertname="ChronosGone"}', value: 1}]

  - name: two members only
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x20'}
      - {series: 'chronos_raft_peers{job="chronos",instance="n1"}', values: '2x20'}
      - {series: 'chronos_raft_peers_reachable{job="chronos",instance="n1"}', values: '2x20'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="ChronosClusterDegraded"}', value: 1}]
    alert_rule_test:
      - {alertname: ChronosClusterDegraded, eval_time: 4m30s, exp_alerts: []}
      - alertname: ChronosClusterDegraded
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n1}
            exp_annotations: {summary: "Chronos cluster has fewer than 3 nodes"}

  - name: two leaders; elections that repeat
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x20'}
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n2"}', values: '0x5 1x15'}
      - {series: 'chronos_raft_term{job="chronos",instance="n1"}', values: '7 7 8 8 9 10 10 11 12 12x11'}
      - {series: 'chronos_raft_term{job="chronos",instance="n2"}', values: '7 7 8 8 9 10 10 11 12 12x11'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ChronosTwoLeaders"}', value: 1}
          - {labels: '{alertname="ChronosElectionsRepeat"}', value: 1}
    alert_rule_test:
      - alertname: ChronosElectionsRepeat
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos}
            exp_annotations: {summary: "Chronos elected leaders 5 times within 15 minutes"}
      - alertname: ChronosTwoLeaders
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "2 Chronos nodes lead at once: they do not belong to one cluster"}

  - name: one node applies nothing any more, another one lags
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x40'}
      - {series: 'chronos_raft_commit_index{job="chronos",instance="n1"}', values: '20000+10x40'}
      - {series: 'chronos_raft_applied_index{job="chronos",instance="n1"}', values: '20000+10x40'}
      - {series: 'chronos_raft_commit_index{job="chronos",instance="n2"}', values: '20000+10x40'}
      - {series: 'chronos_raft_applied_index{job="chronos",instance="n2"}', values: '20000+10x10 20100x30'}
      - {series: 'chronos_raft_commit_index{job="chronos",instance="n3"}', values: '2000+10x40'}
      - {series: 'chronos_raft_applied_index{job="chronos",instance="n3"}', values: '2000+10x40'}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ChronosApplyStuck", instance="n2"}', value: 1}
          - {labels: '{alertname="ChronosNodeLags", instance="n3"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosApplyStuck, eval_time: 7m, exp_alerts: []}
      - {alertname: ChronosNodeLags, eval_time: 4m30s, exp_alerts: []}

  - name: disks
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x240'}
      - {series: 'chronos_disk_state{job="chronos",instance="n1"}', values: '0x200 1x40'}
      - {series: 'chronos_disk_state{job="chronos",instance="n2"}', values: '0x200 2x40'}
      - {series: 'chronos_disk_free_bytes{job="chronos",instance="n1"}', values: '50000000000-20000000x600'}
      - {series: 'chronos_log_append_seconds_sum{job="chronos",instance="n3"}', values: '0+6x240'}
      - {series: 'chronos_log_append_seconds_count{job="chronos",instance="n3"}', values: '0+30x240'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[2h]))'
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="ChronosDiskLow"}', value: 2}
          - {labels: '{alertname="ChronosDiskSlow"}', value: 1}
      - {expr: 'ALERTS{alertname="ChronosDiskFills",alertstate="firing"}', eval_time: 3h50m, exp_samples: []}
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertname="ChronosDiskFills",alertstate="firing"}[1h]))'
        eval_time: 4h10m
        exp_samples: [{labels: '{alertname="ChronosDiskFills"}', value: 1}]
    alert_rule_test:
      - alertname: ChronosDiskLow
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: chronos, instance: n1}
            exp_annotations: {summary: "Chronos node n1 has too little disk space: writes are refused"}
          - exp_labels: {severity: critical, job: chronos, instance: n2}
            exp_annotations: {summary: "Chronos node n2 has too little disk space: no runs are scheduled"}
      - alertname: ChronosDiskSlow
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n3}
            exp_annotations: {summary: "Chronos node n3 needs 200ms for a synced write"}

  - name: clocks, openness, executors, jobs that are held
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_stamp_ahead_seconds{job="chronos",instance="n1"}', values: '0x10 60x50'}
      - {series: 'chronos_insecure{job="chronos",instance="n1",what="http"}', values: '1x60'}
      - {series: 'chronos_insecure{job="chronos",instance="n1",what="node_links"}', values: '0x60'}
      - {series: 'chronos_executors_wedged{job="chronos",instance="n1"}', values: '0x10 1x50'}
      - {series: 'chronos_jobs_held{job="chronos",instance="n1"}', values: '0x10 2x50'}
      - {series: 'chronos_jobs_held{job="chronos",instance="n2"}', values: '0x10 2x50'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ChronosClockSkew"}', value: 1}
          - {labels: '{alertname="ChronosInsecure"}', value: 1}
          - {labels: '{alertname="ChronosExecutorWedged"}', value: 1}
          - {labels: '{alertname="ChronosJobsHeld"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosInsecure, eval_time: 14m, exp_alerts: []}
      - alertname: ChronosInsecure
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n1, what: http}
            exp_annotations: {summary: "Chronos node n1 is insecure: http"}

  - name: a clock apart from the leader's
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x40'}
      - {series: 'chronos_clock_ahead_seconds{job="chronos",instance="n1",node="n2"}', values: '0x10 -90x30'}
      - {series: 'chronos_clock_ahead_seconds{job="chronos",instance="n1",node="n3"}', values: '0.4x40'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ChronosClockApart"}', value: 1}]
    alert_rule_test:
      - {alertname: ChronosClockApart, eval_time: 5m, exp_alerts: []}
      - alertname: ChronosClockApart
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n1, node: n2}
            exp_annotations: {summary: "Clock skew of 1m 30s between Chronos nodes n2 and n1"}

  # The clock of a test begins at 0: 14 days are 1,209,600.
  - name: a certificate that is about to end, one that was replaced in time, and one that has ended
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x300'}
      - {series: 'chronos_tls_certificate_expiry_time_seconds{job="chronos",instance="n1",what="node_links"}', values: '1210200x300'}
      - {series: 'chronos_tls_certificate_expiry_time_seconds{job="chronos",instance="n2",what="node_links"}', values: '1210200x100 9000000x200'}
      - {series: 'chronos_tls_certificate_expiry_time_seconds{job="chronos",instance="n3",what="node_links"}', values: '60x300'}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[2h]))'
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="ChronosCertificateExpires", instance="n1"}', value: 1}
          - {labels: '{alertname="ChronosCertificateExpires", instance="n3"}', value: 1}
    alert_rule_test:
      - alertname: ChronosCertificateExpires
        eval_time: 1h
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n3, what: node_links}
            exp_annotations: {summary: "The certificate of Chronos node n3 (node_links) expires in -59m 0s"}
      - alertname: ChronosCertificateExpires
        eval_time: 1h15m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n1, what: node_links}
            exp_annotations: {summary: "The certificate of Chronos node n1 (node_links) expires in 13d 22h 55m 0s"}
          - exp_labels: {severity: warning, job: chronos, instance: n3, what: node_links}
            exp_annotations: {summary: "The certificate of Chronos node n3 (node_links) expires in -1h 14m 0s"}

  - name: runs that wait, and start late
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x80'}
      - {series: 'chronos_runs_ready{job="chronos",instance="n1"}', values: '0x10 40x70'}
      - {series: 'chronos_runs_ready{job="chronos",instance="n2"}', values: '0x80'}
      - {series: 'chronos_run_start_lateness_seconds_bucket{job="chronos",instance="n1",le="1"}', values: '0+30x10 300x70'}
      - {series: 'chronos_run_start_lateness_seconds_bucket{job="chronos",instance="n1",le="5"}', values: '0+30x80'}
      - {series: 'chronos_run_start_lateness_seconds_bucket{job="chronos",instance="n1",le="+Inf"}', values: '0+30x80'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="ChronosRunsWait"}', value: 1}
          - {labels: '{alertname="ChronosStartsLate"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosRunsWait, eval_time: 14m30s, exp_alerts: []}
      - alertname: ChronosRunsWait
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos}
            exp_annotations: {summary: "40 Chronos runs wait for a node that has free capacity and their executor"}

  - name: a loop that stalls repeatedly, and one that stalls once
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x80'}
      - {series: 'chronos_loop_stall_seconds_sum{job="chronos",instance="n1"}', values: '0+1x80'}
      - {series: 'chronos_loop_stall_seconds_sum{job="chronos",instance="n2"}', values: '0x10 20x70'}
    promql_expr_test:
      - expr: 'count by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="ChronosLoopStalls", instance="n1"}', value: 1}

  - name: a job that fails, also after another node leads, and one that is not started
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="a",kind="work"}', values: '_x20 1x4 stale'}
      - {series: 'chronos_job_problems{job="chronos",instance="n2",job_name="a",kind="times"}', values: '_x25 1x35'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="recovers",kind="work"}', values: '1x4 stale'}
      - {series: 'chronos_job_failures{job="chronos",instance="n1",job_name="dismissed"}', values: '3x60'}
      - {series: 'chronos_job_next_run_time_seconds{job="chronos",instance="n1",job_name="b"}', values: '600x60'}
      - {series: 'chronos_job_next_run_time_seconds{job="chronos",instance="n1",job_name="c"}', values: '100000x60'}
    promql_expr_test:
      - expr: 'count by (alertname, job_name) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ChronosJobFails", job_name="a"}', value: 1}
          - {labels: '{alertname="ChronosJobOverdue", job_name="b"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosJobFails, eval_time: 14m, exp_alerts: []}
      - alertname: ChronosJobFails
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, job_name: a}
            exp_annotations: {summary: "The Chronos job a has work that failed or was missed"}
      - {alertname: ChronosJobOverdue, eval_time: 15m, exp_alerts: []}
      - alertname: ChronosJobOverdue
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronos, job_name: b}
            exp_annotations: {summary: "The Chronos job b has been due for 10m 0s and has not started"}

  - name: jobs that are held or silent, and a notifier that cannot deliver
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="a",kind="held"}', values: '1x60'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="b",kind="silent"}', values: '1x60'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="c",kind="deadline"}', values: '1x60'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="d",kind="held"}', values: '1x6 stale'}
      - {series: 'chronos_notifier_failing{job="chronos",instance="n1",notifier="ops"}', values: '0x19 1x40'}
      - {series: 'chronos_notifier_failing{job="chronos",instance="n1",notifier="mail"}', values: '0x60'}
    promql_expr_test:
      - expr: 'count by (alertname, job_name, notifier) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ChronosJobStopped", job_name="a"}', value: 1}
          - {labels: '{alertname="ChronosJobStopped", job_name="b"}', value: 1}
          - {labels: '{alertname="ChronosJobLate", job_name="c"}', value: 1}
          - {labels: '{alertname="ChronosNotifierFails", notifier="ops"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosNotifierFails, eval_time: 9m, exp_alerts: []}
      - alertname: ChronosNotifierFails
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronos, notifier: ops}
            exp_annotations: {summary: "The Chronos notifier ops cannot deliver its messages"}

  - name: problems of jobs without metrics, and lost hosts that are dismissed
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_problems{job="chronos",instance="n1",kind="work"}', values: '3x60'}
      - {series: 'chronos_problems{job="chronos",instance="n1",kind="held"}', values: '1x60'}
      - {series: 'chronos_problems{job="chronos",instance="n1",kind="calls"}', values: '1x60'}
      - {series: 'chronos_problems{job="chronos",instance="n1",kind="hosts_lost"}', values: '1x30 0x29'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="a",kind="work"}', values: '1x60'}
      - {series: 'chronos_job_problems{job="chronos",instance="n1",job_name="b",kind="held"}', values: '1x60'}
      - {series: 'chronos_hosts{job="chronos",instance="n1",status="lost"}', values: '2x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing",job_name=""})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ChronosOtherProblems"}', value: 2}
    alert_rule_test:
      - alertname: ChronosOtherProblems
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, kind: work}
            exp_annotations: {summary: "Chronos has 2 problems of the kind work that no alert of a job reports"}
          - exp_labels: {severity: warning, job: chronos, kind: calls}
            exp_annotations: {summary: "Chronos has 1 problems of the kind calls that no alert of a job reports"}
      - alertname: ChronosHostsLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos}
            exp_annotations: {summary: "2 Chronos hosts are lost"}
      - {alertname: ChronosHostsLost, eval_time: 20m, exp_alerts: []}

  - name: a host reboots, a token is mistyped once, and a port scanner calls
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_hosts{job="chronos",instance="n1",status="up"}', values: '100x9 99x6 100x43'}
      - {series: 'chronos_hosts{job="chronos",instance="n1",status="lost"}', values: '0x9 1x6 0x43'}
      - {series: 'chronos_hosts{job="chronos",instance="n2",status="lost"}', values: '1x60'} # cut off, with old state
      - {series: 'chronos_agent_links{job="chronos",instance="n1"}', values: '90x60'}
      - {series: 'chronos_agent_links_max{job="chronos",instance="n1"}', values: '100x60'}
      - {series: 'chronos_agent_links{job="chronos",instance="n2"}', values: '0x60'}
      - {series: 'chronos_agent_links_max{job="chronos",instance="n2"}', values: '0x60'} # takes no agents
      - {series: 'chronos_agent_links_refused_total{job="chronos",instance="n1",reason="token"}', values: '0x5 1x54'}
      - {series: 'chronos_agent_links_refused_total{job="chronos",instance="n1",reason="handshake"}', values: '0+3x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 30m
        exp_samples: []

  - name: four hosts are lost, and later most of them
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_hosts{job="chronos",instance="n1",status="up"}', values: '96x29 60x30'}
      - {series: 'chronos_hosts{job="chronos",instance="n1",status="lost"}', values: '4x29 40x30'}
      - {series: 'chronos_hosts{job="chronos",instance="n2",status="up"}', values: '96x29 60x30'}
      - {series: 'chronos_hosts{job="chronos",instance="n2",status="lost"}', values: '4x29 40x30'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ChronosHostsLost"}', value: 1}
          - {labels: '{alertname="ChronosManyHostsLost"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosManyHostsLost, eval_time: 19m, exp_alerts: []}
      - alertname: ChronosManyHostsLost
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, job: chronos}
            exp_annotations: {summary: "40 Chronos hosts are lost, more than a third of all"}

  - name: a node is nearly full of agents, and one agent keeps trying a wrong token
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_agent_links{job="chronos",instance="n1"}', values: '95x60'}
      - {series: 'chronos_agent_links_max{job="chronos",instance="n1"}', values: '100x60'}
      - {series: 'chronos_agent_links_refused_total{job="chronos",instance="n1",reason="token"}', values: '0+1x60'}
      - {series: 'chronos_agent_links_refused_total{job="chronos",instance="n2",reason="token"}', values: '0+1x60'}
    promql_expr_test:
      - expr: 'count by (alertname, reason) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ChronosAgentLinksNearLimit"}', value: 1}
          - {labels: '{alertname="ChronosAgentsRefused", reason="token"}', value: 1}
    alert_rule_test:
      - alertname: ChronosAgentLinksNearLimit
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos, instance: n1}
            exp_annotations: {summary: "Chronos node n1 uses 95% of agents.max_connections"}

  - name: a call is due and does not start
    interval: 30s
    input_series:
      - {series: 'chronos_raft_is_leader{job="chronos",instance="n1"}', values: '1x60'}
      - {series: 'chronos_calls_overdue_seconds{job="chronos",instance="n1"}', values: '0+30x60'}
      - {series: 'chronos_calls_overdue_seconds{job="chronos",instance="n2"}', values: '0+30x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ChronosCallsOverdue"}', value: 1}
    alert_rule_test:
      - {alertname: ChronosCallsOverdue, eval_time: 19m, exp_alerts: []}
      - alertname: ChronosCallsOverdue
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: chronos}
            exp_annotations: {summary: "A Chronos call has been due for 25m 0s and has not started"}
