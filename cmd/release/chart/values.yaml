# As a dependency, the chart also accepts 'enabled' for the parent's condition, and reads global.imageRegistry, global.imagePullSecrets,
# global.defaultStorageClass and global.compatibility.openshift.adaptSecurityContext.

# The number of servers. Change it here or with 'kubectl scale'; neither restarts a server.
# An upgrade keeps the live number unless this value has changed since the last upgrade.
replicas: 3

image:
  registry: "" # replaces a registry in the repository's name; global.imageRegistry takes precedence
  repository: troupe
  tag: "" # the chart's appVersion
  digest: "" # such as sha256:...; replaces the tag
  pullPolicy: IfNotPresent
  pullSecrets: []

# Additional zoo.cfg keys, such as {snapCount: 50000, "fairness.limit.10.9.0.0/16": 500}. A change causes a rolling restart.
config: {}

# The tree has to fit in memory: 1 GiB is enough for about three million small znodes.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

# For the pods of 'helm test' and of the upgrade and rollback hooks.
jobResources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {cpu: 500m, memory: 128Mi}

persistence:
  enabled: true # with false, each pod's data last only as long as the pod, which suits CI. Choose it at installation
  # 1 GB plus four times the data, and more above 5 MB/s of writes: see 'troupe help checklist'.
  size: 8Gi # 'helm upgrade' expands the volumes if their storage class allows it
  storageClass: "" # the cluster's default
  # A separate volume for the transaction log speeds up writes if the data volume is slow or shared. Choose it at installation.
  log: {size: "", storageClass: ""}

# Servers authenticate each other with a shared secret, and encrypt their traffic. By default the secret is generated once and kept,
# also under 'helm template' and Argo CD. To provide it, name a Secret whose key 'quorum' has 16 characters or more.
quorumSecret: ""
quorumSecretAccept: "" # during a rotation, a second Secret whose key 'quorum' is accepted from other servers

tls:
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager creates it. Clients can then connect with TLS on port 2281.
  secret: ""
  clientAuth: none # whether clients need a certificate: none, want or need. With need, secret must be set
  plain: null # whether clients may connect without TLS, on port 2181; by default they may, unless clientAuth is need

admin:
  # With true, no ACL lets a user export, restore, trace or control through the admin server: only super users may, such as
  # the one in config.superUser. Commands in the pods and backups keep working. With false, the users in 'logins' may too.
  superUsersOnly: true

# With users, every client must authenticate as one of them. While some clients lack a password, set
# config.sessionRequireClientSASLAuth to false.
logins:
  # SASL users and their passwords, as in {alice: secret}. The users at installation get all permissions on the root znode.
  users: {}
  # Or a Secret of yours, with comma-separated names in the key 'users' and passwords in the key 'passwords'. The servers
  # follow its changes without a restart.
  secret: ""
  # The user as whom zkCli.sh in the pods and 'helm test' authenticate. By default config.superUser if grants are enabled,
  # and otherwise the first user at installation; under 'helm template', the first in alphabetical order.
  client: ""
  acceptSecret: "" # during a rotation, a second Secret like 'secret', whose passwords are accepted too

grants:
  # With true, a client that is no super user can touch only the subtrees that the rules grant it. Set config.superUser too.
  enabled: false
  # As in [{path: /app, access: rw, identity: "sasl:app"}]. Access is r or rw, and an identity is sasl:USER or x509:SUBJECT.
  # The servers follow changes without a restart.
  rules: []

backup:
  # The interval, such as 20s or 24h. Empty disables backups. 'helm upgrade' can enable them on a running release.
  every: ""
  keep: 30d # the retention for point-in-time restores
  # An S3 URL such as s3://bucket/prefix. If empty, each pod keeps a backup on a volume of its own.
  to: ""
  # A Secret whose keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL. While backups are
  # enabled, the server's container does not get them.
  secret: ""
  extraArgs: [] # for 'troupe backup', such as --s3-allow-http
  size: 8Gi # of each backup volume
  storageClass: ""
  # By default small requests, and the server's limits: validating a restore loads the tree in this container.
  resources: {}

metrics:
  # For the Prometheus operator: a PodMonitor, and a PrometheusRule with the alerts.
  podMonitor: false
  rules: false
  # For Grafana's sidecar: a ConfigMap with the dashboard.
  dashboard: false
  labels: {} # that your Prometheus or Grafana selects

service:
  type: ClusterIP # Curator clients outside the cluster need ensembleTracker(false), or they switch to the pods' names
  annotations: {}

serviceAccount:
  create: true
  name: ""
  annotations: {} # such as eks.amazonaws.com/role-arn, for backups to S3
  automountServiceAccountToken: true

rbac:
  # With false, the chart creates no Role. See "API access" in 'troupe help kubernetes' for what then needs a Role of yours.
  create: true

# Jobs that run during 'helm upgrade' and 'helm rollback'. They keep the replicas of 'kubectl scale', and change volumes.
hooks:
  enabled: true
  changeVolumes: true # with false, they may not delete pods, patch claims or recreate the StatefulSet
  serviceAccountName: "" # a service account of yours. With rbac.create=false, the hooks run only if this is set

networkPolicy:
  enabled: false
  # With false, only pods with the label NAME-client: "true", and those that the next two values select, reach the client ports.
  allowExternal: true
  ingressNSMatchLabels: {}
  ingressNSPodMatchLabels: {}
  # With false, servers reach only each other, DNS, and the ports 443 and 6443.
  allowExternalEgress: true
  extraIngress: []
  extraEgress: []

# For all pods and containers, including those of hooks and tests. They are merged into settings for the Pod Security Standard
# 'restricted', with user and group 1000. With enabled: false, the platform assigns the ids, as OpenShift does.
podSecurityContext:
  enabled: true
containerSecurityContext: {}

# Allows only evictions that keep the quorum. With fewer than three servers that is none, so the budget blocks a drain.
disruptionBudget: true

clusterDomain: cluster.local
# Objects are named after the release, and as a dependency RELEASE-CHART. Choose these two at installation.
nameOverride: "" # names them RELEASE-NAME
fullnameOverride: "" # replaces the whole name

# For all objects and pods, but not for volume claims.
commonLabels: {}
commonAnnotations: {}

# A terminating server waits up to half of this time until the quorum can spare it, and then hands its vote over.
terminationGracePeriodSeconds: 300

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: [] # by default over nodes and zones, where possible
priorityClassName: ""

# Merged into the pod and into the server's container. Variables, ports, volumes, mounts and containers are added to the chart's.
# The backup container gets the variables and mounts, too.
podSpec: {}
containerSpec: {}

# Additional objects, as YAML or as text with templates.
extraObjects: []
