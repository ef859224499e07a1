/** What the scheduler must know of a few files before it has ever seen them run. */

/**
 * Files that need the machine to themselves, however few processes they start. That holds for
 * their further rows in the release tier too.
 */
export const alone = [
  // They build and pack the programs again that other files run.
  "test/system/packed-client.test.ts",
  "test/system/installed.test.ts",
  // They saturate all cores, and expect no timeout.
  "test/system/cluster/saturation.test.ts",
  "test/system/cluster/scale.test.ts",
  "test/system/large-answers.test.ts",
  "test/system/stores/flood.test.ts",
  "test/system/neighbours/costly-writes.test.ts",
  "test/system/neighbours/neighbours.test.ts",
  "test/system/regions/shared.test.ts",
  // It bounds the memory at rest. Starved nodes retry and elect, and keep that garbage.
  "test/system/regions/lifecycle.test.ts",
  // Tests of etcd's suite have deadlines of a second or less, which ignore the load.
  "test/programs/etcd/own-tests.test.ts",
  // On a starved machine, an election is not needless, and a failover outlasts a door's patience.
  "test/programs/region-loss/failover.test.ts",
  "test/system/deployment/build-way.test.ts",
  "test/system/failover/losses.test.ts",
  "test/system/failover/sick-site.test.ts",
  "test/system/failover/strains.test.ts",
  // It would count a wait for the processor as a link.
  "test/system/surroundings/link-crossings.test.ts",
];

/**
 * Files that start more than a dozen processes at once, and about how many. That holds for their
 * further rows in the release tier too.
 */
export const crowded = new Map([
  ["packages/dashboard/test/browser.slow.test.ts", 13],
  ["packages/doors/test/patroni.slow.test.ts", 17],
  ["test/programs/region-loss/region-loss.test.ts", 25],
  ["test/programs/robustness/plants.test.ts", 21],
  ["test/system/backends/contention.test.ts", 18],
  ["test/system/backends/patroni.release.test.ts", 30],
  ["test/system/cluster/faults.test.ts", 14],
  ["test/system/deployment/pods.release.test.ts", 22],
  ["test/system/doors/local-robustness.release.test.ts", 19],
  ["test/system/doors/robustness.test.ts", 18],
  ["test/system/reference.test.ts", 25],
  ["test/system/regions/force-promote.test.ts", 17],
  ["test/system/regions/other-languages.test.ts", 13],
  ["test/system/regions/process-loss.release.test.ts", 39],
  ["test/system/stores/patroni.release.test.ts", 22],
  ["test/system/tour.ci.test.ts", 40],
  ["test/system/visitors/dashboard-stores.release.test.ts", 16],
]);
