# Alerts for Prometheus. `ndb-mgm why` says more about most of them.
groups:
  - name: ndb
    rules:
      - alert: NdbSilent
        expr: up{job="ndb"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          description: The management server is down, or cannot be reached. Data nodes serve without it.

      - alert: NdbUnwatched
        expr: max(up{job="ndb"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No management server answers
          description: No other alert can fire, and the metadata log may have lost its majority.

      - alert: NdbCertificateExpires
        expr: min by (name) (ndb_certificate_left_seconds) < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'The certificate {{ $labels.name }} expires in {{ $value | humanizeDuration }}'

      - alert: NdbRowsUnavailable
        expr: max(ndb_serving) == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Some rows cannot be read
          description: A node group has no member that serves. Start one of its nodes.

      - alert: NdbSinglePointOfFailure
        expr: max by (place) (ndb_single_point_of_failure) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The loss of {{ $labels.place }} would stop the cluster'

      - alert: NdbDiskNearlyFull
        expr: min by (node) (ndb_node_disk_free_bytes - 2 * ndb_node_memory_bytes) < 32 * 2^20
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The next checkpoints of node {{ $labels.node }} may not fit its disk'

      - alert: NdbNoLeader
        expr: max(ndb_has_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The metadata log has no leader
          description: Too few voters run, so the cluster does not serve. Start more of them.

      - alert: NdbNodeDown
        expr: max by (node, host) (ndb_node_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} on {{ $labels.host }} is down'
          description: Others serve its rows, but there is a copy less of each.

      - alert: NdbLastCopy
        expr: max by (group) (ndb_group_members_serving) == 1 and max by (group) (ndb_group_members) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node group {{ $labels.group }} has only one member left'
          description: Its rows are unavailable if that node fails, too.

      - alert: NdbNodeUnstable
        expr: max by (node) (ndb_node_unstable) == 1
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} keeps crashing or stalling'
          description: Look at its log and its host. ndb-converge --replace puts a spare in its place.

      - alert: NdbDiskSlow
        expr: max by (node) (ndb_node_disk_slow) == 1
        labels: {severity: warning}
        annotations:
          summary: 'The disk of node {{ $labels.node }} is much slower than those of its peers'
          description: Check that disk. The node leaves its group if another member has a good one, and returns when its own is well.

      - alert: NdbSpareUnusable
        expr: max by (node) (ndb_spare_usable) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Spare {{ $labels.node }} could not step in'
          description: It is down, too small, or in the wrong zone. ndb-mgm why says which.

      - alert: NdbGroupWithoutSpare
        expr: max by (group) (ndb_group_has_spare) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No spare could step in for node group {{ $labels.group }}'

      - alert: NdbServerStranded
        expr: max by (server) (ndb_server_stranded) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.server }} could not find the cluster after a restart'
          description: Put a present management server into its connect string.

      - alert: NdbTableBlocked
        expr: max by (table, job_id) (ndb_table_blocked) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Table {{ $labels.table }} waits behind the paused job {{ $labels.job_id }}'
          description: Resume that job with ndb-reorg, or cancel it.

      - alert: NdbMemoryLow
        expr: max by (node) (ndb_node_memory_bytes / ndb_node_memory_limit_bytes) > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} uses {{ $value | humanizePercentage }} of its DataMemory'
          description: Writes are refused when it is full. Raise DataMemory, or add a node group and spread the tables.

      - alert: NdbMemoryFullSoon
        expr: >-
          max by (node) (predict_linear(ndb_node_memory_bytes[6h], 3 * 86400)) > max by (node) (ndb_node_memory_limit_bytes)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} will have filled its DataMemory in three days'

      - alert: NdbNotWritable
        expr: max(ndb_writable) == 0 and max(ndb_serving) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Durable writes fail
          description: A disk is full or does not answer. ndb-mgm check names it.

      - alert: NdbNotDurable
        expr: min(ndb_durable_age_seconds) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Changes do not reach the disks
          description: If all nodes lost power now, the changes of the last {{ $value | humanizeDuration }} would be lost. Look at the disks.

      - alert: NdbSlow
        expr: >-
          histogram_quantile(0.99, sum by (le) (rate(ndb_node_request_duration_seconds_bucket{kind!="scan"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One request in a hundred takes longer than {{ $value | humanizeDuration }}'

      - alert: NdbReorganisationStuck
        expr: >-
          max by (job_id) (changes(ndb_job_rows_moved[30m])) == 0 and max by (job_id) (ndb_job_paused) == 0
          and max by (job_id) (ndb_job_rows_moved offset 30m) >= 0
        labels: {severity: warning}
        annotations:
          summary: 'Reorganisation {{ $labels.job_id }} has moved no row for half an hour'

      - alert: NdbBackupOld
        expr: time() - max(ndb_backup_last_success_timestamp_seconds > 0) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: 'The last good backup is {{ $value | humanizeDuration }} old'
          description: ndb-mgm backup list shows why later ones failed.

      - alert: NdbBackupOverdue
        expr: max(ndb_backup_overdue) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The expected place has no recent backup that was verified
          description: ndb-mgm backup run makes one, or says why it cannot.

      - alert: NdbBackupBad
        expr: max by (place) (ndb_backup_bad_copy) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The newest backup is damaged or missing in {{ $labels.place }}'
          description: ndb-mgm check says why, and how far a restore could reach.

      - alert: NdbBackupRehearsalFailed
        expr: max(ndb_backup_rehearsal_failed) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The last rehearsal could not restore its backup
          description: ndb-mgm check says why. Remove the cause, and repeat ndb-mgm backup rehearse.

      - alert: NdbBackupIncomplete
        expr: max(ndb_backup_last_missing_nodes) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The newest backup lacks parts'
          description: Make a new backup.

      - alert: NdbArchiverDown
        expr: max by (directory) (ndb_archiver_up) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The archiver of {{ $labels.directory }} does not report'
          description: Start it again before the redo logs lose the changes that it lacks.

      - alert: NdbArchiverMissing
        expr: max(ndb_archiver_missing) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: No archiver writes to the expected place
          description: Start it, or withdraw it with ndb-mgm backup expect.

      - alert: NdbArchiveLacksAccounts
        expr: max(ndb_archive_lacks_accounts) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A restore would miss a change of accounts
          description: Let the archiver's certificate read the accounts, and make a new backup.

      - alert: NdbArchiveLate
        expr: min by (directory) (ndb_archive_late and ndb_archiver_up == 1) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The archive of {{ $labels.directory }} is late'
          description: ndb-mgm why shows the error of its last upload.

      - alert: NdbArchiveGap
        expr: max by (directory) (ndb_archive_gap) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The archive of {{ $labels.directory }} has a gap'
          description: Make a new backup.

      - alert: NdbFeedBehind
        expr: max(ndb_node_feed_lag_seconds) > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'A reader of the change feed is {{ $value | humanizeDuration }} behind'
          description: It fails when the redo logs no longer hold its changes.
