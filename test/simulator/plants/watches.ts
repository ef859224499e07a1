import type { Plant } from "../plant.ts";

const registry = "packages/serving/src/watches/watch-registry.ts";
const resume = "packages/serving/src/watches/watch-resume.ts";
const events = "packages/serving/src/watches/watch-events.ts";

/** Bugs that violate watch guarantees: one or more properties of the watch model. */
export const watchPlants: readonly Plant[] = [
  {
    name: "watch-bookmark-early",
    what: "a resuming watch hears how far its node is before it hears what it missed",
    file: resume,
    find: "    if (this.#reached !== undefined) {",
    replace: `    watch.sink.deliver(watch, progressOf(tree, own)(watch));
    if (this.#reached !== undefined) {`,
    scenario: "core",
    seedsMax: 40,
  },
  {
    name: "watch-repeats-on-resume",
    what: "a resuming watch gets its last transaction again",
    file: resume,
    find: "    const seen = new Map(from.map((position) => [position.cluster, position]));",
    replace: `    from = from.map((one) => ({ ...one, index: Math.max(0, one.index - 1) }));
    const seen = new Map(from.map((position) => [position.cluster, position]));`,
    scenario: "core",
    seedsMax: 40,
  },
  {
    name: "watch-repeats-what-was-seen",
    what: "a member that is behind tells a watcher what it has seen elsewhere",
    file: registry,
    find: "const isShared = watch.seen === undefined && !skips;",
    replace: "const isShared = !skips;",
    scenario: "core",
    seedsMax: 200,
  },
  {
    name: "watch-prefix-without-slash",
    what: "a watch takes a name that begins like its path for a child",
    file: events,
    find: "change.path.startsWith(`${watch.path}/`)",
    replace: "change.path.startsWith(watch.path)",
    scenario: "core",
    seedsMax: 40,
  },
  {
    name: "watch-splits-transactions",
    what: "changes of one transaction are told one by one, each with the position of the whole",
    file: registry,
    find: "        watch.sink.deliver(watch, report);\n      }\n    }",
    replace: `        for (const place of places) {
          const part = newsOf(watch, transaction, tree, skips, [place]);
          if (part !== undefined) watch.sink.deliver(watch, part);
        }
      }
    }`,
    scenario: "core",
    seedsMax: 40,
  },
  {
    name: "watch-position-ahead",
    what: "the position that comes with events is that of what follows",
    file: events,
    find: "  if (position.cluster === tree.cluster) return [position];",
    replace: `  if (position.cluster === tree.cluster) {
    return [{ ...position, index: position.index + 1 }];
  }`,
    scenario: "core",
    seedsMax: 40,
  },
  {
    name: "watch-backwards",
    what: "changes of one transaction are told in the wrong order",
    file: events,
    find: "  for (const place of places ?? transaction.changes.keys()) {",
    replace: "  for (const place of [...(places ?? transaction.changes.keys())].toReversed()) {",
    scenario: "core",
    seedsMax: 40,
  },
  {
    name: "compaction-in-silence",
    what: "who resumes from a position that is no longer kept is not told so",
    file: "packages/tree/src/history/history.ts",
    find: '      if (!isKept || this.#interrupted.has(cluster)) return "compacted";',
    replace: '      if (this.#interrupted.has(cluster)) return "compacted";',
    scenario: "core",
    seedsMax: 200,
  },
  {
    name: "archived-page-of-another",
    what: "a page of the history that is read back from the disk is the one before",
    file: "packages/tree/src/history/archived-pages.ts",
    find: "const page = this.#archive.read(of.number);",
    replace: "const page = this.#archive.read(Math.max(this.#archive.first, of.number - 1));",
    scenario: "core",
    seedsMax: 200,
  },
  {
    name: "archived-pages-passed-over",
    what: "who resumes from what is on the disk goes on from what is in memory",
    file: "packages/tree/src/history/kept-transactions.ts",
    find: `    const place = Math.max(from, this.first);
    const entries`,
    replace: `    const place = Math.max(from, this.#first);
    const entries`,
    scenario: "core",
    seedsMax: 200,
  },
];
