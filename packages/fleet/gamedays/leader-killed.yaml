title: The leader of the global tier is killed, or that of the only region
goals: { strict: 30s, regional: 30s }
steps:
  - kill: $leader
  - until: led
  - wait: 3s
  - restart: $leader
  - until: whole
