import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import type { ConsistencyScore, FleetStatus, Violation } from "@meridian/admin";
import type { Meridian, TopologySnapshot } from "@meridian/client";
import type { Encodable, IEvent } from "@meridian/wire";

import type { FleetAccess } from "./access.ts";

/** Consistency checks that run until they are closed. */
export interface RunningChecks {
  readonly score: ConsistencyScore;
  /** Regions that are unreachable, and therefore not checked. */
  readonly missing: readonly string[];
  /** Passes a fleet status to the checker, which compares the replicas. */
  noteFleet(fleet: FleetStatus): void;
  close(): Promise<void>;
}

const periodMs = 1_000;
/** Maximum number of regions to check. A larger fleet is sampled at random. */
const regionsMax = 7;
const connectMsMax = 5_000;
const noteMsMax = 3_000;
/** Number of rounds between attempts to reconnect to unreachable regions. */
const retryRounds = 30;
/** Minimum interval between reports of the same violation. */
const quietMs = 60_000;

/**
 * Starts checking a platform's guarantees from outside, because a checker inside a node would share
 * that node's faults and memory. Each violation is recorded as an event on a nearby node. The
 * checks write below `records`, and so to the cluster that owns that path.
 */
export async function startChecks(
  access: FleetAccess,
  onViolation: (violation: Violation) => void = () => {},
  records: string = "/meridian",
): Promise<RunningChecks> {
  const [{ ConsistencyChecker }, topology] = await Promise.all([
    import("@meridian/admin"),
    access.knownNodes(),
  ]);
  const toldAtMs = new Map<string, number>();
  const checker = new ConsistencyChecker({
    path: `${records}/checks/${randomBytes(6).toString("hex")}`,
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
  const clients: Meridian[] = [];
  let missing = drawn(regionsOf(topology));
  const reach = async (): Promise<void> => {
    const failed = await Promise.all(
      missing.map(async (region) => {
        try {
          const client = await clientIn(access, region, topology);
          clients.push(client);
          checker.add(client);
          return [];
        } catch {
          return [region];
        }
      }),
    );
    missing = failed.flat();
  };
  const stopping = new AbortController();
  const { signal } = stopping;
  const run = async (): Promise<void> => {
    for (let round = 0; !signal.aborted; round += 1) {
      if (missing.length > 0 && round % retryRounds === 0) await reach();
      await checker.round();
      await sleep(periodMs, undefined, { signal }).catch(() => {});
    }
  };
  const running = run();
  return {
    get score() {
      return checker.score;
    },
    get missing() {
      return missing;
    },
    noteFleet: (fleet) => checker.noteFleet(fleet),
    async close() {
      stopping.abort();
      checker.stop();
      await Promise.all([running, ...clients.map((client) => client[Symbol.asyncDispose]())]);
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

/** Regions with a cluster of their own. */
function regionsOf({ nodes = [] }: TopologySnapshot): readonly string[] {
  const own = nodes.filter(({ role }) => role === "regional-voter");
  return [...new Set(own.map(({ region = "" }) => region))];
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
