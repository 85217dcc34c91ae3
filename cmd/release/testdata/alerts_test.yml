# For 'promtool test rules'. Each check lists all firing alerts, so it also shows that the others do not fire.
rule_files: [../chart/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
- name: healthy servers and backups, and the targets of other jobs, raise no alert
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper",instance="a1"}', values: 1x130}
  - {series: 'up{job="zookeeper",instance="a2"}', values: 1x130}
  - {series: 'up{job="other",instance="x"}', values: 0x130}
  - {series: 'has_quorum{job="zookeeper",instance="a1"}', values: 1x130}
  - {series: 'has_quorum{job="zookeeper",instance="a2"}', values: 1x130}
  - {series: 'split_brain{job="zookeeper",instance="a1"}', values: 0x130}
  - {series: 'quorum_size{job="zookeeper",instance="a1"}', values: 3x130}
  - {series: 'synced_followers{job="zookeeper",instance="a1"}', values: 2x130}
  - {series: 'learner_behind_ms{job="zookeeper",instance="a1",server="2"}', values: 3x130}
  - {series: 'election_time_count{job="zookeeper",instance="a1"}', values: 1x130}
  - {series: 'updatelatency_sum{job="zookeeper",instance="a1"}', values: 0+300x130}
  - {series: 'updatelatency_count{job="zookeeper",instance="a1"}', values: 0+100x130}
  - {series: 'fsynctime_sum{job="zookeeper",instance="a1"}', values: 0+3000x130}
  - {series: 'fsynctime_count{job="zookeeper",instance="a1"}', values: 0+300x130}
  - {series: 'disk_damaged{job="zookeeper",instance="a1"}', values: 0x130}
  - {series: 'disk_last_repair_timestamp_seconds{job="zookeeper",instance="a1"}', values: 0x130}
  - {series: 'outstanding_requests{job="zookeeper",instance="a1"}', values: 3x130}
  - {series: 'memory_needed_percent{job="zookeeper",instance="a1"}', values: 60x130}
  - {series: 'znodes_near_maxbuffer{job="zookeeper",instance="a1"}', values: 0x130}
  - {series: 'open_file_descriptor_count{job="zookeeper",instance="a1"}', values: 60x130}
  - {series: 'max_file_descriptor_count{job="zookeeper",instance="a1"}', values: 1024x130}
  - {series: 'certificate_expiry_seconds{job="zookeeper",instance="a1"}', values: 2500000x130}
  - {series: 'config_reload_ok{job="zookeeper",instance="a1"}', values: 1x130}
  - {series: 'credentials_differ{job="zookeeper",instance="a1"}', values: 0x130}
  - {series: 'digest_mismatches_count{job="zookeeper",instance="a1"}', values: 0x130}
  - {series: 'up{job="zookeeper-backup",instance="a1"}', values: 1x130}
  - {series: 'troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup",instance="a1"}', values: 0+60x130}
  - {series: 'troupe_backup_interval_seconds{job="zookeeper-backup",instance="a1"}', values: 20x130}
  - {series: 'troupe_backup_gaps_total{job="zookeeper-backup",instance="a1"}', values: 0x130}
  promql_expr_test:
  - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
  - {expr: *firing, eval_time: 2h, exp_samples: []}

- name: two of three servers are down
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper",instance="a1"}', values: 1x20}
  - {series: 'up{job="zookeeper",instance="a2"}', values: 1x5 0x15}
  - {series: 'up{job="zookeeper",instance="a3"}', values: 1x5 0x15}
  - {series: 'has_quorum{job="zookeeper",instance="a1"}', values: 1x5 0x15}
  promql_expr_test:
  - {expr: *firing, eval_time: 5m, exp_samples: []}
  - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ZooKeeperNoMajority"}', value: 1}]}
  - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="ZooKeeperNoMajority"}', value: 1}, {labels: '{alertname="ZooKeeperServerDown"}', value: 2}]}

