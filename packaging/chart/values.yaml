# The cluster id, which the brokers need too. `kraftd random-uuid` prints one.
clusterId: ""
# The number of controllers. Change it with `helm upgrade`, which also changes the voters.
replicas: 3
# The node id of the first controller. The range must not overlap the brokers' ids, and cannot change.
firstNodeId: 0
# Whether the controllers may create a quorum if all of their volumes are empty. By default they may
# from `helm install` until the first `helm upgrade`. With tools that only render the chart, set it
# to false once the quorum runs.
newCluster: null
# The Kafka release whose features a new cluster gets, such as "4.0". It must not be newer than the
# brokers. If empty, the latest release is used.
releaseVersion: ""

image:
  # Built from packaging/Dockerfile.
  repository: quorate/kraftd
  tag: latest
  pullPolicy: IfNotPresent
imagePullSecrets: []

# More settings, by Kafka's keys. For example, super.users: "User:controller;User:broker"
config: {}
# More environment variables, as in a container's spec. Use them for settings that come from secrets.
env: []

# Allows a listener that serves clients without a certificate or a login. Any pod that reaches it can then read and
# change the metadata, so restrict it with a network policy.
open: false

tls:
  # A secret with a certificate for *.NAME.NAMESPACE.svc.CLUSTER_DOMAIN. If empty, TLS is off.
  secretName: ""
  # The secret's keys that hold the stores, as PEM, PKCS12 or JKS. Renewed files are used without a restart.
  keystore: tls-combined.pem
  truststore: ca.crt
  # The secret's key that holds the stores' password, if they have one.
  passwordKey: ""
  clientAuth: required

sasl:
  # A secret with a JAAS file, whose section KafkaServer has a PlainLoginModule. If empty, SASL is off.
  secretName: ""
  key: jaas.conf
  # Controllers use PLAIN with each other. Brokers and tools may also use SCRAM, which needs super.users in config.
  mechanisms: [PLAIN]

trace:
  # A secret with the key of the recordings' digests, as from `openssl rand -hex 32`. If empty, the chart creates one when the
  # controllers record. Set it with tools that only render, since each rendering would have another key.
  secretName: ""
  key: trace.key

# The listeners, each with a name, a port and optionally a protocol. The controllers use the first with each
# other. The default protocol follows from the secrets above, and the default list is
# [{name: CONTROLLER, port: <ports.controller>}]. A second listener lets a running quorum switch to TLS or SASL.
listeners: []

# With RollingUpdate, an upgrade restarts the pods, and is refused if that would leave no majority. With OnDelete,
# you delete each pod yourself.
updateStrategy: RollingUpdate

ports:
  controller: 9093
  metrics: 9404
clusterDomain: cluster.local
# How long cluster DNS may return the old address of a pod. A new pod is not Ready before that, plus 5 seconds.
dnsCacheSeconds: 30

storage:
  size: 8Gi
  # If empty, the default storage class is used.
  className: ""

resources:
  requests: {cpu: 100m, memory: 256Mi}
# "required" keeps controllers on different machines. "preferred" allows a cluster with fewer machines.
antiAffinity: required
nodeSelector: {}
tolerations: []
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
