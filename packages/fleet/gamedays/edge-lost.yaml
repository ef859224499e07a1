title: An edge is lost, and its clients go elsewhere
goals: { strict: 15s, regional: 15s, eventual: 15s }
steps:
  - kill: $edge
  - wait: 10s
  - restart: $edge
  - until: whole
