import type { Call, Seen } from "../history.ts";
import type { Circumstances } from "./circumstances.ts";
import type { Finding, Kind } from "./finding.ts";

/** A version counts its node's writes, revisions grow, and neither changes without a write. */
export function* judgeStats(plot: Circumstances): Iterable<Finding> {
  // In an eventual zone, these numbers mean something only in the region that gave them.
  const writes = plot
    .done("create", "set")
    .filter((call) => plot.fateOf(call) === "sure" && !plot.mayBeEventual(call));
  // The SDK's `mzxid` is an index in the log that the receipt names, as released programs expect.
  for (const home of new Set(writes.map(({ cluster }) => cluster))) {
    const own = writes.filter(({ cluster }) => cluster === home);
    yield* growing(plot, "revision", own, (call) => call.nodes?.[0]?.revision);
  }
  yield* counting(plot, writes);
  yield* lasting(plot, writes);
}

function* counting(plot: Circumstances, writes: readonly Call[]): Iterable<Finding> {
  const byPath = new Map<string, Seen & Call>();
  const open = plot.calls.filter((call) => call.verb === "set" && plot.fateOf(call) === "open");
  for (const call of writes) {
    const { path, verb, toMs, nodes: [node] = [] } = call;
    if (node === undefined) continue;
    const last = byPath.get(path);
    byPath.set(path, { ...call, ...node });
    if (verb !== "set" || !last || plot.mayBeEventual({ fromMs: last.toMs, toMs })) continue;
    const skipped = node.version - last.version - 1;
    const unsure = open.filter((other) => other.path === path && other.fromMs < toMs);
    if (skipped >= 0 && skipped <= unsure.length) continue;
    yield {
      kind: "version",
      atMs: toMs,
      text: `${path} got ${node.version} after ${last.version}`,
    };
  }
}

function* lasting(plot: Circumstances, writes: readonly Call[]): Iterable<Finding> {
  const byValue = new Map(
    writes.map(({ value, fromMs, nodes }) => [value, { fromMs, ...nodes?.[0] }]),
  );
  for (const { nodes = [], toMs, region } of plot.done("read", "list")) {
    for (const node of nodes) {
      const write = byValue.get(node.value);
      if (write === undefined || plot.mayBeEventual({ fromMs: write.fromMs, toMs })) continue;
      for (const key of ["version", "revision"] as const) {
        if (node[key] === write[key]) continue;
        const text = `${node.path} got the ${key} ${write[key]}; ${region} reads ${node[key]}`;
        yield { kind: "version", atMs: toMs, text };
      }
    }
  }
}

/** Sequence numbers and fencing tokens grow, and a lock has one holder. */
export function* judgeOrder(plot: Circumstances): Iterable<Finding> {
  const named = plot
    .done("create")
    .filter((call) => call.mode === "sequential" && plot.fateOf(call) === "sure");
  yield* growing(plot, "sequence", named, ({ path }) => Number(path.slice(-10)));
  yield* growing(plot, "token", plot.done("lock"), ({ number }) => number);
  for (const call of plot.done("lock")) {
    if (call.isShared !== true || plot.isAtLostHome(call)) continue;
    yield { kind: "lock", atMs: call.toMs, text: `${call.path} has two holders` };
  }
}

/** At rest, a counter is the sum of its additions. */
export function* judgeCounter(plot: Circumstances): Iterable<Finding> {
  let [least, most] = [0, 0];
  for (const call of plot.calls) {
    const { verb, number, path, region, toMs: atMs } = call;
    if (verb === "add" && plot.fateOf(call) === "sure") least += 1;
    if (verb === "add" && plot.fateOf(call) !== "failed") most += 1;
    if (verb !== "count" || number === undefined || (number >= least && number <= most)) continue;
    const text = `${path} reads ${number} in ${region} after ${least} to ${most} increments`;
    yield { kind: "counter", atMs, text };
  }
}

function* growing(
  plot: Circumstances,
  kind: Kind,
  calls: readonly Call[],
  numberOf: (call: Call) => number | undefined,
): Iterable<Finding> {
  for (const call of calls) {
    const number = numberOf(call);
    // A lost home gives out its own numbers until it hears of the takeover.
    if (number === undefined || plot.isAtLostHome(call)) continue;
    const higher = calls.findLast((it) => it.toMs <= call.fromMs && (numberOf(it) ?? -1) >= number);
    if (higher === undefined) continue;
    yield { kind, atMs: call.toMs, text: `${call.path} got ${number} after ${numberOf(higher)}` };
  }
}
