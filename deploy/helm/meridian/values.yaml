# `meridian fleet render --format helm` writes `image`, `sets` and `fleet`. Ports, paths and mounts
# are derived from the fleet file.
image: meridian:0.7.0
storage: 20Gi
# Name of the Secret that contains ca.pem, NODE.pem and NODE.key.
certificates: meridian-certificates
resources:
  requests:
    cpu: 500m
    memory: 512Mi
# Name of the nodes' ServiceAccount, such as one that has a role for S3 during a restore.
serviceAccount: ""
# Flags of `meridian server` for a restore, such as [--restore, "s3://BUCKET/{region}"].
restore: []
sets: []
fleet: ""
# The backup agent. If the fleet file has `backup`, rendering writes the first four values and the
# agent's pod. Without `to`, no agent runs.
backup:
  to: ""
  key: ""
  keep: ""
  reportEvery: ""
  # Name of the PersistentVolumeClaim for a `to` that is a directory.
  claim: meridian-backups
  # Name of the pod's ServiceAccount, such as one that has a role for S3.
  serviceAccount: ""
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
