# Prometheus alerting rules for etcd's own metrics. See docs/guide/alerts.md.
# After changing a rule, run: promtool test rules etcd.test.yml
# The rules expect one scrape job per cluster, with "etcd" in its name.
groups:
  - name: etcd
    rules:
      - alert: EtcdMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "etcd member {{ $labels.instance }} ({{ $labels.job }}) cannot be scraped."
          docs: "conditions.md#memberunhealthy"
      - alert: EtcdMajorityDown
        expr: sum by (job) (up{job=~".*etcd.*"}) <= count by (job) (up{job=~".*etcd.*"}) / 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Too few members of {{ $labels.job }} respond for a quorum."
          docs: "conditions.md#quorumlost"
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "etcd member {{ $labels.instance }} ({{ $labels.job }}) has no leader and accepts no writes."
          docs: "conditions.md#quorumlost"
      - alert: EtcdFrequentElections
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[15m])) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.job }} changed at least 4 times in 15 minutes."
          docs: "conditions.md#slow-requests"
      - alert: EtcdSlowWalSync
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "WAL fsync on {{ $labels.instance }} ({{ $labels.job }}) takes more than 500ms (p99)."
          docs: "conditions.md#slow-requests"
      - alert: EtcdSlowCommit
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Database commits on {{ $labels.instance }} ({{ $labels.job }}) take more than 250ms (p99)."
          docs: "conditions.md#slow-requests"
      - alert: EtcdSlowPeerNetwork
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The round trip from {{ $labels.instance }} ({{ $labels.job }}) to its peers takes more than 150ms (p99)."
          docs: "conditions.md#slow-requests"
      - alert: EtcdProposalsFailing
        expr: rate(etcd_server_proposals_failed_total{job=~".*etcd.*"}[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than one proposal per second fails on {{ $labels.instance }} ({{ $labels.job }})."
          docs: "conditions.md#slow-requests"
      - alert: EtcdRequestsFailing
        expr: >
          sum by (job, instance) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_type="unary",
            grpc_code=~"Unknown|Internal|Unavailable|DeadlineExceeded|ResourceExhausted|DataLoss"}[5m]))
          > 0.05 * sum by (job, instance) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_type="unary"}[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 5% of the requests to {{ $labels.instance }} ({{ $labels.job }}) fail."
          docs: "conditions.md#slow-requests"
      - alert: EtcdDatabaseNearQuota
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"} / etcd_server_quota_backend_bytes > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The database of {{ $labels.instance }} ({{ $labels.job }}) is above 85% of its quota. etcd rejects writes at 100%."
          docs: "conditions.md#database-size"
      - alert: EtcdDatabaseGrowing
        expr: >
          predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[4h], 4 * 3600) > etcd_server_quota_backend_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "At its current growth, the database of {{ $labels.instance }} ({{ $labels.job }}) reaches its quota within 4 hours."
          docs: "conditions.md#database-size"
      - alert: EtcdDatabaseFragmented
        expr: >
          etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"} > 2 * etcd_mvcc_db_total_size_in_use_in_bytes
          and etcd_mvcc_db_total_size_in_bytes > 200 * 1024 * 1024
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "More than half of the database of {{ $labels.instance }} ({{ $labels.job }}) is unused."
          docs: "conditions.md#database-size"
