import { shell } from "@meridian/tree";

/** The three answers of the health model. "unknown" must not be shown as either of the others. */
export type Verdict = "good" | "bad" | "unknown";

/** A verdict and its grounds. */
export interface Judgement {
  readonly verdict: Verdict;
  /** One sentence that names the subject and the cause; "" if the verdict is good. */
  readonly reason: string;
}

/** The kinds of fault that a node's own status can show. */
export const faultKinds = [
  "alarm",
  "no-leader",
  "joining",
  "behind",
  "clock",
  "cut-off",
  "mirror-stale",
  "copying",
  "backend-away",
] as const;

/** What a finding is about. */
export type FindingKind =
  | (typeof faultKinds)[number]
  | "backend-differs"
  | "backup"
  | "store"
  | "residue"
  | "region-silent"
  | "node-silent"
  | "writes"
  | "zone"
  | "other-platform"
  | "authority-moved"
  | "upgrade"
  | "open"
  | "absent";

/** One thing that is wrong, or that could not be determined. */
export interface Finding {
  readonly kind: FindingKind;
  readonly verdict: "bad" | "unknown";
  /** Whether it is only advice: nothing is impaired yet, and it changes no verdict or exit code. */
  readonly isNotice: boolean;
  /** Name of the node, cluster, region or store, or the prefix of the zone. */
  readonly subject: string;
  /** One sentence that names the subject, the cause and, if there is one, the remedy. */
  readonly text: string;
}

/** The thresholds of the model. */
export const healthLimits = {
  /** Age above which a mirror, a follower or an edge is stale. Also the grace after a start. */
  staleMs: 10_000,
  /** A cluster that was confirmed current this recently counts as alive. */
  aliveMs: 5_000,
  /** Lag above which a member that does not report its age is behind. */
  behindEntries: 10_000,
  /** Difference above which a node's clock is apart from its cluster's time. */
  clockMs: 1_000,
} as const;

/** The judgement of a healthy part. */
export const good: Judgement = { verdict: "good", reason: "" };

/** Builds a finding of something that is impaired. */
export function fault(kind: FindingKind, subject: string, text: string): Finding {
  return { kind, verdict: "bad", isNotice: false, subject, text };
}

/** Builds a finding that is only advice. */
export function notice(kind: FindingKind, subject: string, text: string): Finding {
  return { ...fault(kind, subject, text), isNotice: true };
}

/** Turns a judgement into a finding, unless it is good. */
export function findingsOf(
  kind: FindingKind,
  subject: string,
  { verdict, reason }: Judgement,
): readonly Finding[] {
  return verdict === "good" ? [] : [{ kind, verdict, isNotice: false, subject, text: reason }];
}

/** Returns the first bad judgement, or else the first unknown one, or else a good one. */
export function worst(all: readonly Judgement[]): Judgement {
  const first = (wanted: Verdict) => all.find(({ verdict }) => verdict === wanted);
  const { verdict, reason } = first("bad") ?? first("unknown") ?? good;
  return { verdict, reason };
}

/** The judgement that findings amount to. Notices do not count. */
export function judgementOf(findings: readonly Finding[]): Judgement {
  const counted = findings.filter(({ isNotice }) => !isNotice);
  return worst(counted.map(({ verdict, text }) => ({ verdict, reason: text })));
}

/** Converts a reported age. A node reports 2^40 for data not confirmed since its start. */
export function ageOf(reportedMs: number): number {
  return reportedMs >= 2 ** 40 ? Infinity : reportedMs;
}

/** The command line of a `meridian global` subcommand for a group. */
export function groupCommand(verb: string, group: string, ...flags: readonly string[]): string {
  const cluster = group === "global" ? [] : ["--cluster", group];
  return shell`meridian global ${[verb, ...cluster, ...flags]}`;
}

/** Formats a duration, such as "42 s" or "7 min". */
export function durationText(ms: number): string {
  if (ms < 120_000) return `${Math.round(ms / 1000)} s`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`;
}
