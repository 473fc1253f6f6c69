# Run: promtool test rules etcd.test.yml
# In each test, "etcd-bad" has the problem, and "etcd-good" does not.
rule_files: [etcd.rules.yml]
tests:
  - name: EtcdMemberDown
    interval: 1m
    input_series:
      - {series: 'up{job="etcd-bad", instance="m1"}', values: 0+0x20}
      - {series: 'up{job="etcd-good", instance="m1"}', values: 0 0 1x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdMemberDown, exp_alerts: []}
      - eval_time: 5m
        alertname: EtcdMemberDown
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: "etcd member m1 (etcd-bad) cannot be scraped."
              docs: "conditions.md#memberunhealthy"
  - name: EtcdMajorityDown
    interval: 1m
    input_series:
      - {series: 'up{job="etcd-bad", instance="m1"}', values: 0+0x20}
      - {series: 'up{job="etcd-good", instance="m1"}', values: 0+0x20}
      - {series: 'up{job="etcd-bad", instance="m2"}', values: 0+0x20}
      - {series: 'up{job="etcd-good", instance="m2"}', values: 1x20}
      - {series: 'up{job="etcd-bad", instance="m3"}', values: 1x20}
      - {series: 'up{job="etcd-good", instance="m3"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdMajorityDown, exp_alerts: []}
      - eval_time: 1m
        alertname: EtcdMajorityDown
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: critical}
            exp_annotations:
              summary: "Too few members of etcd-bad respond for a quorum."
              docs: "conditions.md#quorumlost"
  - name: EtcdNoLeader
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="etcd-bad", instance="m1"}', values: 0+0x20}
      - {series: 'etcd_server_has_leader{job="etcd-good", instance="m1"}', values: 0 1x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdNoLeader, exp_alerts: []}
      - eval_time: 1m
        alertname: EtcdNoLeader
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: critical}
            exp_annotations:
              summary: "etcd member m1 (etcd-bad) has no leader and accepts no writes."
              docs: "conditions.md#quorumlost"
  - name: EtcdFrequentElections
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd-bad", instance="m1"}', values: 0+1x20}
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd-good", instance="m1"}', values: 1 2x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdFrequentElections, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdFrequentElections
        exp_alerts:
          - exp_labels: {job: etcd-bad, severity: warning}
            exp_annotations:
              summary: "The leader of etcd-bad changed at least 4 times in 15 minutes."
              docs: "conditions.md#slow-requests"
  - name: EtcdSlowWalSync
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-bad", instance="m1", le="0.256"}', values: 0+0x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-good", instance="m1", le="0.256"}', values: 0+100x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-bad", instance="m1", le="1.024"}', values: 0+100x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-good", instance="m1", le="1.024"}', values: 0+100x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-bad", instance="m1", le="+Inf"}', values: 0+100x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-good", instance="m1", le="+Inf"}', values: 0+100x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdSlowWalSync, exp_alerts: []}
      - eval_time: 12m
        alertname: EtcdSlowWalSync
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: "WAL fsync on m1 (etcd-bad) takes more than 500ms (p99)."
              docs: "conditions.md#slow-requests"
  - name: EtcdSlowCommit
    interval: 1m
    input_series:
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-bad", instance="m1", le="0.128"}', values: 0+0x20}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-good", instance="m1", le="0.128"}', values: 0+100x20}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-bad", instance="m1", le="0.512"}', values: 0+100x20}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-good", instance="m1", le="0.512"}', values: 0+100x20}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-bad", instance="m1", le="+Inf"}', values: 0+100x20}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{job="etcd-good", instance="m1", le="+Inf"}', values: 0+100x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdSlowCommit, exp_alerts: []}
      - eval_time: 12m
        alertname: EtcdSlowCommit
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: "Database commits on m1 (etcd-bad) take more than 250ms (p99)."
              docs: "conditions.md#slow-requests"
  - name: EtcdSlowPeerNetwork
    interval: 1m
    input_series:
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-bad", instance="m1", le="0.1024"}', values: 0+0x20}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-good", instance="m1", le="0.1024"}', values: 0+100x20}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-bad", instance="m1", le="0.2048"}', values: 0+100x20}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-good", instance="m1", le="0.2048"}', values: 0+100x20}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-bad", instance="m1", le="+Inf"}', values: 0+100x20}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{job="etcd-good", instance="m1", le="+Inf"}', values: 0+100x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdSlowPeerNetwork, exp_alerts: []}
      - eval_time: 12m
        alertname: EtcdSlowPeerNetwork
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: "The round trip from m1 (etcd-bad) to its peers takes more than 150ms (p99)."
              docs: "conditions.md#slow-requests"
  - name: EtcdProposalsFailing
    interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_failed_total{job="etcd-bad", instance="m1"}', values: 0+120x20}
      - {series: 'etcd_server_proposals_failed_total{job="etcd-good", instance="m1"}', values: 0+30x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdProposalsFailing, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdProposalsFailing
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: "More than one proposal per second fails on m1 (etcd-bad)."
              docs: "conditions.md#slow-requests"
  - name: EtcdRequestsFailing
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{job="etcd-bad", instance="m1", grpc_type="unary", grpc_code="OK"}', values: 0+90x20}
      - {series: 'grpc_server_handled_total{job="etcd-good", instance="m1", grpc_type="unary", grpc_code="OK"}', values: 0+99x20}
      - {series: 'grpc_server_handled_total{job="etcd-bad", instance="m1", grpc_type="unary", grpc_code="Unavailable"}', values: 0+10x20}
      - {series: 'grpc_server_handled_total{job="etcd-good", instance="m1", grpc_type="unary", grpc_code="Unavailable"}', values: 0+1x20}
      - {series: 'grpc_server_handled_total{job="etcd-good", instance="m1", grpc_type="bidi_stream", grpc_code="Unavailable"}', values: 0+50x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdRequestsFailing, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdRequestsFailing
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: critical}
            exp_annotations:
              summary: "More than 5% of the requests to m1 (etcd-bad) fail."
              docs: "conditions.md#slow-requests"
  - name: EtcdDatabaseNearQuota
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd-bad", instance="m1"}', values: 86x20}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd-good", instance="m1"}', values: 84x20}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd-bad", instance="m1"}', values: 100x20}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd-good", instance="m1"}', values: 100x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdDatabaseNearQuota, exp_alerts: []}
      - eval_time: 10m
        alertname: EtcdDatabaseNearQuota
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: "The database of m1 (etcd-bad) is above 85% of its quota. etcd rejects writes at 100%."
              docs: "conditions.md#database-size"
  - name: EtcdDatabaseGrowing
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd-bad", instance="m1"}', values: 100+10x20}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd-good", instance="m1"}', values: 100+1x20}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd-bad", instance="m1"}', values: 1000x20}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd-good", instance="m1"}', values: 1000x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdDatabaseGrowing, exp_alerts: []}
      - eval_time: 15m
        alertname: EtcdDatabaseGrowing
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: warning}
            exp_annotations:
              summary: "At its current growth, the database of m1 (etcd-bad) reaches its quota within 4 hours."
              docs: "conditions.md#database-size"
  - name: EtcdDatabaseFragmented
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd-bad", instance="m1"}', values: 300000000x70}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd-good", instance="m1"}', values: 100000000x70}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd-bad", instance="m1"}', values: 100000000x70}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd-good", instance="m1"}', values: 10000000x70}
    alert_rule_test:
      - {eval_time: 0m, alertname: EtcdDatabaseFragmented, exp_alerts: []}
      - eval_time: 60m
        alertname: EtcdDatabaseFragmented
        exp_alerts:
          - exp_labels: {job: etcd-bad, instance: m1, severity: info}
            exp_annotations:
              summary: "More than half of the database of m1 (etcd-bad) is unused."
              docs: "conditions.md#database-size"
