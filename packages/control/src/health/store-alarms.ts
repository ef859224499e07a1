import type {
  IStoreData,
  IStoreDoor,
  IStoreLimit,
  IStoreReport,
  IZoneBackup,
} from "@meridian/wire";
import { shell } from "@meridian/zones";
import { sizeText } from "./size-text.ts";

/** What can be wrong with a store, most severe first. */
export const storeAlarmKinds = [
  "full",
  "torn",
  "backup",
  "door-down",
  "certificate-expiring",
  "throttled",
  "nearly-full",
  "uncompacted",
] as const;

/** The name of a store's alarm. */
export type StoreAlarmKind = (typeof storeAlarmKinds)[number];

/** A `StoreAlarm` of the admin API. */
export interface StoreAlarm {
  readonly kind: StoreAlarmKind;
  /** "bad" if clients or data are affected. A warning changes no exit code. */
  readonly level: "bad" | "warning";
  /** What is wrong, as a clause that names the store. */
  readonly cause: string;
  readonly remedy: string;
}

/** An alarm as one sentence. */
export function alarmText({ cause, remedy }: Pick<StoreAlarm, "cause" | "remedy">): string {
  return `${cause}: ${remedy}`;
}

/** What the alarms of a store are judged by. */
export interface Evidence {
  readonly name: string;
  readonly data: IStoreData | undefined;
  readonly doors: readonly IStoreDoor[];
  /** Whether `doors` has all that the platform may have. */
  readonly isWhole: boolean;
  readonly reports: readonly (IStoreReport & { readonly node: string })[];
}

type Finding = Omit<StoreAlarm, "kind"> | undefined;
type QuotaUse = Pick<IStoreData, "bytes" | "quotaBytes" | "nodes" | "quotaNodes">;

/** The thresholds of the alarms. */
const limits = {
  /** Share of a quota from which a store is full without having been refused. */
  fullShare: 0.99,
  nearlyFullShare: 0.8,
  /** A history is large if it has this size, and `historyFactor` times that of the data. */
  historyBytes: 32 * 2 ** 20,
  historyFactor: 2,
  /** Kubernetes compacts every five minutes. */
  uncompactedMs: 3_600_000,
  certificateMs: 14 * 86_400_000,
  /** Number of nodes that an alarm names. */
  nodesMax: 3,
} as const;

/** Each kind of alarm has one rule. `needs` is the part of a report without which it is unknown. */
const rules: Readonly<
  Record<StoreAlarmKind, { readonly needs?: "data" | "door"; judge(evidence: Evidence): Finding }>
> = {
  full: { needs: "data", judge: full },
  torn: { needs: "data", judge: torn },
  backup: { needs: "data", judge: backup },
  "door-down": { needs: "door", judge: doorDown },
  "certificate-expiring": { needs: "door", judge: certificateExpiring },
  throttled: { judge: throttled },
  "nearly-full": { needs: "data", judge: nearlyFull },
  uncompacted: { needs: "data", judge: uncompacted },
};

/** The alarms of a store, most severe first. */
export function alarmsOf(evidence: Evidence): StoreAlarm[] {
  const alarms = storeAlarmKinds.flatMap((kind) => {
    const found = rules[kind].judge(evidence);
    return found === undefined ? [] : { kind, ...found };
  });
  return alarms.sort((a, b) => Number(b.level === "bad") - Number(a.level === "bad"));
}

/** The kinds of alarm that one node's report can show or rule out. */
export function judgedKinds(
  report: Pick<IStoreReport, "data" | "door">,
): readonly StoreAlarmKind[] {
  return storeAlarmKinds.filter((kind) => {
    const { needs } = rules[kind];
    return needs === undefined || report[needs] !== undefined;
  });
}

/** Whether a quota refuses growth, or soon will. etcd's doors list `NOSPACE` by this too. */
export function isAtQuota(use: QuotaUse & Pick<IStoreData, "isRefusing">): boolean {
  return use.isRefusing || tightest(use).share >= limits.fullShare;
}

/** What to do about a store that is at its limit for a resource. */
export function limitRemedy({ resource, isCapped }: Omit<IStoreLimit, "caller">): string {
  return (
    (resource === "data" ? "delete some, or " : "look for a leak or a flood, or ") +
    (isCapped ? "raise the cap with `meridian store set`" : "use more or larger nodes")
  );
}

/** What to do about a zone whose backup is old or missing. A sound agent may lack its mirror. */
export function backupRemedy({
  cluster,
  location,
  state,
}: Pick<IZoneBackup, "cluster" | "location" | "state">): string {
  const another = `run a backup agent that reads ${cluster}`;
  if (location === "") return another;
  if (state === "old") return `check the agent that writes to ${location}`;
  return `${another}, unless the one that writes to ${location} should have it`;
}

function full({ name, data }: Evidence): Finding {
  if (data === undefined) return undefined;
  if (isAtQuota(data)) {
    const cause = `store ${name} is full, with ${tightest(data).text}, and refuses growth`;
    return { level: "bad", cause, remedy: quotaRemedy(name, data) };
  }
  const { refusingQuotaAbove: path } = data;
  if (path !== "") {
    const cause = `store ${name} refuses growth, because the quota on ${path} has no room`;
    const remedy = shell`delete data below it, or raise it with \`meridian quota set ${path}\``;
    return { level: "bad", cause, remedy };
  }
  if (data.growthRefusal === "") return undefined;
  const cause = `store ${name} refuses growth, because its home has no room`;
  return { level: "bad", cause, remedy: data.growthRefusal };
}

