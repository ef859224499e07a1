import type { Plant } from "../plant.ts";

const contender = "packages/client/src/recipes/locks/contender.ts";
const ownNode = "packages/client/src/recipes/locks/held-node.ts";

/** Bugs that other implementations of these recipes have had. */
export const recipePlants: readonly Plant[] = [
  {
    name: "turn-without-look",
    what: "who loses the one before it in the queue takes it for its turn",
    file: contender,
    find: "stop, blocker.stat);",
    replace: "stop, blocker.stat);\n        return;",
    scenario: "recipes",
    seedsMax: 40,
  },
  {
    name: "lock-of-a-lost-session",
    what: "a lock is given without a look at whether the session lives yet, also afterwards",
    file: ownNode,
    find: "return this.aliveForMs > 0;",
    replace: "return this.mayLive;",
    scenario: "recipes",
    seedsMax: 20,
  },
  {
    name: "place-of-who-gave-up",
    what: "who gives up while its create is under way leaves the node behind",
    file: contender,
    find: `        if (signal?.aborted === true) {
          void this.#sweep(mark);`,
    replace: "        if (signal?.aborted === true) {",
    scenario: "recipes",
    seedsMax: 100,
  },
  {
    name: "reader-past-writer",
    what: "a reader waits for a writer only when there are two before it",
    file: "packages/zones/src/lock-queue.ts",
    find: '"numbered", place).at(-1)',
    replace: '"numbered", place).at(isReader ? 1 : -1)',
    scenario: "recipes",
    seedsMax: 20,
  },
  {
    name: "slot-per-holder",
    what: "a semaphore takes the next number for a free slot",
    file: "packages/client/src/recipes/locks/slot-table.ts",
    find: "slot < this.#count; slot += 1)",
    replace: "slot < 9; slot += 1)",
    scenario: "recipes",
    seedsMax: 20,
  },
  {
    name: "barrier-stays-open",
    what: "what let one round into a double barrier lets the next one in as well",
    file: "packages/client/src/recipes/barriers/double-barrier.ts",
    find: "    while (upTo < number) {",
    replace: "    while (upTo < 0) {",
    scenario: "recipes",
    seedsMax: 40,
  },
];
