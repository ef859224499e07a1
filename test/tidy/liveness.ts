import type { Node } from "oxc-parser";
import { type Breach, breach } from "./repository.ts";
import { type Source, nameOf } from "./syntax.ts";

/** The files that depend on who is alive and who leads. They ask `transport/src/liveness`. */
export const viewUsers: readonly string[] = [
  "client/src/changes/follower",
  "client/src/connection/attempts",
  "client/src/connection/circuit-breaker",
  "client/src/connection/cut-off",
  "client/src/connection/lost-regions",
  "client/src/connection/node-stream",
  "client/src/routing/topology-source",
  "client/src/watch/watch",
  "doors/src/etcd/forwarding/call-line",
  "doors/src/etcd/forwarding/owner-lines",
  "doors/src/node/cluster-stream",
  "doors/src/node/request-router",
  "region/src/partition-monitor",
  "replica/src/health/site-pace",
  "server/src/router/forwarded-watch",
  "server/src/router/router",
  "serving/src/changes/change-follower",
  "serving/src/platform/other-clusters",
].map((file) => `packages/${file}.ts`);

const timers = new Set(["every", "inStep", "pause", "sleep", "setTimeout", "setInterval"]);

/** Finds a timer, a probe or a backoff in a user of the view. Each would be a second opinion. */
export function livenessBreaches(source: Source): Breach[] {
  const { path, nodes } = source;
  if (!viewUsers.includes(path)) return [];
  // A view is given the function with which it probes.
  const given = nodes.filter(
    ({ node }) => node.type === "Property" && nameOf(node.key) === "probe",
  );
  return nodes.flatMap(({ node }) => {
    const what = mechanismOf(node);
    if (what === undefined) return [];
    if (given.some((it) => it.node.start <= node.start && node.end <= it.node.end)) return [];
    return [
      breach(path, source.lineOf(node.start), `${what} of its own: use Liveness, Vigil or Retry`),
    ];
  });
}

function mechanismOf(node: Node): string | undefined {
  if (node.type === "BinaryExpression")
    return node.operator === "**" && node.right.type !== "Literal" ? "a backoff" : undefined;
  if (node.type !== "CallExpression") return undefined;
  const { callee } = node;
  const method = callee.type === "MemberExpression" ? nameOf(callee.property) : undefined;
  if (method === "after" || method === "inStep" || timers.has(nameOf(callee) ?? ""))
    return "a timer";
  return method === "members" ? "a probe" : undefined;
}
