# Partitioned by geography: each continent's users live in a group, which fails over by itself.
# In production, put each secondary near its primary: a write waits for the nearest other site.
platform: by-geography
address: "{node}.example.net:7400"
data: .meridian/by-geography/{node} # relative to this file
certificates: off
global:
  primary: { region: eu-west, voters: 1 }
  secondary: { region: us-east, voters: 1 }
  witnesses: [us-west]
groups:
  europe:
    primary: { region: eu-west, voters: 1 }
    secondary: { region: us-east, voters: 1 }
    witnesses: [us-west]
    failback: { dwellMs: 10000 }
  america:
    primary: { region: us-west, voters: 1 }
    secondary: { region: us-east, voters: 1 }
    witnesses: [eu-west]
    failback: { dwellMs: 10000 }
regions:
  eu-west: { voters: 1 }
  us-east: { voters: 1 }
  us-west: { voters: 1 }
zones:
  - { prefix: /, consistency: strict } # the platform's own tables
  - { prefix: /users/eu, consistency: strict, home: europe }
  - { prefix: /users/us, consistency: strict, home: america }
  # The alternative without further nodes: it waits for a manual takeover.
  - { prefix: "/devices/{region}", consistency: regional, home: "{region}", acks: 1 }
# These lines run all nodes on this machine. Remove them to use `address`.
nodes:
  eu-west-global-1: { address: "127.0.0.1:7410" }
  eu-west-1: { address: "127.0.0.1:7411" }
  eu-west-europe-1: { address: "127.0.0.1:7412" }
  eu-west-america-witness-1: { address: "127.0.0.1:7413" }
  us-east-global-1: { address: "127.0.0.1:7420" }
  us-east-1: { address: "127.0.0.1:7421" }
  us-east-europe-1: { address: "127.0.0.1:7422" }
  us-east-america-1: { address: "127.0.0.1:7423" }
  us-west-witness-1: { address: "127.0.0.1:7430" }
  us-west-1: { address: "127.0.0.1:7431" }
  us-west-europe-witness-1: { address: "127.0.0.1:7432" }
  us-west-america-1: { address: "127.0.0.1:7433" }
