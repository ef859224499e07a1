title: The region that leads a group is lost, and comes back
writers: [$away]
paths: [$zone, /]
goals: { strict: 30s }
steps:
  - kill: $home
  - until: led
  - person: Another region leads $group by itself, and $zone accepts writes.
  - wait: 10s
  - restart: $home
  - until: whole
