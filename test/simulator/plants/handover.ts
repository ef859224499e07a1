import type { Plant } from "../plant.ts";

const hunt = { scenario: "zones", seedsMax: 100 };

/** Bugs in the steps of a zone's handover. */
export const handoverPlants: readonly Plant[] = [
  {
    name: "intent-passes-over-data",
    what: "a range is to change hands without a move, although it has data",
    file: "packages/zones/src/planner.ts",
    find: 'if (before.cluster !== after.cluster) return "unmoved";',
    replace: "if (before.cluster !== after.cluster) return undefined;",
    ...hunt,
  },
  {
    name: "closed-range-takes-writes",
    what: "the old owner goes on with writes of a range that it has released",
    file: "packages/zones/src/zone-table.ts",
    find: "    if (!this.isMoving) return false;",
    replace: "    if (path !== zonesPath) return false;",
    ...hunt,
  },
  {
    name: "range-copy-omits-nodes",
    what: "a new holder's copy of a range lacks its last node",
    file: "packages/serving/src/changes/range-sender.ts",
    find: "nodes: part.nodes.map(encodeChange)",
    replace: "nodes: part.nodes.slice(0, -1).map(encodeChange)",
    ...hunt,
  },
  {
    name: "decision-forgets-tokens",
    what: "the table that hands an empty range over has no offset for its fencing tokens",
    file: "packages/zones/src/placement/next-placements.ts",
    find: "Math.max(0, lastToken(old, range, release) - first)",
    replace: "Math.max(0, -lastToken(old, range, release) - first)",
    ...hunt,
  },
  {
    name: "acquire-without-evidence",
    what: "a cluster goes on with a range that it does not have as it was released",
    file: "packages/tree/src/ranges/acquire.ts",
    find: "isReleased && isFollowed && !skipped.has(prefix);",
    replace: "!skipped.has(prefix);",
    ...hunt,
  },
  {
    name: "former-holder-keeps-range",
    what: "a region that may no longer hold a range does not drop its nodes",
    file: "packages/tree/src/zones/eviction.ts",
    find: "isFound = removeBelow(state, root, isAway) || isFound;",
    replace: "isFound ||= isInHistory(state, root);",
    ...hunt,
  },
];
