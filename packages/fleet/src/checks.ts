import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import type { ConsistencyScore, Coverage, FleetStatus, Violation } from "@meridian/admin";
import type { Meridian, TopologySnapshot } from "@meridian/client";
import type { Encodable, IEvent } from "@meridian/wire";

import type { FleetAccess } from "./access.ts";

/** Consistency checks that run until they are closed. */
export interface RunningChecks {
  readonly score: ConsistencyScore;
  readonly coverage: Coverage;
  /** Regions that are unreachable, and therefore not checked. */
  readonly missing: readonly string[];
  /** Tells the checker which clusters exist. It writes to none before the first call. */
  noteFleet(fleet: FleetStatus): void;
  close(): Promise<void>;
}

const periodMs = 1_000;
/** Maximum number of regions to check. A larger fleet is sampled at random. */
const regionsMax = 7;
const connectMsMax = 5_000;
const noteMsMax = 3_000;
/** Interval between attempts to reconnect to unreachable regions. */
const retryMs = 30_000;
/** Minimum interval between reports of the same violation. */
const quietMs = 60_000;

/**
 * Starts checking a platform's guarantees from outside, because a checker inside a node would share
 * that node's faults and memory. Each violation is recorded as an event on a nearby node. With
 * `cluster`, the checks write to no other.
 */
export async function startChecks(
  access: FleetAccess,
  onViolation: (violation: Violation) => void = () => {},
  cluster?: string,
): Promise<RunningChecks> {
  const [{ ConsistencyChecker }, topology] = await Promise.all([
    import("@meridian/admin"),
    access.knownNodes(),
  ]);
  const toldAtMs = new Map<string, number>();
  const checker = new ConsistencyChecker({
    newName: () => randomBytes(6).toString("hex"),
    cluster,
    nowMs: () => performance.now(),
    random: Math.random,
    onViolation(violation) {
      onViolation(violation);
      const key = `${violation.promise}/${violation.region}`;
      const isNew = performance.now() - (toldAtMs.get(key) ?? -Infinity) > quietMs;
      if (!isNew) return;
      toldAtMs.set(key, performance.now());
      // Best effort: the score counts the violation even if no node records the event.
      noteViolation(access, topology, violation, key).catch(() => {});
    },
  });
  let missing = drawn(regionsOf(topology));
  const stopping = new AbortController();
  const { signal } = stopping;
  const reaching = missing.map(async (region) => {
    while (!signal.aborted) {
      const client = await clientIn(access, region, topology).catch(() => undefined);
      if (client !== undefined) {
        missing = missing.filter((it) => it !== region);
        checker.add(client);
        if (!signal.aborted) void checker.round();
        return client;
      }
      await sleep(retryMs, undefined, { signal }).catch(() => {});
    }
    return undefined;
  });
  const timer = setInterval(() => void checker.round(), periodMs);
  return {
    get score() {
      return checker.score;
    },
    get coverage() {
      return checker.coverage;
    },
    get missing() {
      return missing;
    },
    noteFleet: (fleet) => checker.noteFleet(fleet),
    async close() {
      stopping.abort();
      clearInterval(timer);
      checker.stop();
      await Promise.all(
        reaching.map(async (client) => await (await client)?.[Symbol.asyncDispose]()),
      );
    },
  };
}

/** Connects a client that uses a region's nodes as its initial endpoints. */
export async function clientIn(
  access: FleetAccess,
  region: string,
  topology: TopologySnapshot,
): Promise<Meridian> {
  const [{ connect }, { addressFor }] = await Promise.all([
    import("@meridian/client"),
    import("@meridian/admin"),
  ]);
  const near = (topology.nodes ?? []).filter((node) => {
    return node.region === region && node.role !== "witness";
  });
  return await connect({
    region,
    endpoints: near.map((node) => addressFor(node, region)),
    ...access.credentials,
    connectDeadlineMs: connectMsMax,
  });
}

/** Regions with a cluster of their own or, if there are none, the sites of the groups. */
function regionsOf({ nodes = [] }: TopologySnapshot): readonly string[] {
  const own = nodes.filter(({ role }) => role === "regional-voter");
  const voters = own.length > 0 ? own : nodes.filter(({ role }) => role === "global-voter");
  return [...new Set(voters.map(({ region = "" }) => region))];
}

function drawn(regions: readonly string[]): readonly string[] {
  const lots = regions.map((region) => ({ region, lot: Math.random() }));
  const chosen = lots.toSorted((a, b) => a.lot - b.lot).slice(0, regionsMax);
  return chosen.map(({ region }) => region);
}

async function noteViolation(
  access: FleetAccess,
  topology: TopologySnapshot,
  { promise, region, text, evidence }: Violation,
  key: string,
): Promise<void> {
  await noteEvent(access, topology, {
    key: `violation/${key}`,
    kind: "violation",
    level: "bad",
    text,
    region,
    cause: `violated guarantee: ${promise}`,
    evidence: JSON.stringify(evidence),
  });
}

/** Records an event on a node of the event's region, falling back to other regions in turn. */
export async function noteEvent(
  access: FleetAccess,
  { nodes = [] }: TopologySnapshot,
  event: Encodable<IEvent>,
): Promise<void> {
  const own = nodes.filter((node) => node.region === event.region);
  for (const { address = "" } of [...own, ...nodes]) {
    const note = access.withChannel(address, (channel) =>
      channel.noteEvent({ event }, { deadlineMs: noteMsMax }),
    );
    if (await note.then(Boolean, () => false)) return;
  }
}
