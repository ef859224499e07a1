import type { Plant } from "../plant.ts";

const found = { scenario: "copies", seedsMax: 20 };

/** Bugs in the copy of another cluster. */
export const copyPlants: readonly Plant[] = [
  {
    name: "torn-copy",
    what: "each part of a copy is shown as soon as it arrives",
    file: "packages/tree/src/remote/copy-part.ts",
    find: "(step.last ? shares : torn).flatMap(",
    replace: "shares.flatMap(",
    ...found,
  },
  {
    name: "torn-copy-read",
    what: "reads are answered while a large copy is applied part by part",
    file: "packages/serving/src/reads/reads.ts",
    find: "const stale = torn ?? refuseStale(",
    replace: "const stale = refuseStale(",
    ...found,
  },
  {
    name: "torn-copy-streamed",
    what: "edges and change streams get the parts of a large copy",
    file: "packages/serving/src/changes/stream-opening.ts",
    find: "  if (ownOnly || takesInventory) return [];",
    replace: "  return [];",
    ...found,
  },
  {
    name: "copy-not-in-snapshot",
    what: "a member's snapshot lacks the differences that a copy holds back",
    file: "packages/tree/src/snapshot/snapshot.ts",
    find: "  yield* parts.copies;",
    replace: '  yield* parts.copies.filter(({ kind }) => kind === "copy");',
    ...found,
  },
  {
    name: "copy-starts-over",
    what: "a copy begins again whenever its stream is lost",
    file: "packages/serving/src/changes/outgoing-copies.ts",
    find: "    if (!isThere || ",
    replace: "    if (isThere || !isThere || ",
    ...found,
  },
  {
    name: "copy-outruns-history",
    what: "the changes after a copy are gone by the time that it ends",
    file: "packages/serving/src/changes/outgoing-copies.ts",
    find: "    this.#member.tree.extendHistory(true);\n",
    replace: "",
    ...found,
  },
];
