import type { Plant } from "../plant.ts";

const [serving, tree] = ["packages/control/src/stores", "packages/tree/src/stores"];

/** Bugs in each step of a store's life. */
export const storePlants: readonly Plant[] = [
  {
    name: "store-port-reused",
    what: "a new store gets the port of a deleted one, and so its programs",
    file: `${serving}/store-creation.ts`,
    find: "ownPort, portHolders(tree), nodes)",
    replace: "ownPort, records, nodes)",
  },
  {
    name: "store-created-without-doors",
    what: "a creation goes on although no door has opened",
    file: `${serving}/store-reconciler.ts`,
    find: "if (refusals.length > 0) return await undo(",
    replace: "if (false) return await undo(",
  },
  {
    name: "store-set-in-part",
    what: "a change of several settings drops the quota",
    file: `${serving}/store-settings.ts`,
    find: 'fields.includes("quotaBytes") &&',
    replace: 'fields.join() === "quotaBytes" &&',
  },
  {
    name: "store-moved-without-leap",
    what: "a store's new home goes on with its own, lower revisions",
    file: `${tree}/store-move.ts`,
    find: "if (home !== cluster) continue;",
    replace: "continue;",
  },
  {
    name: "store-restore-keeps-later-keys",
    what: "a restore leaves the keys that its source lacks",
    file: `${tree}/content-placement.ts`,
    find: "if (present && (wanted",
    replace: 'if (record.state === "deleting" && present && (wanted',
  },
  {
    name: "store-read-half-restored",
    what: "an etcd door serves reads between two steps of a restore",
    file: "packages/doors/src/etcd/store/present-keys.ts",
    find: "place.tree.stores.switchingAt(place.root) !== undefined",
    replace: "false",
  },
  {
    name: "store-record-dropped-first",
    what: "a deletion drops the record while the data is still there",
    file: `${serving}/desired-states.ts`,
    find: 'deleteData ? "deleting" : "removed"',
    replace: 'deleteData ? "deleted" : "removed"',
  },
  {
    name: "store-deletion-keeps-sessions",
    what: "the leases and sessions of a deleted store stay open",
    file: `${tree}/store-commands.ts`,
    find: "=> !incoming.leases.has(id));",
    replace: '=> record.state !== "deleting" && !incoming.leases.has(id));',
  },
  {
    name: "store-removed-keeps-doors",
    what: "a removed store goes on serving",
    file: `${tree}/store-record.ts`,
    find: 'return state === "serving" || state === "restoring";',
    replace: 'return state === "serving" || state === "restoring" || state === "removed";',
  },
].map((plant) => ({ ...plant, scenario: "stores", seedsMax: 150 }));
