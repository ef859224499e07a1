title: A region is cut off and connected again, three times
goals: { regional: 15s, eventual: 15s }
steps:
  - partition: { region: $region }
  - wait: 3s
  - heal: $region
  - wait: 3s
  - partition: { region: $region }
  - wait: 3s
  - heal: $region
  - wait: 3s
  - partition: { region: $region }
  - wait: 3s
  - heal: $region
  - until: whole
