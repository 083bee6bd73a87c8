# Thresholds and durations: promtool test rules rules.test.yml
# tests/long/telemetry/provoked-alerts.test.ts makes a real journal raise each alert.
rule_files:
  - rules.yml
evaluation_interval: 30s
tests:
  - name: a busy cluster that is well raises nothing
    interval: 1m
    input_series:
      - { series: 'up{instance="a", job="pact-journal"}', values: '1x180' }
      - { series: 'pact_raft_leader{instance="a", job="pact-journal"}', values: '1x180' }
      # A member that is cut off from a cluster with a leader.
      - { series: 'pact_alarms_raised{instance="b", job="pact-journal", code="noLeader"}', values: '1x180' }
      # Four changes of the leader in 15 minutes, each to none and to another one.
      - { series: 'pact_raft_leader_changes_total{instance="a", job="pact-journal"}', values: '0x60 8x120' }
      - {
          series: 'pact_raft_follower_active{instance="a", job="pact-journal", follower="2"}',
          values: '1x180',
        }
      - {
          series: 'pact_raft_replication_lag_seconds{instance="a", job="pact-journal", follower="2"}',
          values: '29x180',
        }
      - {
          series: 'pact_raft_append_duration_seconds_bucket{instance="a", job="pact-journal", le="0.1"}',
          values: '0+995x180',
        }
      - {
          series: 'pact_raft_append_duration_seconds_bucket{instance="a", job="pact-journal", le="+Inf"}',
          values: '0+1000x180',
        }
      - {
          series: 'pact_raft_proposal_duration_seconds_bucket{instance="a", job="pact-journal", le="1"}',
          values: '0+995x180',
        }
      - {
          series: 'pact_raft_proposal_duration_seconds_bucket{instance="a", job="pact-journal", le="+Inf"}',
          values: '0+1000x180',
        }
      # A large log with a new snapshot, and an old snapshot of a small log.
      - { series: 'pact_raft_log_entries{instance="a", job="pact-journal"}', values: '900000x180' }
      - {
          series: 'pact_raft_snapshot_timestamp_seconds{instance="a", job="pact-journal"}',
          values: '0+60x180',
        }
      - { series: 'pact_raft_log_entries{instance="b", job="pact-journal"}', values: '60000x180' }
      - { series: 'pact_raft_snapshot_timestamp_seconds{instance="b", job="pact-journal"}', values: '0x180' }
      - { series: 'pact_build_info{instance="a", job="pact-journal", version="0.1.0"}', values: '1x180' }
      - { series: 'pact_build_info{instance="b", job="pact-journal", version="0.1.0"}', values: '1x180' }
      - {
          series: 'pact_raft_queue_bytes{instance="a", job="pact-journal", queue="proposals"}',
          values: '79x180',
        }
      - {
          series: 'pact_raft_queue_bytes{instance="a", job="pact-journal", queue="append"}',
          values: '99x180',
        }
      - {
          series: 'pact_raft_pending_proposals_limit_bytes{instance="a", job="pact-journal"}',
          values: '100x180',
        }
      - { series: 'nodejs_eventloop_lag_p99_seconds{instance="a", job="pact-journal"}', values: '0.2x180' }
      # Many boots with wrong requests, and one in fifty that the server cannot serve.
      - {
          series: 'pact_journal_boot_streams_total{instance="a", job="pact-journal", code="OK"}',
          values: '0+98x180',
        }
      - {
          series: 'pact_journal_boot_streams_total{instance="a", job="pact-journal", code="INVALID_ARGUMENT"}',
          values: '0+50x180',
        }
      - {
          series: 'pact_journal_boot_streams_total{instance="a", job="pact-journal", code="INTERNAL"}',
          values: '0+2x180',
        }
      # One member has not stored all overlays that the others have.
      - { series: 'pact_journal_overlays_stale{instance="a", job="pact-journal"}', values: '0x180' }
      - { series: 'pact_journal_overlays_stale{instance="b", job="pact-journal"}', values: '3x180' }
      - {
          series: 'pact_journal_subscribers_cut_off_total{instance="a", job="pact-journal"}',
          values: '0+5x180',
        }
      - {
          series: 'pact_auth_failures_total{instance="a", job="pact-journal", reason="tokenExpired"}',
          values: '0+4x180',
        }
      - { series: 'pact_loki_lag_seconds{instance="a", job="pact-journal"}', values: '599x180' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 70m, exp_samples: [] }
      - { expr: ALERTS, eval_time: 3h, exp_samples: [] }

  - name: what is beyond a threshold fires after its time, and not before
    interval: 30s
    input_series:
      - { series: 'up{instance="a", job="pact-journal"}', values: '0x240' }
      - { series: 'pact_alarms_raised{instance="a", job="pact-journal", code="noLeader"}', values: '1x240' }
      - { series: 'pact_raft_leader{instance="a", job="pact-journal"}', values: '0x240' }
      - {
          series: 'pact_raft_replication_lag_seconds{instance="a", job="pact-journal", follower="2"}',
          values: '31x240',
        }
      - { series: 'nodejs_eventloop_lag_p99_seconds{instance="a", job="pact-journal"}', values: '0.3x240' }
      - { series: 'pact_raft_log_entries{instance="a", job="pact-journal"}', values: '500001x240' }
      - { series: 'pact_raft_snapshot_timestamp_seconds{instance="a", job="pact-journal"}', values: '0x240' }
      - { series: 'pact_build_info{instance="a", job="pact-journal", version="0.1.0"}', values: '1x240' }
      - { series: 'pact_build_info{instance="b", job="pact-journal", version="0.2.0"}', values: '1x240' }
      - { series: 'pact_alarms_raised{instance="a", job="pact-journal", code="dataLost"}', values: '1x240' }
      - {
          series: 'pact_alarms_raised{instance="a", job="pact-journal", code="backupFailing"}',
          values: '1x240',
        }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 0s, exp_samples: [] }
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 90s
        exp_samples:
          - { labels: '{alertname="PactJournalDown"}', value: 1 }
          - { labels: '{alertname="PactNoLeader"}', value: 1 }
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"} unless ALERTS{alertstate="firing"} offset 5m)'
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="PactFollowerLags"}', value: 1 }
          - { labels: '{alertname="PactEventLoopBlocked"}', value: 1 }
          - { labels: '{alertname="PactDataLost"}', value: 1 }
      - expr: 'group by (alertname) (ALERTS{alertstate="pending"})'
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="PactBackupFails"}', value: 1 }
          - { labels: '{alertname="PactMixedVersions"}', value: 1 }
      - expr: 'group by (alertname) (ALERTS{alertstate="pending"})'
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="PactSnapshotOverdue"}', value: 1 }
      - { expr: 'count(ALERTS{alertstate="pending"})', eval_time: 90m, exp_samples: [] }
  - name: a day of good changes raises nothing, and an update becomes overdue on the next day
    interval: 2m
    input_series:
      - {
          series: 'pact_changes_troubled{instance="a", job="pact-journal", trouble="reverted"}',
          values: '0x800',
        }
      # A person pauses a rollout for 20 minutes.
      - {
          series: 'pact_changes_troubled{instance="a", job="pact-journal", trouble="paused"}',
          values: '0x300 1x9 0x490',
        }
      - {
          series: 'pact_changes_troubled{instance="a", job="pact-journal", trouble="stuck"}',
          values: '0x100 stale 0x700',
        }
      - { series: 'pact_overview_complete{instance="a", job="pact-journal"}', values: '1x100 0 1x700' }
      # Nodes wait for their jobs and reboot all day, and some have never run.
      - {
          series: 'pact_site_nodes{instance="a", job="pact-journal", site="hpc", state="waiting"}',
          values: '800-1x800',
        }
      - { series: 'pact_nodes{instance="a", job="pact-journal", condition="outdated"}', values: '800-1x800' }
      - { series: 'pact_nodes{instance="a", job="pact-journal", condition="rebooting"}', values: '10x800' }
      - { series: 'pact_nodes{instance="a", job="pact-journal", condition="never-seen"}', values: '5x800' }
      - { series: 'pact_nodes{instance="a", job="pact-journal", condition="failed"}', values: '0x800' }
      # Two manual reboots of 20 minutes.
      - {
          series: 'pact_nodes{instance="a", job="pact-journal", condition="silent"}',
          values: '0x200 1x9 0x200 1x9 0x380',
        }
      # It passes 35 days after half an hour, and the node is patched after 25 hours.
      - {
          series: 'pact_security_unpatched_seconds{instance="a", job="pact-journal"}',
          values: '3022200+120x750 0x50',
        }
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing"}[1d])'
        eval_time: 1d
        exp_samples: []
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 25h
        exp_samples:
          - { labels: '{alertname="PactSecurityUpdatesOverdue"}', value: 1 }
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 25h35m
        exp_samples: []
  - name: alerts about changes and nodes last through a change of the leader, and end after the repair
    interval: 1m
    input_series:
      # No member leads for two minutes, and the first count of the next leader is too low.
      - {
          series: 'pact_changes_troubled{instance="a", job="pact-journal", trouble="reverted"}',
          values: '1x40 stale',
        }
      - {
          series: 'pact_changes_troubled{instance="b", job="pact-journal", trouble="reverted"}',
          values: '_x43 0 1x16 0x20',
        }
      - {
          series: 'pact_changes_troubled{instance="a", job="pact-journal", trouble="paused"}',
          values: '1x40 stale',
        }
      - {
          series: 'pact_changes_troubled{instance="b", job="pact-journal", trouble="paused"}',
          values: '_x43 0 1x16 0x20',
        }
      - {
          series: 'pact_changes_troubled{instance="a", job="pact-journal", trouble="stuck"}',
          values: '1x40 stale',
        }
      - {
          series: 'pact_changes_troubled{instance="b", job="pact-journal", trouble="stuck"}',
          values: '_x43 0 1x16 0x20',
        }
      - { series: 'pact_nodes{instance="a", job="pact-journal", condition="failed"}', values: '1x40 stale' }
      - {
          series: 'pact_nodes{instance="b", job="pact-journal", condition="failed"}',
          values: '_x43 0 1x16 0x20',
        }
      - { series: 'pact_nodes{instance="a", job="pact-journal", condition="silent"}', values: '1x40 stale' }
      - {
          series: 'pact_nodes{instance="b", job="pact-journal", condition="silent"}',
          values: '_x43 0 1x16 0x20',
        }
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="PactChangeReverted"}', value: 1 }
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="PactChangeReverted"}', value: 1 }
          - { labels: '{alertname="PactChangeStuck"}', value: 1 }
          - { labels: '{alertname="PactNodesFailed"}', value: 1 }
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing"}[24m45s]))'
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="PactChangeReverted"}', value: 50 }
          - { labels: '{alertname="PactChangePaused"}', value: 50 }
          - { labels: '{alertname="PactChangeStuck"}', value: 50 }
          - { labels: '{alertname="PactNodesFailed"}', value: 50 }
          - { labels: '{alertname="PactNodesSilent"}', value: 50 }
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 66m
        exp_samples: []
  - name: nodes that fail or leave for a minute, one after another, raise no alert
    interval: 1m
    input_series:
      - series: 'pact_nodes{instance="a", job="pact-journal", condition="failed"}'
        values: '0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2'
      - series: 'pact_nodes{instance="a", job="pact-journal", condition="silent"}'
        values: '0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2'
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])'
        eval_time: 42m
        exp_samples: []
  - name: a leader that cannot count raises an alert
    interval: 1m
    input_series:
      - { series: 'pact_overview_complete{instance="a", job="pact-journal"}', values: '1x10 0x19 1x10' }
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 19m
        exp_samples: []
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="PactOverviewUnknown"}', value: 1 }
      - expr: 'group by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 32m
        exp_samples: []