- name: all servers are down
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper",instance="a1"}', values: 1x5 0x15}
  - {series: 'has_quorum{job="zookeeper",instance="a1"}', values: 1x5 stale}
  promql_expr_test:
  - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ZooKeeperNoMajority"}', value: 1}]}

- name: all targets of one namespace disappear
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper",instance="a1",namespace="one"}', values: 1x2 stale}
  - {series: 'up{job="zookeeper",instance="a1",namespace="two"}', values: 1x130}
  promql_expr_test:
  - {expr: *firing, eval_time: 3m, exp_samples: []}
  - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="ZooKeeperTargetsMissing"}', value: 1}]}
  - {expr: *firing, eval_time: 2h, exp_samples: [{labels: '{alertname="ZooKeeperTargetsMissing"}', value: 1}]}

- name: a replaced pod is not a missing ensemble
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper",instance="a1"}', values: 1x2 stale}
  - {series: 'up{job="zookeeper",instance="a2"}', values: _x4 1x20}
  promql_expr_test:
  - {expr: *firing, eval_time: 15m, exp_samples: []}

- name: a healthy namespace does not hide an outage in another
  interval: 1m
  input_series:
  - {series: 'has_quorum{job="zookeeper",instance="a1",namespace="one"}', values: 0x20}
  - {series: 'has_quorum{job="zookeeper",instance="a1",namespace="two"}', values: 1x20}
  promql_expr_test:
  - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="ZooKeeperNoMajority"}', value: 1}]}

- name: one steady writer keeps a fast disk busy
  interval: 1m
  input_series:
  - {series: 'fsynctime_sum{job="zookeeper",instance="a1"}', values: 0+40320x20}
  - {series: 'fsynctime_count{job="zookeeper",instance="a1"}', values: 0+29760x20}
  promql_expr_test:
  - {expr: *firing, eval_time: 15m, exp_samples: []}

- name: an idle disk is not slow
  interval: 1m
  input_series:
  - {series: 'fsynctime_sum{job="zookeeper",instance="a1"}', values: 500x20}
  - {series: 'fsynctime_count{job="zookeeper",instance="a1"}', values: 1x20}
  promql_expr_test:
  - {expr: *firing, eval_time: 15m, exp_samples: []}

- name: a slow disk with few writes
  interval: 1m
  input_series:
  - {series: 'fsynctime_sum{job="zookeeper",instance="a1"}', values: 0+1200x20}
  - {series: 'fsynctime_count{job="zookeeper",instance="a1"}', values: 0+10x20}
  promql_expr_test:
  - {expr: *firing, eval_time: 3m, exp_samples: []}
  - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="ZooKeeperSlowDisk"}', value: 1}]}

- name: a split brain
  interval: 1m
  input_series:
  - {series: 'split_brain{job="zookeeper",instance="a1"}', values: 0x2 1x5 0x5}
  promql_expr_test:
  - {expr: *firing, eval_time: 2m, exp_samples: []}
  - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="ZooKeeperSplitBrain"}', value: 1}]}
  - {expr: *firing, eval_time: 10m, exp_samples: []}

- name: lost writes, until they are acknowledged
  interval: 1m
  input_series:
  - {series: 'lost_writes_unacknowledged{job="zookeeper",instance="a1"}', values: 0x2 1x90 0x5}
  - {series: 'lost_writes_unacknowledged{job="zookeeper",instance="a2"}', values: 0x2 1x90 0x5}
  promql_expr_test:
  - {expr: *firing, eval_time: 2m, exp_samples: []}
  - {expr: *firing, eval_time: 90m, exp_samples: [{labels: '{alertname="ZooKeeperWritesLost"}', value: 1}]}
  - {expr: *firing, eval_time: 96m, exp_samples: []}

