# Copy this file for a game day of your own. Only `title` and `steps` are needed.
title: A region is cut off from all others, and connected again

# Clients write in these regions, below these paths. $primary is the region that leads, $leader its
# leading node, $region and $other are other regions, and $edge is an edge. Real names work as well.
# With groups, $zone is a zone of $group, $home is the region that leads it, and $away is another.
writers: [$region, $other]
paths: [/, "/regions/{region}", /shared] # {region}: that of the writer

# Longest pause of writes in strict, regional and eventual zones. A lost write is never a goal.
goals: { regional: 15s, eventual: 15s }

# Ends the game day early, with all its faults.
abort: { after: 10m, errors: 10000 } # or `pause: 2m`, without any write to a path

# More load, as of `meridian bench run`:
# load: { rate: 500, mix: "read=80,write=20" }

# Allows a platform that is not local, whose faults are commands (`run`):
# guard: { regions: [eu-west] }

# A step does one thing:
#   kill, restart: a region or a node       partition: { region, from, oneWay }
#   heal: a region, or all                  delay: { region, to, by: 200ms }
#   wait: 10s                               until: led (a leader answers) or whole (nothing is wrong)
#   run: a command, with $region and so on  succeeds: a command that is repeated until it succeeds
#   person: what people do or look at; at a terminal, Enter goes on
# `within: 5m` gives it more than two minutes.
steps:
  - partition: { region: $region }
  - person: Clients in $region write its own data. Strict writes fail there, and go on elsewhere.
  - wait: 20s
  - heal: $region
  - until: whole

# Done in any case, before all faults are ended:
end: []
