image:
  # A released chart names its image here. In the sources, this value is empty, and required.
  repository: ""
  # Empty for the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# 1, or 3 to 9. With 0, all pods stop, and the data stays. Change this value with Helm, and not with kubectl scale.
replicaCount: 3
# Lets a single pod found or recover a cluster. If other members still have their data, that makes a second cluster.
standalone: false

# A node plans with its limit on memory. Without a request for memory, Kubernetes reserves the limit.
resources:
  requests:
    cpu: 500m
  limits:
    memory: 2Gi

# Any setting of Keva, such as store.quotas: "cache/=1GiB". A change restarts the pods one by one.
settings: {}

# Each pod has one claim for its data, and one for its backups. Kubernetes does not let Helm change these values later.
persistence:
  size: 10Gi
  # Empty for the default class.
  storageClass: ""
backups:
  size: 40Gi
  storageClass: ""

# Runs keva backup follow. Choose storage that outlives the pods' volumes.
follower:
  enabled: false
  # Empty to create the claim RELEASE-copy, which stays after helm uninstall.
  existingClaim: ""
  size: 80Gi
  storageClass: ""
  accessMode: ReadWriteOnce
  # Further options of the command, such as ["--keep", "48"].
  extraArgs: []
  resources:
    requests:
      cpu: 50m
    limits:
      memory: 256Mi

# For a cluster, a space or a part that has lost the data of a majority. The pods' logs or keva cluster status name the id.
recovery:
  # The id of the lost cluster, or of the loss of a space or a part, in quotes.
  recover: ""
  # The id of a cluster to give up. If no other cluster runs or is recovered, the pods start without keys.
  abandon: ""
  # The pod to go on with, even if others may have a newer state. Empty to take the newest state among all pods.
  source: ""
  # A claim with a follower's copy. All pods mount it.
  copyClaim: ""

# By default, a Job makes an authority and a certificate, and a CronJob renews the certificate.
tls:
  # Your own Secret with tls.crt, tls.key and ca.crt.
  existingSecret: ""
  # Or an issuer of cert-manager, such as { kind: Issuer, name: keva }.
  issuerRef: {}
  # Further names under which clients reach the cluster.
  extraHosts: []

# A ServiceMonitor and Keva's alerts, for the Prometheus operator.
serviceMonitor:
  enabled: false
  labels: {}

# With false, pods may share a machine. The loss of that machine can then stop the cluster.
separateMachines: true
nodeSelector: {}
tolerations: []
priorityClassName: ""
# For all pods: the nodes, the follower and the Jobs.
podAnnotations: {}
podLabels: {}

# A pod waits this long for the moment at which the cluster can spare it. Then Kubernetes stops it anyway.
terminationGracePeriodSeconds: 3600

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

clusterDomain: cluster.local
fullnameOverride: ""
