import type { Plant } from "../plant.ts";

/** Bugs that let data reach, or remain in, regions that must not hold it. */
export const residencyPlants: readonly Plant[] = [
  {
    name: "restricted-change-sent",
    what: "a change of a restricted zone is sent to every region",
    file: "packages/serving/src/changes/stream-access.ts",
    find: "(this.seesAll(tree) && !tree.isRestricted)",
    replace: "this.isExempt",
    scenario: "residency",
    seedsMax: 20,
  },
  {
    name: "restricted-write-logged",
    what: "the global tier logs the write of a client that does not know a restricted zone",
    file: "packages/tree/src/zones/withheld-writes.ts",
    find: "  if (!zones.isRestricted) return undefined;",
    replace: '  if (!zones.isRestricted || cluster === "global") return undefined;',
    scenario: "residency",
    seedsMax: 5,
  },
  {
    name: "restricted-snapshot-sent",
    what: "a snapshot for another region has the restricted zones in it",
    file: "packages/tree/src/remote/seed.ts",
    find: " || !mayLeave(path)",
    replace: "",
    scenario: "residency",
    seedsMax: 20,
  },
  {
    name: "restricted-data-stays-on-disk",
    what: "a region drops what it may no longer hold from memory only",
    file: "packages/replica/src/snapshots/snapshot-taker.ts",
    find: "    if (this.holdsResidue) return this.#purge(applied);\n",
    replace: "",
    scenario: "residency",
    seedsMax: 40,
  },
];