- name: corrupt files, then a repair
  interval: 1m
  input_series:
  - {series: 'disk_damaged{job="zookeeper",instance="a1"}', values: 0x2 1x5 0x90}
  - {series: 'disk_last_repair_timestamp_seconds{job="zookeeper",instance="a1"}', values: 0x8 540x90}
  promql_expr_test:
  - {expr: *firing, eval_time: 4m, exp_samples: []}
  - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="ZooKeeperDiskDamaged"}', value: 1}]}
  - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="ZooKeeperDiskRepaired"}', value: 1}]}
  - {expr: *firing, eval_time: 80m, exp_samples: []}

- name: a certificate approaches its expiry and passes it
  interval: 1m
  input_series:
  - {series: 'certificate_expiry_seconds{job="zookeeper",instance="a1"}', values: 1800x60}
  promql_expr_test:
  - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="ZooKeeperCertificateExpires"}', value: 1}]}
  - {expr: *firing, eval_time: 40m, exp_samples: [{labels: '{alertname="ZooKeeperCertificateExpired"}', value: 1}]}

- name: a server has missed a push
  interval: 1m
  input_series:
  - {series: 'credentials_differ{job="zookeeper",instance="a1"}', values: 0x4 1x9 0x9}
  promql_expr_test:
  - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="ZooKeeperCredentialsDiffer"}', value: 1}]}
  - {expr: *firing, eval_time: 20m, exp_samples: []}

- name: backups fail
  interval: 1m
  input_series:
  - {series: 'troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup",instance="a1"}', values: 0+60x5 300x20}
  - {series: 'troupe_backup_interval_seconds{job="zookeeper-backup",instance="a1"}', values: 20x30}
  promql_expr_test:
  - {expr: *firing, eval_time: 8m, exp_samples: []}
  - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="ZooKeeperBackupStale"}', value: 1}]}

- name: a backup process reports a gap before its first scrape, and the alert ends after an hour
  interval: 1m
  input_series:
  - {series: 'troupe_backup_gaps_total{job="zookeeper-backup",instance="restarted"}', values: 0x5 _x70 1x80}
  - {series: 'troupe_backup_gaps_total{job="zookeeper-backup",instance="new"}', values: _x76 1x80}
  promql_expr_test:
  - {expr: *firing, eval_time: 80m, exp_samples: [{labels: '{alertname="ZooKeeperBackupGap"}', value: 2}]}
  - {expr: *firing, eval_time: 140m, exp_samples: []}

- name: one working backup process is enough
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper-backup",instance="a1"}', values: 0x30}
  - {series: 'up{job="zookeeper-backup",instance="a2"}', values: 1x30}
  - {series: 'troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup",instance="a1"}', values: 0x30}
  - {series: 'troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup",instance="a2"}', values: 0+60x30}
  - {series: 'troupe_backup_interval_seconds{job="zookeeper-backup",instance="a1"}', values: 20x30}
  promql_expr_test:
  - {expr: *firing, eval_time: 20m, exp_samples: []}

- name: one of several backup volumes is stale, or its process is down
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper-backup",instance="down"}', values: 1x2 0x30}
  - {series: 'up{job="zookeeper-backup",instance="current"}', values: 1x30}
  - {series: 'troupe_backup_to_bucket{job="zookeeper-backup",instance="down"}', values: 0x2 stale}
  - {series: 'troupe_backup_to_bucket{job="zookeeper-backup",instance="full"}', values: 0x30}
  - {series: 'troupe_backup_to_bucket{job="zookeeper-backup",instance="bucket"}', values: 1x30}
  - {series: 'troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup",instance="full"}', values: 0+60x5 300x25}
  - {series: 'troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup",instance="bucket"}', values: 0x30}
  - {series: 'troupe_backup_last_success_timestamp_seconds{job="zookeeper-backup",instance="current"}', values: 0+60x30}
  - {series: 'troupe_backup_interval_seconds{job="zookeeper-backup",instance="full"}', values: 20x30}
  - {series: 'troupe_backup_interval_seconds{job="zookeeper-backup",instance="bucket"}', values: 20x30}
  - {series: 'troupe_backup_interval_seconds{job="zookeeper-backup",instance="current"}', values: 20x30}
  promql_expr_test:
  - {expr: *firing, eval_time: 6m, exp_samples: []}
  - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="ZooKeeperBackupVolumeStale"}', value: 2}]}

