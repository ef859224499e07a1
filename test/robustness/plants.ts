import type { SourceChange } from "../simulator/plant.ts";
import type { Check } from "./findings.ts";

/** A door bug that the suite must detect. */
export interface DoorPlant extends SourceChange {
  readonly name: string;
  /** The check that reports the bug. */
  readonly check: Check;
  /** Matches the finding that the check must report. */
  readonly sign: RegExp;
}

/** Like real door bugs, each of these shows only with particular data or timing. */
export const plants: readonly DoorPlant[] = [
  {
    // A watch on a node with no data, such as a lock node, returns OK but is never set.
    name: "lost-watch",
    file: "packages/doors/src/zookeeper/translation/read.ts",
    find: "answer?.error === undefined && !keep()",
    replace: "answer?.error === undefined && answer?.node?.data.byteLength !== 0 && !keep()",
    check: "lock",
    sign: /kazoo at the lock .* hangs/,
  },
  {
    // A long list of children is read in pages, each from a different point in time.
    name: "torn-list",
    file: "packages/serving/src/reads/read-children.ts",
    find: "partsOf(visibleNames(tree, reader, path, source), stat)",
    replace: `partsOf((function* () {
      for (let page = { names: [""], more: true }; page.more; yield* page.names) {
        page = tree.children(path, { after: page.names.at(-1), limit: 1000 });
      }
    })(), stat)`,
    check: "list",
    sign: /lists \/fixed\/wide/,
  },
  {
    // A range delete stops after 5,000 keys but reports success.
    name: "short-delete",
    file: "packages/tree/src/values/write.ts",
    find: "clearable(state, Infinity,",
    replace: "clearable(state, 5_000,",
    check: "range-delete",
    sign: /deletes \/fixed\/wide at \d+ and leaves/,
  },
  {
    // When an empty value is replaced, the event reports the new value as the previous one.
    name: "wrong-prev-kv",
    file: "packages/doors/src/etcd/watch/events.ts",
    find: "store.formerValue(key, replaced)",
    replace: "store.formerValue(key, replaced?.data.byteLength === 0 ? after : replaced)",
    check: "prev-kv",
    sign: /watch of .*, before \d+: got/,
  },
];