function nearlyFull({ name, data }: Evidence): Finding {
  if (data === undefined || isAtQuota(data)) return undefined;
  const { share, text } = tightest(data);
  if (share < limits.nearlyFullShare) return undefined;
  const cause = `store ${name} is nearly full, with ${text}`;
  return { level: "warning", cause, remedy: quotaRemedy(name, data) };
}

/** The one of a quota's two limits that is nearer. */
function tightest({ bytes, quotaBytes, nodes, quotaNodes }: QuotaUse) {
  const ofBytes = quotaBytes > 0 ? bytes / quotaBytes : 0;
  const ofNodes = quotaNodes > 0 ? nodes / quotaNodes : 0;
  return ofNodes > ofBytes || quotaBytes === 0
    ? { isBytes: false, share: ofNodes, text: `${nodes} of ${quotaNodes} znodes` }
    : { isBytes: true, share: ofBytes, text: `${sizeText(bytes)} of ${sizeText(quotaBytes)}` };
}

function quotaRemedy(name: string, use: QuotaUse): string {
  const command = tightest(use).isBytes
    ? shell`meridian store set ${name} --quota SIZE`
    : "meridian quota set";
  return `delete data, or raise its quota with \`${command}\``;
}

function torn({ name, data }: Evidence): Finding {
  if (data?.isTorn !== true) return undefined;
  const remedy = "run `meridian store restore` again";
  return { level: "bad", cause: `store ${name} has only part of a restore`, remedy };
}

function backup({ name, data }: Evidence): Finding {
  const zone = data?.backup;
  if (zone?.state !== "old" && zone?.state !== "uncovered") return undefined;
  const what =
    zone.state === "old"
      ? `the backup of store ${name} is too old`
      : `no backup covers store ${name}`;
  const cause = zone.cause === "" ? what : `${what} (${zone.cause})`;
  return { level: "bad", cause, remedy: backupRemedy(zone) };
}

function uncompacted({ name, data }: Evidence): Finding {
  if (data === undefined) return undefined;
  const set = shell`\`meridian store set ${name} --auto-compaction-retention 1h\``;
  if (data.hasDroppedRevisions) {
    const cause = `store ${name} loses old revisions for lack of space`;
    const remedy = `compact it more often, as with ${set}, or raise \`limits.historyBytes\``;
    return { level: "warning", cause, remedy };
  }
  const { historyBytes, bytes, wasCompacted, uncompactedMs } = data;
  const isLarge = historyBytes >= Math.max(limits.historyBytes, limits.historyFactor * bytes);
  const isTended = data.isAutoCompacted || (wasCompacted && uncompactedMs < limits.uncompactedMs);
  if (!isLarge || isTended) return undefined;
  const since = wasCompacted ? "has not been compacted for an hour" : "has never been compacted";
  const cause = `store ${name} ${since}, and keeps ${sizeText(historyBytes)} of old revisions`;
  return { level: "warning", cause, remedy: `run ${set}` };
}

function doorDown({ name, doors, isWhole }: Evidence): Finding {
  if (isWhole && doors.length === 0) {
    const remedy = shell`choose one of \`doors.ports\` with \`meridian store set ${name} --port\``;
    return { level: "bad", cause: `store ${name} has no door`, remedy };
  }
  const down = doors.filter(({ state }) => state === "down");
  const [first] = down;
  if (first === undefined) return undefined;
  // A door that cannot follow new settings goes on listening with the old ones.
  const isClosed = isWhole && doors.every(({ state, address }) => state === "down" && !address);
  const verb = down.every(({ address }) => address) ? "has earlier settings" : "is down";
  return {
    level: isClosed ? "bad" : "warning",
    cause: `the door of store ${name} ${verb} on ${nodesText(down)} (${first.reason})`,
    remedy: "remove the cause, and the node tries again by itself",
  };
}

function certificateExpiring({ name, reports }: Evidence): Finding {
  const ending = reports
    .filter((it) => it.ownTls && it.certificateEndMs > 0)
    .filter((it) => it.certificateEndMs - it.timeMs < limits.certificateMs)
    .sort((a, b) => a.certificateEndMs - b.certificateEndMs);
  const [first] = ending;
  if (first === undefined) return undefined;
  const hasEnded = first.certificateEndMs <= first.timeMs;
  const time = `${new Date(first.certificateEndMs).toISOString().slice(0, -5)}Z`;
  const subject = `the certificate of store ${name} on ${nodesText(ending)}`;
  return {
    level: hasEnded ? "bad" : "warning",
    cause: `${subject} ${hasEnded ? "expired" : "expires"} at ${time}`,
    remedy: "replace its files in the directory `doors.certificates`",
  };
}

function throttled({ name, reports }: Evidence): Finding {
  // A store that is at its limit for data is full.
  const all = reports.flatMap(({ node, limits: own }) =>
    own.flatMap((limit) => (limit.resource === "data" ? [] : { ...limit, node })),
  );
  const [first] = all;
  if (first === undefined) return undefined;
  const resources = [...new Set(all.map(({ resource }) => resource))].join(", ");
  const caller = first.caller && `; its largest caller is ${first.caller}`;
  const cause = `store ${name} is at its limit for ${resources} on ${nodesText(all)}${caller}`;
  return { level: "warning", cause, remedy: limitRemedy(first) };
}

function nodesText(places: readonly { readonly node: string }[]): string {
  const nodes = [...new Set(places.map(({ node }) => node))];
  const more = nodes.length > limits.nodesMax ? ` and ${nodes.length - limits.nodesMax} more` : "";
  return `${nodes.slice(0, limits.nodesMax).join(", ")}${more}`;
}
