import type { IEvent } from "@meridian/wire";

/** A platform event, merged from the reports of the nodes that observed it. */
export interface FleetEvent {
  /** Identifier that is stable across merges. */
  readonly id: string;
  /**
   * The event type, such as election, failover, partition, node, membership, zones, session,
   * operator or alarm.
   */
  readonly kind: string;
  readonly level: "info" | "warning" | "bad";
  readonly text: string;
  /** The cause, or "" if unknown. */
  readonly cause: string;
  /** Region that the event concerns, or "" if none. */
  readonly region: string;
  /** Milliseconds since 1970. */
  readonly fromMs: number;
  /** End time, or undefined while the event is ongoing. */
  readonly toMs: number | undefined;
  /** Nodes that reported the event. */
  readonly seenBy: readonly string[];
  /** Supporting evidence as JSON, or "" if there is none, as for most events. */
  readonly evidence: string;
}

/** An event as reported by one node. */
export interface SeenEvent extends IEvent {
  readonly node: string;
}

/**
 * Maximum gap between reports with the same key that count as one event. Nodes detect an event at
 * different times, and a new leader starts monitoring only after the old one stops.
 */
const slackMs = 15_000;

/** Merges per-node reports into fleet events, oldest first. */
export function mergeEvents(seen: readonly SeenEvent[]): readonly FleetEvent[] {
  const chains = new Map<string, Chain[]>();
  for (const event of seen.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const known = chains.getOrInsert(event.key, []);
    const last = known.at(-1);
    // Each step in a store's life has a key of its own, and a member that was down reports it late.
    const gapMsMax = event.kind === "store" ? Infinity : slackMs;
    if (last !== undefined && event.fromMs <= endOf(last) + gapMsMax) last.push(event);
    else known.push([event]);
  }
  const merged = [...chains.values()].flat().map(merge);
  return grouped(explained(merged.toSorted((a, b) => a.fromMs - b.fromMs)));
}

/** The reports of one event, ordered by start time. */
type Chain = [SeenEvent, ...SeenEvent[]];

function endOf(events: Chain): number {
  return Math.max(...events.map(({ toMs }) => (toMs === 0 ? Infinity : toMs)));
}

function merge(events: Chain): FleetEvent {
  const [first] = events;
  const isElection = events.some(({ kind }) => kind === "election" || kind === "failover");
  const { kind, level, text, region, fromMs, toMs } = isElection ? elected(events) : first;
  const endMs = (isElection || kind === "store") && toMs > 0 ? toMs : endOf(events);
  const given = (field: "cause" | "evidence"): string =>
    events.find((event) => event[field] !== "")?.[field] ?? "";
  return {
    id: `${first.key}@${first.fromMs}`,
    kind,
    level: level === "bad" || level === "warning" ? level : "info",
    text,
    region,
    fromMs,
    toMs: endMs === Infinity ? undefined : endMs,
    cause: given("cause"),
    seenBy: [...new Set(events.map(({ node }) => node))],
    evidence: given("evidence"),
  };
}

/**
 * Picks the report with the earliest end time, since a partitioned member learns of an election
 * late.
 */
function elected(events: Chain): SeenEvent {
  const over = events.filter(({ kind, toMs }) => toMs !== 0 && kind !== "node");
  const [best] = over.toSorted((a, b) => a.toMs - b.toMs);
  if (best !== undefined || events.length === 1) return best ?? events[0];
  const cluster = events[0].key.split("/")[1] ?? "";
  const members = new Set(events.map(({ node }) => node)).size;
  return { ...events[0], text: `${members} members of ${cluster} have no leader` };
}

/** An election that lasts this long began with the old leader's silence. See `ElectionWatch`. */
const silenceMsMin = 1_000;
/** A new leader reports within this time which members do not respond to it. */
const noticeMs = 5_000;

/**
 * If an election has no known cause, attributes it to the loss of the previous leader, provided
 * that the loss is known to have come first.
 */
function explained(events: readonly FleetEvent[]): readonly FleetEvent[] {
  const lost = events.filter(({ kind }) => kind === "node");
  return events.map((event) => {
    const before = / after (\S+), term/.exec(event.text)?.[1];
    if (event.cause !== "" || before === undefined) return event;
    const why = lost.find((loss) => loss.id.startsWith(`node/${before}/`) && precedes(loss, event));
    return why === undefined ? event : { ...event, cause: `${before} became unreachable` };
  });
}

/**
 * Whether a member was lost when an election ended. A later report shows that only if the member
 * had fallen silent before: a leader may also hand over, and stop a moment later.
 */
function precedes(loss: FleetEvent, { fromMs, toMs = Infinity }: FleetEvent): boolean {
  const wasSilent = toMs - fromMs >= silenceMsMin;
  return loss.fromMs <= toMs + (wasSilent ? noticeMs : 0) && (loss.toMs ?? Infinity) >= fromMs;
}

/** Node failures in one region within this window count as simultaneous. */
const togetherMs = 5_000;

/** Combines the events of nodes in one region that fail and recover together. */
function grouped(events: readonly FleetEvent[]): readonly FleetEvent[] {
  const result: FleetEvent[] = [];
  const counts = new Map<FleetEvent, number>();
  for (const event of events) {
    const index = result.findIndex((known) => areTogether(known, event));
    const known = result[index];
    if (known === undefined) {
      result.push(event);
      continue;
    }
    const count = (counts.get(known) ?? 1) + 1;
    const text = `${count} nodes in ${event.region} are not responding to their leader`;
    const seenBy = [...new Set([...known.seenBy, ...event.seenBy])];
    const joined = { ...known, text, seenBy };
    counts.set(joined, count);
    result[index] = joined;
  }
  return result;
}

function areTogether(a: FleetEvent, b: FleetEvent): boolean {
  if (a.kind !== "node" || b.kind !== "node" || a.region !== b.region || a.region === "") {
    return false;
  }
  if (a.id.split("@")[0] === b.id.split("@")[0]) return false;
  if (Math.abs(a.fromMs - b.fromMs) >= togetherMs) return false;
  if (a.toMs === undefined || b.toMs === undefined) return a.toMs === b.toMs;
  return Math.abs(a.toMs - b.toMs) < togetherMs;
}