- name: the backup process is down, or its target disappears
  interval: 1m
  input_series:
  - {series: 'up{job="zookeeper-backup",instance="a1",namespace="one"}', values: 1x2 0x20}
  - {series: 'up{job="zookeeper-backup",instance="a1",namespace="two"}', values: 1x2 stale}
  promql_expr_test:
  - {expr: *firing, eval_time: 5m, exp_samples: []}
  - {expr: *firing, eval_time: 10m, exp_samples: [{labels: '{alertname="ZooKeeperBackupDown"}', value: 2}]}

- name: everything else that can be wrong
  interval: 1m
  input_series:
  - {series: 'has_quorum{job="zookeeper",instance="a1"}', values: 1x100}
  - {series: 'has_quorum{job="zookeeper",instance="a2"}', values: 0x100}
  - {series: 'quorum_size{job="zookeeper",instance="a1"}', values: 4x100}
  - {series: 'synced_followers{job="zookeeper",instance="a1"}', values: 2x100}
  - {series: 'learner_behind_ms{job="zookeeper",instance="a1",server="4"}', values: 0+60000x100}
  - {series: 'election_time_count{job="zookeeper",instance="a1"}', values: 0+1x100}
  - {series: 'updatelatency_sum{job="zookeeper",instance="a1"}', values: 0+30000x100}
  - {series: 'updatelatency_count{job="zookeeper",instance="a1"}', values: 0+100x100}
  - {series: 'outstanding_requests{job="zookeeper",instance="a1"}', values: 900x100}
  - {series: 'memory_needed_percent{job="zookeeper",instance="a1"}', values: 85x100}
  - {series: 'znodes_near_maxbuffer{job="zookeeper",instance="a1"}', values: 2x100}
  - {series: 'sequence_counters_near_limit{job="zookeeper",instance="a1"}', values: 2x100}
  - {series: 'open_file_descriptor_count{job="zookeeper",instance="a1"}', values: 1000x100}
  - {series: 'max_file_descriptor_count{job="zookeeper",instance="a1"}', values: 1024x100}
  - {series: 'config_reload_ok{job="zookeeper",instance="a1"}', values: 0x100}
  - {series: 'digest_mismatches_count{job="zookeeper",instance="a1"}', values: 0+1x100}
  - {series: 'troupe_backup_gaps_total{job="zookeeper-backup",instance="a1"}', values: 0x60 1x40}
  promql_expr_test:
  - {expr: *firing, eval_time: 90m, exp_samples: [{labels: '{alertname="ZooKeeperServerCutOff"}', value: 1}, {labels: '{alertname="ZooKeeperVoterMissing"}', value: 1}, {labels: '{alertname="ZooKeeperEvenNumberOfVoters"}', value: 1}, {labels: '{alertname="ZooKeeperServerBehind"}', value: 1}, {labels: '{alertname="ZooKeeperLeaderChanges"}', value: 1}, {labels: '{alertname="ZooKeeperSlowWrites"}', value: 1}, {labels: '{alertname="ZooKeeperRequestsWait"}', value: 1}, {labels: '{alertname="ZooKeeperMemoryFillsUp"}', value: 1}, {labels: '{alertname="ZooKeeperZnodeNearMaxBuffer"}', value: 1}, {labels: '{alertname="ZooKeeperSequenceCounterNearLimit"}', value: 1}, {labels: '{alertname="ZooKeeperFilesRunOut"}', value: 1}, {labels: '{alertname="ZooKeeperReloadFailed"}', value: 1}, {labels: '{alertname="ZooKeeperTreesDiffer"}', value: 1}, {labels: '{alertname="ZooKeeperBackupGap"}', value: 1}]}
