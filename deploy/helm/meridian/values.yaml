# `meridian fleet render --format helm` writes `image`, `sets` and `fleet`. Ports, paths and mounts
# are derived from the fleet file.
image: meridian:0.6.0
storage: 20Gi
# Name of the Secret that contains ca.pem, NODE.pem and NODE.key.
certificates: meridian-certificates
resources:
  requests:
    cpu: 500m
    memory: 512Mi
sets: []
fleet: ""
