# Alerts that take days, evaluated once an hour.
rule_files: [../chart/monitoring/alerts.yml]
evaluation_interval: 1h
tests:
- name: an upgrade stays unfinalized, while others are still rolling
  interval: 1h
  input_series:
  - {series: 'cluster_version_max{job="zookeeper",instance="a1",namespace="one"}', values: 7x180}
  - {series: 'evaluation_version{job="zookeeper",instance="a1",namespace="one"}', values: 6x180}
  - {series: 'cluster_version_max{job="zookeeper",instance="a1",namespace="two"}', values: 7x180}
  - {series: 'cluster_version_max{job="zookeeper",instance="a2",namespace="two"}', values: 6x180}
  - {series: 'evaluation_version{job="zookeeper",instance="a1",namespace="two"}', values: 6x180}
  - {series: 'cluster_version_max{job="zookeeper",instance="a1",namespace="canary"}', values: 7x180}
  - {series: 'evaluation_version{job="zookeeper",instance="a1",namespace="canary"}', values: 6x180}
  - {series: 'evaluation_version{job="zookeeper",instance="a2",namespace="canary"}', values: 6x180}
  promql_expr_test:
  - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 6d, exp_samples: []}
  - {expr: *firing, eval_time: 169h, exp_samples: [{labels: '{alertname="ZooKeeperUpgradeNotFinalized"}', value: 1}]}
