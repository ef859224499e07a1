import type { Plant } from "../plant.ts";

/** Bugs in groups, and in the copies that come and go with their zones. */
export const groupPlants: readonly Plant[] = [
  {
    name: "new-mirror-takes-no-copy",
    what: "a cluster that begins to store a zone goes on from its old cursor",
    file: "packages/tree/src/ranges/acquire.ts",
    find: "const wasStored = stores(held, prefix);",
    replace: "const wasStored = stores(holding, prefix);",
    scenario: "groups",
    seedsMax: 20,
  },
  {
    name: "stream-keeps-its-selection",
    what: "a cluster does not ask for the zones that a new table has it store",
    file: "packages/replica/src/mirrors/puller.ts",
    find: "this.#follower.reopen();",
    replace: "return;",
    scenario: "groups",
    seedsMax: 20,
  },
  {
    name: "released-copy-stays",
    what: "a cluster keeps the nodes of a zone that it has ceased to store",
    file: "packages/tree/src/groups/holding-switch.ts",
    find: "before.has(root) || !fixed.has(root)",
    replace: "!fixed.has(root)",
    scenario: "groups",
    seedsMax: 20,
  },
  {
    name: "witness-logs-a-misdirected-write",
    what: "a group logs a restricted write that belongs to another group",
    file: "packages/tree/src/zones/withheld-writes.ts",
    find: "ownership.residency === undefined || ownership.cluster === cluster",
    replace: 'ownership.residency === undefined || ownership.zone.consistency === "strict"',
    scenario: "residency",
    seedsMax: 10,
  },
];
