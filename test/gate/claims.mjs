/**
 * The system tests of the daily tier, by the README's claim that they guard. `.ci/run --full` runs
 * all others too.
 */
export const claims = {
  "the README's commands and program work": [
    "test/system/tour.test.ts",
    "test/system/installed.test.ts",
  ],
  "strict data survives a region, regional data a partition, and edges serve reads": [
    "test/system/regions/shared.test.ts",
    "test/system/regions/eventual-failover.test.ts",
  ],
  "an acknowledged write is on a quorum's disks": ["test/system/cluster/faults.test.ts"],
  "groups give strict data a home of its own": [
    "test/system/groups/home-loss.test.ts",
    "test/system/groups/moves.test.ts",
  ],
  "clients of ZooKeeper and etcd connect unchanged": ["test/system/doors/robustness.test.ts"],
  "Kubernetes and Patroni run on it": [
    "test/system/groups/kubernetes.test.ts",
    "packages/doors/test/patroni.slow.test.ts",
  ],
  "one command gives a team a store": ["test/system/stores/moves.test.ts"],
  "the limits on sizes hold": ["test/system/large-requests.test.ts"],
  "certificates keep strangers out": ["test/system/certificates/other-authority.test.ts"],
  "a release upgrades without a stop": ["test/system/stores/last-release-upgrade.test.ts"],
};
