import type { Node } from "oxc-parser";
import { type Breach, breach } from "./repository.ts";
import { type Placed, type Source, nameOf } from "./syntax.ts";

type Mechanism = "timer" | "probe" | "backoff";

/** The packages that run in a client or a server, each of which has a view of who is alive. */
const ruledPackages =
  "backends|calls|client|control|doors|edge|global|management|" +
  "region|replica|server|serving|transport|zoning";
const ruled = new RegExp(`^packages/((?:${ruledPackages})/src/.*)\\.ts$`);

/** The view itself. */
const view = "transport/src/liveness/";

/** A file that has one of these names, or that doubts a cluster, uses the view. */
const viewNames =
  /^(?:Contact|Liveness|Picker|Retry|Suspicion|Watchdog|firstAnswer|retryOf|standingOf|watchdog)$/;

/** Users of the view that are handed its answers, and so have none of its names. */
const indirectUsers: ReadonlySet<string> = new Set([
  "client/src/connection/circuit-breaker",
  "calls/src/router/forwarded-watch",
]);

/** The files that may have a mechanism, each with the reason why it does not route a call. */
const exceptions: Readonly<Record<Mechanism, Readonly<Record<string, string>>>> = {
  timer: {
    "client/src/connection/connector": "limits the wait for answers before a planned move",
    "client/src/connection/goodbye": "limits how long a client takes to close",
    "client/src/routing/failover": "times requests, to doubt a cluster that makes no progress",
    "edge/src/edge-observer": "changes its upstream only after long, since that costs a snapshot",
    "replica/src/leadership/leader-watch": "starts an election when Suspicion says so",
    "transport/src/peers/peer-link": "defers a failure, and resets Retry on a stable link",
  },
  probe: {},
  backoff: {
    "client/src/routing/held-writes": "its longest delay changes with each refusal",
    "replica/src/peers/relays": "spaces a leader's returns to a relay, in ticks",
    "replica/src/recovery/admission": "slows down by laps over the voters, and not by attempts",
    "replica/src/snapshots/pacing": "rests twice as long as it has worked",
  },
};

const timers = new Set(["every", "inStep", "pause", "sleep", "setTimeout", "setInterval"]);

/**
 * Finds a probe or a backoff in a client or a server, and a timer in a user of the view. Each would
 * be a second opinion of who is alive.
 */
export function livenessBreaches(source: Source): Breach[] {
  const file = fileOf(source);
  return mechanismsIn(source)
    .filter(({ what }) => exceptions[what][file] === undefined)
    .map(({ what, line }) =>
      breach(source.path, line, `a ${what} of its own: use Liveness, Watchdog or Retry`),
    );
}

/** Finds the entries of this file's lists that none of the sources needs. */
export function unusedEntryBreaches(sources: readonly Source[]): Breach[] {
  const byFile = new Map(sources.map((source) => [fileOf(source), source]));
  const has = (file: string, mechanism: string): boolean => {
    const source = byFile.get(file);
    return source !== undefined && mechanismsIn(source).some(({ what }) => what === mechanism);
  };
  const unused = Object.entries(exceptions).flatMap(([mechanism, files]) =>
    Object.keys(files)
      .filter((file) => !has(file, mechanism))
      .map((file) => `${file} has no ${mechanism}: remove its exception`),
  );
  const gone = [...indirectUsers].filter((file) => !byFile.has(file));
  return [...unused, ...gone.map((file) => `${file} does not exist`)].map((what) =>
    breach("test/tidy/liveness.ts", 1, what),
  );
}

/** Returns a source's name in the lists above, or "" if the rule does not apply to it. */
function fileOf({ path }: Source): string {
  const file = ruled.exec(path)?.[1] ?? "";
  return file.startsWith(view) ? "" : file;
}

function mechanismsIn(source: Source): { what: Mechanism; line: number }[] {
  const file = fileOf(source);
  if (file === "") return [];
  const { nodes } = source;
  const isUser =
    indirectUsers.has(file) ||
    nodes.some(({ node }) => viewNames.test(nameOf(node) ?? "") || methodOf(node) === "doubt");
  // A view is given the function with which it probes, and a Retry its timer.
  const given = nodes.filter(
    ({ node }) => node.type === "Property" && ["probe", "after"].includes(nameOf(node.key) ?? ""),
  );
  return nodes.flatMap((placed) => {
    const { start, end } = placed.node;
    const what = mechanismOf(placed, isUser);
    if (what === undefined) return [];
    if (given.some(({ node }) => node.start <= start && end <= node.end)) return [];
    return [{ what, line: source.lineOf(start) }];
  });
}

function mechanismOf(placed: Placed, isUser: boolean): Mechanism | undefined {
  const { node, parent } = placed;
  if (isPower(node)) return isUser || scalesDuration(parent) ? "backoff" : undefined;
  if (isDoubling(placed)) return "backoff";
  if (node.type !== "CallExpression") return undefined;
  const method = methodOf(node);
  // A handler that passes its caller on answers a probe.
  if (method === "members") return nameOf(node.arguments[0]) === "caller" ? undefined : "probe";
  const isTimer =
    method === "after" || method === "inStep" || timers.has(nameOf(node.callee) ?? "");
  return isUser && isTimer ? "timer" : undefined;
}

/** Matches `2 ** failures`. */
function isPower(node: Node): boolean {
  return node.type === "BinaryExpression" && node.operator === "**" && !isLiteral(node.right);
}

/** Matches `minMs * x` and `50 * x`. */
function scalesDuration(node: Node | undefined): boolean {
  return factorsOf(node).some((factor) => isDuration(factor) || isLiteral(factor));
}

/** Matches `delayMs *= 2`, and the product in `Math.min(2 * delayMs, maxMs)`. */
function isDoubling({ node, parent }: Placed): boolean {
  if (node.type === "AssignmentExpression") return node.operator === "*=" && isDuration(node.left);
  const factors = factorsOf(node);
  return methodOf(parent) === "min" && factors.some(isDuration) && factors.some(isAboveOne);
}

function factorsOf(node: Node | undefined): Node[] {
  return node?.type === "BinaryExpression" && node.operator === "*" ? [node.left, node.right] : [];
}

function isDuration(node: Node): boolean {
  const named = node.type === "MemberExpression" ? node.property : node;
  return "name" in named && typeof named.name === "string" && /Ms|Ticks/.test(named.name);
}

function isLiteral(node: Node): boolean {
  return node.type === "Literal";
}

function isAboveOne(node: Node): boolean {
  return node.type === "Literal" && Number(node.value) > 1;
}

function methodOf(node: Node | undefined): string | undefined {
  if (node?.type !== "CallExpression" || node.callee.type !== "MemberExpression") return undefined;
  return nameOf(node.callee.property);
}
