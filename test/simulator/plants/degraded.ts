import type { Plant } from "../plant.ts";

const recipes = "packages/client/src/recipes";

const bugs: readonly Omit<Plant, "scenario" | "seedsMax">[] = [
  {
    name: "copy-of-applied-write",
    what: "a home forgets a write that it has applied, so the provisional copy settles too",
    file: "packages/tree/src/provisional/identity-commands.ts",
    find: 'if (identities.has(region, id) || identities.has("", id))',
    replace: "if (false)",
  },
  {
    name: "recipes-write-provisionally",
    what: "a recipe reports a write as final that a cut-off region has only stored",
    file: `${recipes}/home-writes.ts`,
    find: "{ atHomeOnly: true, ...traits }",
    replace: "{ atHomeOnly: false, ...traits }",
  },
  {
    name: "alarm-after-close",
    what: "a closed client keeps the timer of a session's lease",
    file: "packages/client/src/connection/pipeline.ts",
    find: "this.#session?.close({ isLeft });",
    replace: "",
  },
  {
    name: "health-ttl-in-process",
    what: "only an instance's own process enforces its health TTL",
    file: `${recipes}/discovery/discovery.ts`,
    find: "expiringWithin(healthTtlMs ?? Infinity)",
    replace: "expiringWithin(Infinity)",
  },
  {
    name: "count-under-any-policy",
    what: "a cut-off region counts provisionally, although its zone does not merge counts",
    file: `${recipes}/counters/counter-writer.ts`,
    find: "mayBeProvisional(this.#renewing.context, this.#path, use)",
    replace: "this.#renewing.context.router.policyOf(this.#path).isProvisional",
  },
  {
    name: "set-in-one-value",
    what: "a set in a last-write-wins zone is one value, which a region overwrites",
    file: `${recipes}/shared-values/parts.ts`,
    find: '=== "spread";',
    replace: '=== "spread" && this.#format.kind === "map";',
  },
  {
    name: "map-in-one-value",
    what: "a map in a last-write-wins zone is one value, which a region overwrites",
    file: `${recipes}/shared-values/parts.ts`,
    find: '=== "spread";',
    replace: '=== "spread" && this.#format.kind === "set";',
  },
  {
    name: "resolve-unseen-sibling",
    what: "a resolution replaces a sibling that has arrived after the caller's read",
    file: `${recipes}/shared-values/siblings.ts`,
    find: "{ ...next(), version,",
    replace: "{ ...next(),",
  },
  {
    name: "conflict-of-two-ignored",
    what: "a resolver is called only for three or more values",
    file: `${recipes}/shared-values/conflict-watch.ts`,
    find: "values.length < 2",
    replace: "values.length < 3",
  },
  {
    name: "journal-by-path",
    what: "the journal lists one loss for each znode",
    file: `${recipes}/shared-values/journal.ts`,
    find: "[loss.id, loss]",
    replace: "[loss.path, loss]",
  },
  {
    name: "lock-without-waiting",
    what: "a client holds a lock as soon as it has joined the queue",
    file: `${recipes}/locks/lock.ts`,
    find: ".contend(options)",
    replace: '.enter("", AbortSignal.any([]))',
  },
  {
    name: "writer-queues-as-reader",
    what: "a writer shares a read-write lock with readers",
    file: `${recipes}/locks/read-write-lock.ts`,
    find: 'this.#contender("write").contend(options)',
    replace: 'this.#contender("read").contend(options)',
  },
  {
    name: "one-permit-too-many",
    what: "a semaphore has a slot more than it has permits",
    file: `${recipes}/locks/semaphore.ts`,
    find: "`${path}/slots`, permits)",
    replace: "`${path}/slots`, permits + 1)",
  },
  {
    name: "candidate-leads-at-once",
    what: "a candidate leads as soon as it has joined the election",
    file: `${recipes}/locks/election.ts`,
    find: "await contender.contend(options)",
    replace: 'await contender.enter("", AbortSignal.any([]))',
  },
  {
    name: "barrier-from-mirror",
    what: "a client passes a barrier that its region's mirror does not show yet",
    file: `${recipes}/barriers/barrier.ts`,
    find: '{ consistency: "strict", signal }',
    replace: '{ consistency: "regional", signal }',
  },
  {
    name: "double-barrier-for-one",
    what: "a double barrier opens for its first visitor",
    file: `${recipes}/barriers/double-barrier.ts`,
    find: "waiting[this.count - 1]",
    replace: "waiting[0]",
  },
  {
    name: "fence-admits-old-token",
    what: "a fenced znode takes a write with a lower token than it has seen",
    file: `${recipes}/fencing/fenced-node.ts`,
    find: "if (token < seen.token) throw",
    replace: "if (token < 0) throw",
  },
  {
    name: "offer-after-lost-answer",
    what: "a queue repeats an offer whose answer was lost, although its record shows it",
    file: `${recipes}/exactly-once/exactly-once-writer.ts`,
    find: 'if (fate === "done") return;',
    replace: "",
  },
  {
    name: "highest-priority-number-first",
    what: "a priority queue delivers in the opposite order",
    file: `${recipes}/queues/queue.ts`,
    find: "String(priority + priorityBias)",
    replace: "String(priorityBias - priority)",
  },
  {
    name: "delay-ignored",
    what: "a delay queue delivers an item before it is due",
    file: `${recipes}/queues/queue.ts`,
    find: "this.nowMs(signal))) + delayMs",
    replace: "this.nowMs(signal)))",
  },
  {
    name: "member-after-failed-join",
    what: "a join that has timed out goes on, and makes the client a member later",
    file: `${recipes}/membership/membership.ts`,
    find: "await firstCreation(node, limit);",
    replace: `await new Promise((resolve, reject) => {
      limit.signal.addEventListener("abort", () => reject(limit.signal.reason));
      node.ready.then(resolve, reject);
    });`,
  },
  {
    name: "metadata-not-stored",
    what: "an instance stores an update only if its health changes",
    file: `${recipes}/discovery/service-registration.ts`,
    find: " && update.metadata === undefined",
    replace: "",
  },
  {
    name: "znode-ends-with-session",
    what: "a persistent znode is not made again in the next session",
    file: `${recipes}/membership/persistent-node.ts`,
    find: "holder?.isUsable !== true) this.#lose();",
    replace: "holder?.isUsable !== true) void this.close();",
  },
  {
    name: "entity-open-while-it-moves",
    what: "an entity's old home takes writes after its data has been copied",
    file: `${recipes}/homes/home-registry.ts`,
    find: "await client.delete(old.open, options).catch(unlessMissing);",
    replace: "",
  },
  {
    name: "sealed-with-losing-key",
    what: "a client seals values with its own key, although another's key was stored first",
    file: `${recipes}/sealing/sealed-zone.ts`,
    find: '"NODE_EXISTS", "BAD_VERSION")) return false;',
    replace: '"NODE_EXISTS", "BAD_VERSION")) return true;',
  },
  {
    name: "subtree-skips-changes",
    what: "a cached subtree ignores changes of data",
    file: `${recipes}/subtree/cached-subtree.ts`,
    find: "this.#pending.push(value);",
    replace: 'if (value.kind !== "changed") this.#pending.push(value);',
  },
  {
    name: "near-cache-behind-own-write",
    what: "a near cache answers with less than its client has written",
    file: "packages/client/src/cache/near-cache.ts",
    find: "return this.#coversToken() ? undefined :",
    replace: "return true ? undefined :",
  },
];

/** A bug in each recipe, and in the rules that all of them share. */
export const degradedPlants: readonly Plant[] = bugs.map((bug) => {
  return { ...bug, scenario: "degraded", seedsMax: 400 };
});
