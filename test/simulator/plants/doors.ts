import type { Plant } from "../plant.ts";

/** Bugs in how a write outlives its leader. */
export const doorPlants: readonly Plant[] = [
  {
    name: "committed-write-resent",
    what: "a member reports an applied write as lost, so a door or router sends it again",
    file: "packages/replica/src/forwarding/ticket-book.ts",
    find: 'return result.applied ? "applied" : "unknown";',
    replace: 'return "lost";',
    scenario: "doors",
    seedsMax: 20,
  },
];
