# Prometheus alerting rules for the metrics of Quorate's daemon. See docs/guide/alerts.md.
# After changing a rule, run: promtool test rules quorate.test.yml
groups:
  - name: quorate
    rules:
      - alert: QuorateDaemonDown
        expr: absent(quorate_daemon_active == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No Quorate daemon is active. Clusters are not being repaired or backed up."
          description: "Run: quorate daemon status"
          docs: "conditions.md#daemonstopped"
      - alert: QuorateQuorumLost
        expr: quorate_cluster_has_quorum == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has lost quorum or is unreachable."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#quorumlost"
      - alert: QuorateNoFailureTolerance
        expr: quorate_cluster_condition{reason="NoFailureTolerance"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} loses quorum if one more member fails."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#nofailuretolerance"
      - alert: QuorateMemberUnhealthy
        expr: quorate_member_healthy == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} of {{ $labels.cluster }} is not healthy."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#memberunhealthy"
      - alert: QuorateDataMismatch
        expr: quorate_cluster_condition{reason="DataMismatch"} == 1
        labels: {severity: critical}
        annotations:
          summary: "A member of {{ $labels.cluster }} has different data than the others."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#datamismatch"
      - alert: QuorateClusterReplaced
        expr: quorate_cluster_condition{reason=~"NewLineage|HistoryLost"} == 1
        labels: {severity: "{{ $labels.severity }}"}
        annotations:
          summary: "Cluster {{ $labels.cluster }} was restored or re-created outside Quorate."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#{{ $labels.reason | toLower }}"
      - alert: QuorateBackupsDiverged
        expr: quorate_cluster_condition{reason=~"HistoryForked|MinorityServing|ArchiveMismatch|SplitBrain|SeparateCluster"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The backups of {{ $labels.cluster }} contradict each other or the cluster."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#{{ $labels.reason | toLower }}"
      - alert: QuorateEtcdSlow
        expr: quorate_cluster_condition{reason=~"DiskSlow|NetworkSlow|ElectionsFrequent|ProposalsFailing"} == 1
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} is slow."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#{{ $labels.reason | toLower }}"
      - alert: QuorateQuotaFilling
        expr: quorate_cluster_condition{reason="QuotaFilling"} == 1
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} reaches its quota within days."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#{{ $labels.reason | toLower }}"
      - alert: QuorateRepairBlocked
        expr: quorate_auto_repair_blocked == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Automatic repair of {{ $labels.cluster }} is blocked: {{ $labels.reason }}."
          description: "Run: quorate daemon status"
          docs: "conditions.md#blocked-repair"
      - alert: QuorateNotMonitored
        expr: quorate_cluster_condition{reason="NotMonitored"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has not been probed for a minute. Check the daemon log."
          description: "Run: quorate daemon status"
          docs: "conditions.md#notmonitored"
      - alert: QuorateManagerReplaced
        expr: quorate_cluster_condition{reason=~"ManagerReplaced|StateOutdated|UnknownSuccessor"} == 1
        labels: {severity: critical}
        annotations:
          summary: "This daemon may no longer be the manager of cluster {{ $labels.cluster }}."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#{{ $labels.reason | toLower }}"
      - alert: QuorateSettingsUnconfirmed
        expr: quorate_cluster_condition{reason="SettingsUnconfirmed"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The spec of cluster {{ $labels.cluster }} weakens its protection without confirmation, so nothing is pruned."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#settingsunconfirmed"
      - alert: QuorateManagerStarved
        expr: quorate_cluster_condition{reason="ManagerStarved"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} cannot be checked, because the daemon gets too little processor time."
          description: "Run: quorate daemon status"
          docs: "conditions.md#managerstarved"
      - alert: QuorateStateUnavailable
        expr: quorate_cluster_condition{reason="StateUnavailable"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The daemon of {{ $labels.cluster }} cannot reach its state. Repairs and scheduled jobs are suspended."
          description: "Run: quorate daemon status"
          docs: "conditions.md#stateunavailable"
      - alert: QuorateNotificationsFailing
        expr: quorate_notifications_queued > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Notifications to {{ $labels.channel }} have been queued for 15 minutes."
          description: "Run: quorate daemon notify-test"
          docs: "conditions.md#queued-notifications"
      - alert: QuorateMemberLagging
        expr: quorate_member_raft_lag_entries > 5000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} of {{ $labels.cluster }} is {{ $value }} Raft entries behind."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#slow-requests"
      - alert: QuorateAlarm
        expr: quorate_member_alarm == 1
        labels: {severity: critical}
        annotations:
          summary: "etcd raised a {{ $labels.alarm }} alarm on {{ $labels.member }} of {{ $labels.cluster }}."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#alarm"
      - alert: QuorateDatabaseNearQuota
        expr: quorate_member_db_size_bytes > on (cluster) group_left () 0.85 * quorate_cluster_db_quota_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The database of {{ $labels.member }} is above 85% of its quota. etcd rejects writes at 100%."
          description: "Run: quorate cluster top -c {{ $labels.cluster }}  # then stop the writer"
          docs: "conditions.md#database-size"
      - alert: QuorateCertificateExpiring
        expr: quorate_cert_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} certificate of {{ $labels.owner }} expires within 14 days."
          description: "Run: quorate certs status -c {{ $labels.cluster }}"
          docs: "conditions.md#certificateexpiring"
      - alert: QuorateBackupStale
        expr: time() - quorate_backup_last_success_timestamp_seconds > 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The last successful snapshot of {{ $labels.cluster }} is more than two days old."
          description: "Run: quorate backup now -c {{ $labels.cluster }}"
          docs: "conditions.md#backupoverdue"
      - alert: QuorateBackupsMissing
        expr: quorate_cluster_condition{reason="BackupsMissing"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Backups of {{ $labels.cluster }} were deleted or overwritten outside Quorate."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#backupsmissing"
      - alert: QuorateSpoolFull
        expr: quorate_cluster_condition{reason="SpoolFull"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Archiving of {{ $labels.cluster }} has stopped, because the spool is full."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#spoolfull"
      - alert: QuorateJobOverdue
        expr: time() > quorate_backup_schedule_overdue_timestamp_seconds
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.kind }} job of {{ $labels.cluster }} has missed two runs in a row."
          description: "Run: quorate backup schedule list -c {{ $labels.cluster }}"
          docs: "conditions.md#jobfailing"
      - alert: QuorateJobFailing
        expr: quorate_backup_schedule_consecutive_failures > 2
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} job of {{ $labels.cluster }} failed {{ $value }} times in a row."
          description: "Run: quorate backup schedule list -c {{ $labels.cluster }}"
          docs: "conditions.md#jobfailing"
      - alert: QuorateDrillFailed
        expr: quorate_drill_last_passed == 0
        labels: {severity: critical}
        annotations:
          summary: "The last restore drill of {{ $labels.cluster }} failed."
          description: "Run: quorate dr status -c {{ $labels.cluster }}"
          docs: "conditions.md#drillfailed"
      - alert: QuorateRtoMissed
        expr: sum by (cluster) (quorate_drill_last_duration_seconds) > on (cluster) quorate_rto_objective_seconds
        labels: {severity: warning}
        annotations:
          summary: "The last restore drill of {{ $labels.cluster }} took longer than the RTO objective."
          description: "Run: quorate dr status -c {{ $labels.cluster }}"
          docs: "conditions.md#rtomissed"
      - alert: QuorateRpoMissed
        expr: quorate_rpo_seconds > quorate_rpo_objective_seconds
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The RPO of {{ $labels.cluster }} is {{ $value | humanizeDuration }}, above its objective."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#rpomissed"
      - alert: QuorateStoreUnreachable
        expr: quorate_store_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backup store of {{ $labels.cluster }} is unreachable."
          description: "Run: quorate backup list -c {{ $labels.cluster }}"
          docs: "conditions.md#storeunreachable"
      - alert: QuorateSecondaryBehind
        expr: quorate_secondary_lag_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The secondary store of {{ $labels.cluster }} is more than 10 minutes behind."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#secondaryfailing"
      - alert: QuorateClockSkew
        expr: abs(quorate_store_clock_skew_seconds) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The local clock differs from the backup store of {{ $labels.cluster }}. S3 and Azure reject requests at 15 minutes of skew."
          docs: "conditions.md#clockskew"
      - alert: QuorateHistoryDiverged
        expr: >
          increase(quorate_archive_divergences_total[1h]) > 0
          or (quorate_archive_divergences_total > 0 unless quorate_archive_divergences_total offset 1h)
        labels: {severity: critical}
        annotations:
          summary: "The history of {{ $labels.cluster }} diverged from its archive. The earlier history is retained."
          description: "Run: quorate backup status -c {{ $labels.cluster }}"
          docs: "conditions.md#newlineage"
      - alert: QuorateArchiveBehind
        expr: time() - quorate_archive_uploaded_timestamp_seconds > 300
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Archiving of {{ $labels.cluster }} is more than 5 minutes behind."
          description: "Run: quorate backup status -c {{ $labels.cluster }}"
          docs: "conditions.md#archivestalled"
      - alert: QuorateArchiveGap
        expr: >
          increase(quorate_archive_gaps_recorded_total[1h]) > 0
          or (quorate_archive_gaps_recorded_total > 0 unless quorate_archive_gaps_recorded_total offset 1h)
        labels: {severity: critical}
        annotations:
          summary: "Revisions of {{ $labels.cluster }} are missing from the archive."
          description: "Run: quorate backup status -c {{ $labels.cluster }}"
          docs: "conditions.md#archive-gap"
      - alert: QuorateNotProtected
        expr: >
          (quorate_rpo_objective_seconds unless on (cluster) quorate_archive_uploaded_timestamp_seconds)
          or (quorate_backup_schedule_interval_seconds{kind="snapshot"}
          unless on (cluster) quorate_backup_last_success_timestamp_seconds)
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has no snapshot, or has an RPO objective and is not being archived."
          description: "Run: quorate cluster status -c {{ $labels.cluster }}"
          docs: "conditions.md#norestorepoint"
