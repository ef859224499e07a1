import type { HistoryEvent } from "../../../linearizability/history.ts";
import { judge } from "../../../linearizability/judge.ts";
import { type Call, type Span, ttlMs } from "../history.ts";
import { type Circumstances, lagMs } from "./circumstances.ts";
import type { Finding } from "./finding.ts";

/** A read or a write of one node. The value of a missing node is null. */
interface Access extends Span {
  readonly f: "read" | "write";
  readonly value: string | null;
  readonly call: Call;
}

/** Each node is a linearizable register, and at rest every region reads its last value. */
export function* judgeValues(plot: Circumstances): Iterable<Finding> {
  const creations = plot.calls.filter(({ verb }) => verb === "create");
  const named = creations.filter(({ mode, outcome }) => mode !== "sequential" || outcome === "ok");
  for (const path of new Set(named.map((call) => call.path))) {
    const accesses = plot.calls.flatMap((call) => [
      ...readsOf(plot, call, path),
      ...writesOf(plot, call, path),
    ]);
    if (!isLinearizable(accesses)) yield explain(path, accesses);
  }
  // The client does not learn the name of a sequential node whose creation ends with an error.
  for (const creation of creations.filter(({ mode }) => mode === "sequential")) {
    const { value, outcome } = creation;
    for (const { nodes = [], toMs: atMs } of plot.done("list")) {
      const { length } = nodes.filter((node) => node.value === value);
      if (length <= (plot.fateOf(creation) === "failed" ? 0 : 1)) continue;
      yield {
        kind: "value",
        atMs,
        text: `one create of ${value} (${outcome}) made ${length} nodes`,
      };
    }
  }
}

/** An ACL keeps forbidding writes, and a node ends with its session or its TTL. */
export function* judgeTraits(plot: Circumstances): Iterable<Finding> {
  for (const { path, toMs: atMs } of plot.done("trespass")) {
    yield { kind: "acl", atMs, text: `${path} took a write that its ACL forbids` };
  }
  const closedMs = plot.done("close").at(-1)?.toMs ?? Infinity;
  for (const { path, mode, toMs } of plot.done("create")) {
    if (mode !== "ephemeral" && mode !== "ttl") continue;
    const dueMs = Math.max(closedMs, mode === "ttl" ? toMs + 2 * ttlMs : 0);
    for (const { nodes = [], fromMs: atMs, region } of plot.done("list")) {
      if (atMs < dueMs || !nodes.some((node) => node.path === path)) continue;
      yield { kind: "lifetime", atMs, text: `${region} still has the ${mode} node ${path}` };
    }
  }
}

/** NO_NODE tells that a node is missing, whatever the call was. */
function readsOf(plot: Circumstances, call: Call, path: string): readonly Access[] {
  const { verb, outcome, fromMs, toMs, nodes = [] } = call;
  const isRead = verb === "list" || verb === "read";
  const tells = outcome === "NO_NODE" || (isRead && outcome === "ok");
  if (!tells || (verb !== "list" && call.path !== path)) return [];
  if (plot.isAtLostHome(call) || (!isRead && plot.mayConflict(call))) return [];
  const value = nodes.find((node) => node.path === path)?.value ?? null;
  return [{ f: "read", value, fromMs: fromMs - ageOf(call, path), toMs, call }];
}

/** A TTL also ends while the platform rests, and a mirror hears of it later. */
function ageOf({ verb, mode }: Call, path: string): number {
  return verb === "list" && mode !== "strict" && path.endsWith("/ttl") ? lagMs : 0;
}

function writesOf(plot: Circumstances, call: Call, path: string): readonly Access[] {
  const { verb, outcome, fromMs, toMs } = call;
  const isUnnamed = call.mode === "sequential" && outcome === "UNKNOWN";
  if (call.path !== path && !(isUnnamed && path.startsWith(call.path))) return [];
  const fate = plot.fateOf(call);
  if (!["create", "set", "delete"].includes(verb) || fate === "failed") return [];
  const open: Access = { f: "write", value: call.value ?? null, fromMs, toMs: Infinity, call };
  const endMs = earliestEndOf(plot, call);
  const end = endMs === Infinity ? [] : [{ ...open, value: null, fromMs: endMs }];
  return [fate === "sure" ? { ...open, toMs } : open, ...end];
}

/** Returns the time from which a created node may vanish without a delete. */
function earliestEndOf(plot: Circumstances, { mode, fromMs, region }: Call): number {
  if (mode === "ttl") return fromMs + ttlMs;
  if (mode !== "ephemeral") return Infinity;
  const ends = plot.calls.filter(
    (call) => call.region === region && (call.verb === "session" || call.verb === "close"),
  );
  const later = [...ends, ...plot.takeovers].filter(({ toMs }) => toMs >= fromMs);
  return Math.min(...later.map((end) => end.fromMs));
}

function isLinearizable(accesses: readonly Access[]): boolean {
  const events = accesses.flatMap(({ f, value, fromMs, toMs }, process) => {
    const event = (type: HistoryEvent["type"], atMs: number) => ({ process, type, f, value, atMs });
    // Messages take time, so a call that begins as another ends comes after it.
    const invoke = event("invoke", fromMs + 0.001);
    return toMs === Infinity ? [invoke] : [invoke, event("ok", Math.max(toMs, invoke.atMs))];
  });
  events.sort((a, b) => a.atMs - b.atMs);
  const { verdict, explanation } = judge(events, "register", { initial: null, steps: 1_000_000 });
  if (verdict === "unknown") throw new Error(explanation);
  return verdict === "linearizable";
}

/** Names the first read that no order of the writes explains. */
function explain(path: string, accesses: readonly Access[]): Finding {
  const writes = accesses.filter(({ f }) => f === "write");
  const reads = accesses.filter(({ f }) => f === "read");
  const read = reads.find((_, at) => !isLinearizable([...writes, ...reads.slice(0, at + 1)]));
  if (read === undefined) throw new Error(`the writes of ${path} contradict each other`);
  const last = accesses.findLast(({ toMs }) => toMs <= read.fromMs);
  const { verb, region, mode } = read.call;
  const found = `a ${mode === "strict" ? "strict " : ""}${verb} in ${region} finds ${read.value}`;
  return {
    kind: read.value === null ? "lost" : last?.value === null ? "revived" : "value",
    atMs: read.toMs,
    text: `${path}: ${found}; it was ${last?.value ?? null} at ${last?.toMs ?? 0}`,
  };
}
