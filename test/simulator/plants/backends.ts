import type { Plant } from "../plant.ts";

const engine = "packages/backends/src";
const hunt = { scenario: "backends", seedsMax: 60 } as const;

/** Bugs that break the rules by which a region trusts its backends. */
export const backendPlants: readonly Plant[] = [
  {
    name: "lease-loss-unnoticed",
    what: "the leader imports deleted ephemeral nodes without checking its lease",
    file: `${engine}/sync/lease-loss.ts`,
    find: "if (this.isWatching) return await this.#fenced.renew();",
    replace: "if (this.isWatching) return;",
    ...hunt,
  },
  {
    name: "lease-loss-is-a-delete",
    what: "a session outlives the nodes that it lost with the leader's lease",
    file: `${engine}/sync/lease-loss.ts`,
    find: "while (owners.size > 0) {",
    replace: "while (owners.size < 0) {",
    ...hunt,
  },
  {
    name: "hung-member-is-an-incident",
    what: "the authority fails over before its other servers are tried",
    file: `${engine}/sync/link-health.ts`,
    find: "return this.#failures.length < this.#excusedMax;",
    replace: "return false;",
    ...hunt,
  },
  {
    name: "failover-to-unfaithful-store",
    what: "a failover chooses a store that has refused a value",
    file: `${engine}/authority/succession.ts`,
    find: " && !flawOf(links.get(name))",
    replace: "",
    ...hunt,
  },
  {
    name: "refusal-is-no-flaw",
    what: "a store that has refused a value counts as faithful",
    file: `${engine}/kept-nodes.ts`,
    find: "[this.#refused, this.#foreign, this.#doubted]",
    replace: "[this.#foreign, this.#doubted]",
    ...hunt,
  },
  {
    name: "backend-history-skipped",
    what: "a new connection takes the latest state although the backend has the history",
    file: `${engine}/sync/missed-changes.ts`,
    find: "(isRecorded ? await fenced.replay(after) : undefined)",
    replace: "undefined",
    ...hunt,
  },
  {
    name: "backend-gap-untold",
    what: "watchers are not told of writes that the backend's history no longer has",
    file: `${engine}/sync/missed-changes.ts`,
    find: "fenced.changedAt <= known",
    replace: "true",
    ...hunt,
  },
  {
    name: "unknown-store-believed",
    what: "the nodes of a store without a common base count as new",
    file: `${engine}/sync/merge-base.ts`,
    find: "isFirst || note.isInherited === true",
    replace: "true",
    ...hunt,
  },
  {
    name: "backup-after-note-believed",
    what: "a node that is newer than a backup's note counts as new, though the tree has deleted it",
    file: `${engine}/sync/merge-base.ts`,
    find: "read.paths?.has(path) ??",
    replace: "false &&",
    ...hunt,
  },
];
