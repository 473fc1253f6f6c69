# Run: promtool test rules quorate.test.yml
# In each test, "bad" has the problem, and "good" does not.
rule_files: [quorate.rules.yml]
tests:
  - name: QuorateDaemonDown
    interval: 1m
    input_series:
      - {series: 'quorate_daemon_active{cluster="bad"}', values: 0+0x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateDaemonDown, exp_alerts: []}
      - eval_time: 6m
        alertname: QuorateDaemonDown
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "No Quorate daemon is active. Clusters are not being repaired or backed up."
              description: "Run: quorate daemon status"
              docs: "conditions.md#daemonstopped"
  - name: QuorateQuorumLost
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_has_quorum{cluster="bad"}', values: 0+0x20}
      - {series: 'quorate_cluster_has_quorum{cluster="good"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateQuorumLost, exp_alerts: []}
      - eval_time: 1m
        alertname: QuorateQuorumLost
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "Cluster bad has lost quorum or is unreachable."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#quorumlost"
  - name: QuorateNoFailureTolerance
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="NoFailureTolerance", severity="degraded"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="NoFailureTolerance", severity="degraded"}', values: 0+0x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateNoFailureTolerance, exp_alerts: []}
      - eval_time: 5m
        alertname: QuorateNoFailureTolerance
        exp_alerts:
          - exp_labels: {cluster: bad, reason: NoFailureTolerance, severity: warning}
            exp_annotations:
              summary: "Cluster bad loses quorum if one more member fails."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#nofailuretolerance"
  - name: QuorateMemberUnhealthy
    interval: 1m
    input_series:
      - {series: 'quorate_member_healthy{cluster="bad", member="m1"}', values: 0+0x20}
      - {series: 'quorate_member_healthy{cluster="good", member="m1"}', values: 0 0 1x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateMemberUnhealthy, exp_alerts: []}
      - eval_time: 5m
        alertname: QuorateMemberUnhealthy
        exp_alerts:
          - exp_labels: {cluster: bad, member: m1, severity: warning}
            exp_annotations:
              summary: "Member m1 of bad is not healthy."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#memberunhealthy"
  - name: QuorateDataMismatch
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="DataMismatch", severity="degraded"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="DataMismatch", severity="degraded"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateDataMismatch
        exp_alerts:
          - exp_labels: {cluster: bad, reason: DataMismatch, severity: critical}
            exp_annotations:
              summary: "A member of bad has different data than the others."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#datamismatch"
  - name: QuorateClusterReplaced
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="NewLineage", severity="warning"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="empty", reason="HistoryLost", severity="critical"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="NewLineage", severity="warning"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateClusterReplaced
        exp_alerts:
          - exp_labels: {cluster: bad, reason: NewLineage, severity: warning}
            exp_annotations:
              summary: "Cluster bad was restored or re-created outside Quorate."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#newlineage"
          - exp_labels: {cluster: empty, reason: HistoryLost, severity: critical}
            exp_annotations:
              summary: "Cluster empty was restored or re-created outside Quorate."
              description: "Run: quorate cluster status -c empty"
              docs: "conditions.md#historylost"
  - name: QuorateBackupsDiverged
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="HistoryForked", severity="critical"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="ArchiveMismatch", severity="critical"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateBackupsDiverged
        exp_alerts:
          - exp_labels: {cluster: bad, reason: HistoryForked, severity: critical}
            exp_annotations:
              summary: "The backups of bad contradict each other or the cluster."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#historyforked"
  - name: QuorateEtcdSlow
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="DiskSlow"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="DiskSlow"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateEtcdSlow
        exp_alerts:
          - exp_labels: {cluster: bad, reason: DiskSlow, severity: warning}
            exp_annotations:
              summary: "Cluster bad is slow."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#diskslow"
  - name: QuorateQuotaFilling
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="QuotaFilling"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="QuotaFilling"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateQuotaFilling
        exp_alerts:
          - exp_labels: {cluster: bad, reason: QuotaFilling, severity: warning}
            exp_annotations:
              summary: "Cluster bad reaches its quota within days."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#quotafilling"
  - name: QuorateRepairBlocked
    interval: 1m
    input_series:
      - {series: 'quorate_auto_repair_blocked{cluster="bad", reason="PAUSED"}', values: 1x20}
      - {series: 'quorate_auto_repair_blocked{cluster="good", reason="PAUSED"}', values: 1 1 stale}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateRepairBlocked, exp_alerts: []}
      - eval_time: 10m
        alertname: QuorateRepairBlocked
        exp_alerts:
          - exp_labels: {cluster: bad, reason: PAUSED, severity: warning}
            exp_annotations:
              summary: "Automatic repair of bad is blocked: PAUSED."
              description: "Run: quorate daemon status"
              docs: "conditions.md#blocked-repair"
  - name: QuorateNotMonitored
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="NotMonitored", severity="critical"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="NotMonitored", severity="critical"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateNotMonitored
        exp_alerts:
          - exp_labels: {cluster: bad, reason: NotMonitored, severity: critical}
            exp_annotations:
              summary: "Cluster bad has not been probed for a minute. Check the daemon log."
              description: "Run: quorate daemon status"
              docs: "conditions.md#notmonitored"
  - name: QuorateManagerReplaced
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="StateOutdated", severity="critical"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="StateOutdated", severity="critical"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 2m
        alertname: QuorateManagerReplaced
        exp_alerts:
          - exp_labels: {cluster: bad, reason: StateOutdated, severity: critical}
            exp_annotations:
              summary: "This daemon may no longer be the manager of cluster bad."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#stateoutdated"
  - name: QuorateSettingsUnconfirmed
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="SettingsUnconfirmed", severity="degraded"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="SettingsUnconfirmed", severity="degraded"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 6m
        alertname: QuorateSettingsUnconfirmed
        exp_alerts:
          - exp_labels: {cluster: bad, reason: SettingsUnconfirmed, severity: warning}
            exp_annotations:
              summary: "The spec of cluster bad weakens its protection without confirmation, so nothing is pruned."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#settingsunconfirmed"
  - name: QuorateManagerStarved
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="ManagerStarved", severity="critical"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="ManagerStarved", severity="critical"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 2m
        alertname: QuorateManagerStarved
        exp_alerts:
          - exp_labels: {cluster: bad, reason: ManagerStarved, severity: critical}
            exp_annotations:
              summary: "Cluster bad cannot be checked, because the daemon gets too little processor time."
              description: "Run: quorate daemon status"
              docs: "conditions.md#managerstarved"
  - name: QuorateStateUnavailable
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="StateUnavailable", severity="warning"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="StateUnavailable", severity="warning"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateStateUnavailable
        exp_alerts:
          - exp_labels: {cluster: bad, reason: StateUnavailable, severity: warning}
            exp_annotations:
              summary: "The daemon of bad cannot reach its state. Repairs and scheduled jobs are suspended."
              description: "Run: quorate daemon status"
              docs: "conditions.md#stateunavailable"
  - name: QuorateNotificationsFailing
    interval: 1m
    input_series:
      - {series: 'quorate_notifications_queued{channel="bad"}', values: 1x20}
      - {series: 'quorate_notifications_queued{channel="good"}', values: 3x5 0+0x15}
    alert_rule_test:
      - {eval_time: 5m, alertname: QuorateNotificationsFailing, exp_alerts: []}
      - eval_time: 15m
        alertname: QuorateNotificationsFailing
        exp_alerts:
          - exp_labels: {channel: bad, severity: warning}
            exp_annotations:
              summary: "Notifications to bad have been queued for 15 minutes."
              description: "Run: quorate daemon notify-test"
              docs: "conditions.md#queued-notifications"
  - name: QuorateMemberLagging
    interval: 1m
    input_series:
      - {series: 'quorate_member_raft_lag_entries{cluster="bad", member="m1"}', values: 6000x20}
      - {series: 'quorate_member_raft_lag_entries{cluster="good", member="m1"}', values: 4000x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateMemberLagging, exp_alerts: []}
      - eval_time: 5m
        alertname: QuorateMemberLagging
        exp_alerts:
          - exp_labels: {cluster: bad, member: m1, severity: warning}
            exp_annotations:
              summary: "Member m1 of bad is 6000 Raft entries behind."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#slow-requests"
  - name: QuorateAlarm
    interval: 1m
    input_series:
      - {series: 'quorate_member_alarm{cluster="bad", member="m1", alarm="NOSPACE"}', values: 1x20}
      - {series: 'quorate_member_alarm{cluster="good", member="m1", alarm="NOSPACE"}', values: 1 stale}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateAlarm
        exp_alerts:
          - exp_labels: {cluster: bad, member: m1, alarm: NOSPACE, severity: critical}
            exp_annotations:
              summary: "etcd raised a NOSPACE alarm on m1 of bad."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#alarm"
  - name: QuorateDatabaseNearQuota
    interval: 1m
    input_series:
      - {series: 'quorate_member_db_size_bytes{cluster="bad", member="m1"}', values: 86x20}
      - {series: 'quorate_member_db_size_bytes{cluster="good", member="m1"}', values: 84x20}
      - {series: 'quorate_cluster_db_quota_bytes{cluster="bad"}', values: 100x20}
      - {series: 'quorate_cluster_db_quota_bytes{cluster="good"}', values: 100x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateDatabaseNearQuota, exp_alerts: []}
      - eval_time: 10m
        alertname: QuorateDatabaseNearQuota
        exp_alerts:
          - exp_labels: {cluster: bad, member: m1, severity: warning}
            exp_annotations:
              summary: "The database of m1 is above 85% of its quota. etcd rejects writes at 100%."
              description: "Run: quorate cluster top -c bad  # then stop the writer"
              docs: "conditions.md#database-size"
  - name: QuorateCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'quorate_cert_expiry_timestamp_seconds{cluster="bad", owner="m1", kind="peer"}', values: 1123200x20}
      - {series: 'quorate_cert_expiry_timestamp_seconds{cluster="good", owner="m1", kind="peer"}', values: 1296000x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateCertificateExpiring
        exp_alerts:
          - exp_labels: {cluster: bad, owner: m1, kind: peer, severity: warning}
            exp_annotations:
              summary: "The peer certificate of m1 expires within 14 days."
              description: "Run: quorate certs status -c bad"
              docs: "conditions.md#certificateexpiring"
  - name: QuorateBackupStale
    interval: 1m
    input_series:
      - {series: 'quorate_backup_last_success_timestamp_seconds{cluster="bad"}', values: -176400x20}
      - {series: 'quorate_backup_last_success_timestamp_seconds{cluster="good"}', values: -169200x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateBackupStale
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "The last successful snapshot of bad is more than two days old."
              description: "Run: quorate backup now -c bad"
              docs: "conditions.md#backupoverdue"
  - name: QuorateBackupsMissing
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="BackupsMissing", severity="critical"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="BackupsMissing", severity="critical"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateBackupsMissing
        exp_alerts:
          - exp_labels: {cluster: bad, reason: BackupsMissing, severity: critical}
            exp_annotations:
              summary: "Backups of bad were deleted or overwritten outside Quorate."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#backupsmissing"
  - name: QuorateSpoolFull
    interval: 1m
    input_series:
      - {series: 'quorate_cluster_condition{cluster="bad", reason="SpoolFull", severity="critical"}', values: 1x20}
      - {series: 'quorate_cluster_condition{cluster="good", reason="SpoolFull", severity="critical"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateSpoolFull
        exp_alerts:
          - exp_labels: {cluster: bad, reason: SpoolFull, severity: critical}
            exp_annotations:
              summary: "Archiving of bad has stopped, because the spool is full."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#spoolfull"
  - name: QuorateJobOverdue
    interval: 1m
    input_series:
      - {series: 'quorate_backup_schedule_overdue_timestamp_seconds{cluster="bad", kind="snapshot"}', values: -100x20}
      # An hourly schedule that pauses for the night.
      - {series: 'quorate_backup_schedule_overdue_timestamp_seconds{cluster="good", kind="snapshot"}', values: 36000x20}
      - {series: 'quorate_backup_schedule_last_success_timestamp_seconds{cluster="good", kind="snapshot"}', values: -18000x20}
      - {series: 'quorate_backup_schedule_interval_seconds{cluster="good", kind="snapshot"}', values: 3600x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateJobOverdue, exp_alerts: []}
      - eval_time: 5m
        alertname: QuorateJobOverdue
        exp_alerts:
          - exp_labels: {cluster: bad, kind: snapshot, severity: critical}
            exp_annotations:
              summary: "The snapshot job of bad has missed two runs in a row."
              description: "Run: quorate backup schedule list -c bad"
              docs: "conditions.md#jobfailing"
  - name: QuorateJobFailing
    interval: 1m
    input_series:
      - {series: 'quorate_backup_schedule_consecutive_failures{cluster="bad", kind="snapshot"}', values: 3x20}
      - {series: 'quorate_backup_schedule_consecutive_failures{cluster="good", kind="snapshot"}', values: 2x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateJobFailing
        exp_alerts:
          - exp_labels: {cluster: bad, kind: snapshot, severity: warning}
            exp_annotations:
              summary: "The snapshot job of bad failed 3 times in a row."
              description: "Run: quorate backup schedule list -c bad"
              docs: "conditions.md#jobfailing"
  - name: QuorateDrillFailed
    interval: 1m
    input_series:
      - {series: 'quorate_drill_last_passed{cluster="bad"}', values: 0+0x20}
      - {series: 'quorate_drill_last_passed{cluster="good"}', values: 1x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateDrillFailed
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "The last restore drill of bad failed."
              description: "Run: quorate dr status -c bad"
              docs: "conditions.md#drillfailed"
  - name: QuorateRtoMissed
    interval: 1m
    input_series:
      - {series: 'quorate_drill_last_duration_seconds{cluster="bad", phase="fetch"}', values: 40x20}
      - {series: 'quorate_drill_last_duration_seconds{cluster="good", phase="fetch"}', values: 20x20}
      - {series: 'quorate_drill_last_duration_seconds{cluster="bad", phase="rebuild"}', values: 30x20}
      - {series: 'quorate_drill_last_duration_seconds{cluster="good", phase="rebuild"}', values: 30x20}
      - {series: 'quorate_rto_objective_seconds{cluster="bad"}', values: 60x20}
      - {series: 'quorate_rto_objective_seconds{cluster="good"}', values: 60x20}
    alert_rule_test:
      - eval_time: 1m
        alertname: QuorateRtoMissed
        exp_alerts:
          - exp_labels: {cluster: bad, severity: warning}
            exp_annotations:
              summary: "The last restore drill of bad took longer than the RTO objective."
              description: "Run: quorate dr status -c bad"
              docs: "conditions.md#rtomissed"
  - name: QuorateRpoMissed
    interval: 1m
    input_series:
      - {series: 'quorate_rpo_seconds{cluster="bad"}', values: 90x20}
      - {series: 'quorate_rpo_seconds{cluster="good"}', values: 3x20}
      - {series: 'quorate_rpo_objective_seconds{cluster="bad"}', values: 30x20}
      - {series: 'quorate_rpo_objective_seconds{cluster="good"}', values: 30x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateRpoMissed, exp_alerts: []}
      - eval_time: 1m
        alertname: QuorateRpoMissed
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "The RPO of bad is 1m 30s, above its objective."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#rpomissed"
  - name: QuorateStoreUnreachable
    interval: 1m
    input_series:
      - {series: 'quorate_store_up{cluster="bad"}', values: 0+0x20}
      - {series: 'quorate_store_up{cluster="good"}', values: 0 0 1x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateStoreUnreachable, exp_alerts: []}
      - eval_time: 5m
        alertname: QuorateStoreUnreachable
        exp_alerts:
          - exp_labels: {cluster: bad, severity: warning}
            exp_annotations:
              summary: "The backup store of bad is unreachable."
              description: "Run: quorate backup list -c bad"
              docs: "conditions.md#storeunreachable"
  - name: QuorateSecondaryBehind
    interval: 1m
    input_series:
      - {series: 'quorate_secondary_lag_seconds{cluster="bad"}', values: 601+60x20}
      - {series: 'quorate_secondary_lag_seconds{cluster="good"}', values: 900 960 20x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateSecondaryBehind, exp_alerts: []}
      - eval_time: 5m
        alertname: QuorateSecondaryBehind
        exp_alerts:
          - exp_labels: {cluster: bad, severity: warning}
            exp_annotations:
              summary: "The secondary store of bad is more than 10 minutes behind."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#secondaryfailing"
  - name: QuorateClockSkew
    interval: 1m
    input_series:
      - {series: 'quorate_store_clock_skew_seconds{cluster="bad"}', values: -3x20}
      - {series: 'quorate_store_clock_skew_seconds{cluster="good"}', values: 2x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateClockSkew, exp_alerts: []}
      - eval_time: 10m
        alertname: QuorateClockSkew
        exp_alerts:
          - exp_labels: {cluster: bad, severity: warning}
            exp_annotations:
              summary: "The local clock differs from the backup store of bad. S3 and Azure reject requests at 15 minutes of skew."
              docs: "conditions.md#clockskew"
  - name: QuorateHistoryDiverged
    interval: 1m
    input_series:
      - {series: 'quorate_archive_divergences_total{cluster="bad"}', values: 1x20}
      - {series: 'quorate_archive_divergences_total{cluster="good"}', values: 0+0x20}
    alert_rule_test:
      - eval_time: 5m
        alertname: QuorateHistoryDiverged
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "The history of bad diverged from its archive. The earlier history is retained."
              description: "Run: quorate backup status -c bad"
              docs: "conditions.md#newlineage"
  - name: QuorateArchiveBehind
    interval: 1m
    input_series:
      - {series: 'quorate_archive_uploaded_timestamp_seconds{cluster="bad"}', values: 0+0x20}
      - {series: 'quorate_archive_uploaded_timestamp_seconds{cluster="good"}', values: 0+60x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateArchiveBehind, exp_alerts: []}
      - eval_time: 7m
        alertname: QuorateArchiveBehind
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "Archiving of bad is more than 5 minutes behind."
              description: "Run: quorate backup status -c bad"
              docs: "conditions.md#archivestalled"
  - name: QuorateArchiveGap
    interval: 1m
    input_series:
      - {series: 'quorate_archive_gaps_recorded_total{cluster="bad"}', values: 1x69 2x20}
      - {series: 'quorate_archive_gaps_recorded_total{cluster="good"}', values: 1x90}
    alert_rule_test:
      - eval_time: 75m
        alertname: QuorateArchiveGap
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "Revisions of bad are missing from the archive."
              description: "Run: quorate backup status -c bad"
              docs: "conditions.md#archive-gap"
  - name: QuorateNotProtected
    interval: 1m
    input_series:
      - {series: 'quorate_rpo_objective_seconds{cluster="bad"}', values: 30x20}
      - {series: 'quorate_rpo_objective_seconds{cluster="good"}', values: 30x20}
      - {series: 'quorate_archive_uploaded_timestamp_seconds{cluster="good"}', values: 0+60x20}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateNotProtected, exp_alerts: []}
      - eval_time: 10m
        alertname: QuorateNotProtected
        exp_alerts:
          - exp_labels: {cluster: bad, severity: critical}
            exp_annotations:
              summary: "Cluster bad has no snapshot, or has an RPO objective and is not being archived."
              description: "Run: quorate cluster status -c bad"
              docs: "conditions.md#norestorepoint"
