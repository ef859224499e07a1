import type { Plant } from "../plant.ts";

const queue = "packages/replica/src/forwarding/write-queue.ts";
const turns = "packages/doors/src/etcd/recipes/turns.ts";
const lease = "packages/doors/src/etcd/lease/lease.ts";

const bugs: readonly Omit<Plant, "scenario">[] = [
  {
    name: "resend-after-caller-left",
    what: "a member sends a write to the next leader, although its caller has left",
    file: queue,
    find: "this.isDropped = write.isDropped;",
    replace: "",
    seedsMax: 100,
  },
  {
    name: "attempt-not-proved-dead",
    what: "a door repeats a write whose fate a member has yet to learn from the log",
    file: "packages/replica/src/forwarding/ticket-book.ts",
    find: 'this.#appliedIndex >= lastIndex ? "lost" : undefined',
    replace: 'true ? "lost" : undefined',
    seedsMax: 200,
  },
  {
    name: "renewal-without-leader",
    what: "a member confirms a renewal before the leader has counted it",
    file: lease,
    find: "store.node.touch(session.id);",
    replace: "store.node.touch(session.id); if (!isLong) return;",
    seedsMax: 100,
  },
  {
    name: "renewal-without-read-index",
    what: "a member confirms the renewal of a lease whose revocation it has yet to apply",
    file: lease,
    find: "Promise.all([word, store.catchUp(proofMs)])",
    replace: "Promise.all([word])",
    seedsMax: 100,
  },
  {
    name: "wait-runs-out",
    what: "a member or a mirror waits in vain for a client's revision, and answers all the same",
    file: "packages/doors/src/etcd/service.ts",
    find: "if (this.revision >= revision) return true;",
    replace: "return true;",
    seedsMax: 200,
  },
  {
    name: "watch-at-overtaken-leader",
    what: "a leader starts a watch before it has applied what a follower has acknowledged",
    file: "packages/doors/src/etcd/calls/caught-up-stream.ts",
    find: "store.node.isOvertaken === true",
    replace: "false",
    seedsMax: 100,
  },
  {
    name: "withdrawal-of-any-attempt",
    what: "a call that has given up deletes its lease's key, although a later call has written it",
    file: "packages/doors/src/etcd/recipes/turn-queue.ts",
    find: 'compare: [{ ...modifiedAt, key, target_union: "mod_revision", mod_revision } as const],',
    replace: "compare: [],",
    seedsMax: 100,
  },
  {
    name: "waiter-never-withdrawn",
    what: "the key of a waiter that has given up stays in the queue",
    file: turns,
    find: "if (!isMoved(error)) await this.#giveUp(error);",
    replace: "",
    seedsMax: 20,
  },
  {
    name: "lost-follower-fails-writes",
    what: "a write through a follower has no ticket, so the follower's loss fails it",
    file: "packages/serving/src/clusters/write-tickets.ts",
    find: "return { ...report.ticket, number:",
    replace:
      "return arguments[0].endpoint.node !== report.leader ? undefined : " +
      "{ ...report.ticket, number:",
    seedsMax: 100,
  },
  {
    name: "move-loses-place",
    what: "a waiter whose store has moved leaves the queue, and joins it again at its end",
    file: "packages/doors/src/etcd/switching-service.ts",
    find: "      return this.#call(path, request, caller);",
    replace: `if (!path.endsWith("/Await")) return this.#call(path, request, caller);
      return { create_revision: 0, is_tied: true };`,
    seedsMax: 100,
  },
];

/** Bugs in who resends a call, and in what proves its answer. */
export const callPlants: readonly Plant[] = bugs.map((bug) => ({ ...bug, scenario: "calls" }));
