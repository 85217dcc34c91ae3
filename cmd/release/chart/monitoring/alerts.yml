# Prometheus alert rules for the servers of the job zookeeper, and for continuous backups in the job zookeeper-backup.
# Servers with the same job and namespace are one ensemble.
groups:
- name: zookeeper
  rules:
  - alert: ZooKeeperNoMajority
    expr: (max by (job, namespace) (has_quorum{job="zookeeper"}) or max by (job, namespace) (up{job="zookeeper"})) == 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: The ensemble has no quorum and is unavailable
      description: Start the servers that are down, or restore the network between them. 'troupe status' and /readyz say what a server is waiting for.
  # Pods that are pending or deleted are not targets, so no rule on 'up == 0' sees them.
  - alert: ZooKeeperTargetsMissing
    expr: group by (job, namespace) (max_over_time(up{job="zookeeper"}[1d])) unless on (job, namespace) up{job="zookeeper"}
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: All servers of the ensemble have disappeared from service discovery
      description: Check the pods and the scrape configuration. If the ensemble was removed on purpose, the alert ends after a day.
  - alert: ZooKeeperSplitBrain
    expr: split_brain{job="zookeeper"} == 1
    labels: {severity: critical}
    annotations:
      summary: Split brain, {{ $labels.instance }} knows of a second ensemble with different data
      description: Run 'troupe status' on each server, and stop the side that should not run. See Split brain in 'troupe help recovery'.
  - alert: ZooKeeperWritesLost
    expr: max by (job, namespace) (lost_writes_unacknowledged{job="zookeeper"}) > 0
    labels: {severity: critical}
    annotations:
      summary: The ensemble has lost committed writes
      description: Run 'troupe ensemble health', and see Lost writes in 'troupe help recovery'. The alert ends with 'troupe ensemble acknowledge'.
  - alert: ZooKeeperServerDown
    expr: up{job="zookeeper"} == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} is down
      description: If the process has exited, its log has the reason.
  - alert: ZooKeeperServerCutOff
    expr: has_quorum{job="zookeeper"} == 0 and on (job, namespace) max by (job, namespace) (has_quorum{job="zookeeper"}) == 1
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} is not part of the quorum
      description: The server is unavailable while others serve clients. Its /readyz has the reason.
  - alert: ZooKeeperVoterMissing
    expr: quorum_size{job="zookeeper"} - 1 - synced_followers{job="zookeeper"} > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The ensemble is degraded and tolerates fewer failures
      description: The leader {{ $labels.instance }} is missing {{ $value }} of the voters. 'troupe ensemble health' lists them.
  - alert: ZooKeeperEvenNumberOfVoters
    expr: max by (job, namespace) (quorum_size{job="zookeeper"}) % 2 == 0
    for: 1h
    labels: {severity: info}
    annotations:
      summary: The ensemble has an even number of voters, and tolerates no more failures than with one fewer
      description: Add a voter, or make one an observer.
  - alert: ZooKeeperServerBehind
    expr: learner_behind_ms{job="zookeeper"} > 60000
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.server }} is lagging behind the leader
      description: Its replication lag is {{ $value | humanize }} ms. Check its disk, its memory and the network.
  - alert: ZooKeeperLeaderChanges
    expr: increase(election_time_count{job="zookeeper"}[1h]) > 3
    labels: {severity: warning}
    annotations:
      summary: Frequent leader elections
      description: '{{ $labels.instance }} has taken part in {{ $value | humanize }} elections in an hour. Check the network, the disks, and whether servers are being killed.'
  - alert: ZooKeeperSlowWrites
    expr: rate(updatelatency_sum{job="zookeeper"}[5m]) / rate(updatelatency_count{job="zookeeper"}[5m]) > 100
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The mean write latency of {{ $labels.instance }} is {{ $value | humanize }} ms
      description: The server logs slow requests with the time spent in each stage.
  # The share of time spent in fsync says nothing: one synchronous writer keeps even a fast disk busy.
  - alert: ZooKeeperSlowDisk
    expr: rate(fsynctime_sum{job="zookeeper"}[5m]) / rate(fsynctime_count{job="zookeeper"}[5m]) > 50
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The mean fsync latency of {{ $labels.instance }} is {{ $value | humanize }} ms
      description: Every write waits for an fsync. Give the transaction log a faster disk, or one of its own (dataLogDir).
  - alert: ZooKeeperDiskDamaged
    expr: disk_damaged{job="zookeeper"} == 1
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: Server {{ $labels.instance }} has corrupt files that are not being repaired
      description: A repair needs a healthy quorum, so start the other servers. 'troupe status' has the details, and 'troupe help reliability' the procedure.
  - alert: ZooKeeperDiskRepaired
    expr: time() - (disk_last_repair_timestamp_seconds{job="zookeeper"} > 0) < 3600
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} has quarantined corrupt files and copied the data from its peers
      description: The disk may be failing. Check the kernel log and SMART.
  - alert: ZooKeeperRequestsWait
    expr: outstanding_requests{job="zookeeper"} > 500
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} has {{ $value }} outstanding requests'
      description: The server is overloaded. 'troupe top' shows which clients cause the load.
  - alert: ZooKeeperMemoryFillsUp
    expr: memory_needed_percent{job="zookeeper"} > 80
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} needs {{ $value }} % of its memory
      description: From 90 %, writes that add data may be refused. Give the servers more memory, or delete znodes.
  - alert: ZooKeeperZnodeNearMaxBuffer
    expr: max by (job, namespace) (znodes_near_maxbuffer{job="zookeeper"}) > 0
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: The value or child list of {{ $value }} znodes has reached 80 % of jute.maxbuffer
      description: Java clients cannot read a znode beyond 100 %. 'troupe top' lists the paths. See Find large znodes in 'troupe help limits'.
  - alert: ZooKeeperSequenceCounterNearLimit
    expr: max by (job, namespace) (sequence_counters_near_limit{job="zookeeper"}) > 0
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: The sequence counter of {{ $value }} znodes has reached 80 % of its range, or has wrapped
      description: At its end, sequential creates are refused, so locks and queues stop. Search the log for sequence_counter_ to find the paths. See Reset a sequence counter in 'troupe help limits'.
  - alert: ZooKeeperFilesRunOut
    expr: open_file_descriptor_count{job="zookeeper"} / max_file_descriptor_count{job="zookeeper"} > 0.9
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} is running out of file descriptors
      description: Raise the limit (ulimit -n), or find the client that opens so many connections.
  # Not 30 days: that is when cert-manager renews a certificate by default.
  - alert: ZooKeeperCertificateExpires
    expr: certificate_expiry_seconds{job="zookeeper"} - time() > 0 < 14 * 24 * 3600
    labels: {severity: warning}
    annotations:
      summary: A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
      description: "'troupe status' names the certificate, and 'troupe help rotation' has the procedure."
  - alert: ZooKeeperCertificateExpired
    expr: certificate_expiry_seconds{job="zookeeper"} - time() <= 0
    labels: {severity: critical}
    annotations:
      summary: A certificate of {{ $labels.instance }} has expired
      description: New TLS connections may fail. 'troupe status' names the certificate, and 'troupe help rotation' has the procedure.
  - alert: ZooKeeperReloadFailed
    expr: config_reload_ok{job="zookeeper"} == 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} has refused new credentials or settings, and keeps the old ones
      description: Its next restart may fail. The log and 'troupe check' name the file.
  - alert: ZooKeeperCredentialsDiffer
    expr: credentials_differ{job="zookeeper"} == 1
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: Server {{ $labels.instance }} has other users, super users or trusted CAs than its peers
      description: A revoked password may still work. 'troupe ensemble health' says what differs. See 'troupe help rotation'.
  - alert: ZooKeeperTreesDiffer
    expr: increase(digest_mismatches_count{job="zookeeper"}[1h]) > 0
    labels: {severity: critical}
    annotations:
      summary: Digest mismatch, the data of {{ $labels.instance }} differs from that of its peers
      description: Its log says how it recovers.
  - alert: ZooKeeperBackupStale
    expr: >-
      time() - max by (job, namespace) (troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup"})
      > 3 * max by (job, namespace) (troupe_backup_interval_seconds{job="zookeeper-backup"}) + 120
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: No backup has succeeded for three intervals
      description: The backup's log has the error, with the code backup_failed. See 'troupe help backups'.
  - alert: ZooKeeperBackupVolumeStale
    # Each directory is a copy of its own. The other two alerts fire only when all processes are stale or down.
    expr: >-
      ((time() - troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup"} > 3 * troupe_backup_interval_seconds{job="zookeeper-backup"} + 120
      unless troupe_backup_to_bucket{job="zookeeper-backup"} == 1 unless up{job="zookeeper-backup"} == 0)
      or (up{job="zookeeper-backup"} == 0 and last_over_time(troupe_backup_to_bucket{job="zookeeper-backup"}[30d]) == 0))
      and on (job, namespace) (time() - troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup"}
      <= 3 * troupe_backup_interval_seconds{job="zookeeper-backup"} + 120)
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The backup that {{ $labels.instance }} writes to its directory or volume is stale, while another one is current
      description: Check that the process runs and that its volume has space. Its log has the error, with the code backup_failed.
  - alert: ZooKeeperBackupDown
    expr: group by (job, namespace) (max_over_time(up{job="zookeeper-backup"}[1d])) unless on (job, namespace) up{job="zookeeper-backup"} == 1
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: No backup process is running
      description: Check troupe-backup.service, or the pods' backup containers. If backups were disabled on purpose, the alert ends after a day.
  - alert: ZooKeeperBackupGap
    # A backup process that was down can count its gap before the first scrape, which increase() does not see.
    expr: >-
      increase(troupe_backup_gaps_total{job="zookeeper-backup"}[1h]) > 0
      or (troupe_backup_gaps_total{job="zookeeper-backup"} > 0
      unless troupe_backup_gaps_total{job="zookeeper-backup"} == last_over_time(troupe_backup_gaps_total{job="zookeeper-backup"}[1d] offset 1h))
    labels: {severity: warning}
    annotations:
      summary: The backup of {{ $labels.instance }} has a gap, to which no point-in-time restore is possible
      description: The servers had already discarded that part of their log. Shorten --every. 'troupe backup list' shows the gaps.
