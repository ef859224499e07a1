title: The region that leads the global tier is lost, and comes back
goals: { strict: 30s }
steps:
  - kill: $primary
  - until: led
  - person: Another region leads by itself. Look at `meridian status`. Nothing has to be done.
  - wait: 10s
  - restart: $primary
  - until: whole
  - person: To give the lead back, run `meridian global transfer --region $primary`.
