import type { Plant } from "../plant.ts";

/** Bugs in moving a zone to another home. */
export const homePlants: readonly Plant[] = [
  {
    name: "home-switched-before-drained",
    what: "the new home of a zone takes over before it has everything",
    file: "packages/control/src/platform/move-drain.ts",
    find: "      if (hasSessions && old.digest === copy.digest) end(",
    replace: "      if (copy.strangers >= 0) end(",
    scenario: "homes",
    seedsMax: 20,
  },
  {
    name: "lost-home-counts-any-position",
    what: "a lost home takes the position of a region that discards its writes for an ack",
    file: "packages/region/src/ack-demand.ts",
    find: "this.#holdersUnder.get(position.zonesSeen ?? zonesSeen)",
    replace: "this.holders",
    scenario: "homes",
    seedsMax: 20,
  },
  {
    name: "moved-session-has-a-stale-lease",
    what: "a session goes on at a new home with the lease that its idle client last looked at",
    file: "packages/client/src/sessions/session-keeper.ts",
    find: "    const heardAtMs = Math.max(confirmedAtMs, renewedAtMs);",
    replace:
      "    if (this.#context.runtime.nowMs() < this.#current.expiresAtMs) return;\n" +
      "    const heardAtMs = Math.max(confirmedAtMs, renewedAtMs);",
    scenario: "homes",
    seedsMax: 40,
  },
  {
    name: "sealed-home-takes-writes",
    what: "a home goes on with writes of a zone that moves away",
    file: "packages/tree/src/nodes/node-writer.ts",
    find: "  if (!zones.isClosed(path)) return undefined;",
    replace: "  if (!zones.isClosed(path) || path) return undefined;",
    scenario: "homes",
    seedsMax: 100,
  },
  {
    name: "fencing-tokens-fall-with-a-move",
    what: "the new home of a zone begins anew with fencing tokens",
    file: "packages/zones/src/home-move.ts",
    find: "  return Math.max(0, tokenAt(old, fenceOf(zone)) - tokenAt(now, 0));",
    replace: "  return Math.max(0, tokenAt(old, fenceOf(zone)) * (1 - tokenAt(now, 0)));",
    scenario: "homes",
    seedsMax: 40,
  },
];
