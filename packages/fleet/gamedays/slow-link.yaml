title: The way between a region and the one that leads becomes slow
goals: { strict: 15s, regional: 15s, eventual: 15s }
steps:
  - delay: { region: $region, to: $primary, by: 300ms }
  - wait: 20s
  - heal: $region
  - until: whole
