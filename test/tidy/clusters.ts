import type { Node } from "oxc-parser";
import { type Breach, breach } from "./repository.ts";
import { type Source, nameOf } from "./syntax.ts";

/** The packages that route, store or serve data. Tools may name the global tier to a person. */
const dataPackages = [
  "backends",
  "calls",
  "client",
  "control",
  "management",
  "doors",
  "edge",
  "global",
  "region",
  "replica",
  "routing",
  "server",
  "serving",
  "tree",
  "zones",
  "zoning",
];
const dataPath = new RegExp(`^packages/((${dataPackages.join("|")})/src/.*)\\.ts$`);

/** The files that treat the global tier specially, mostly as the keeper of the system tables. */
const exempt: ReadonlySet<string> = new Set([
  "client/src/changes/changes",
  "client/src/connection/pipeline",
  "doors/src/etcd/door",
  "region/src/provisional/settler",
  "region/src/regional-member",
  "region/src/table-handover",
  "replica/src/mirrors/early-writes",
  "routing/src/directory",
  "server/src/config/group-rules",
  "server/src/config/schema",
  "server/src/data/later-history",
  "server/src/node/platform-identity",
  "server/src/node/tier-options",
  "serving/src/earlier-clients",
  "control/src/platform/group-changes",
  "serving/src/clusters/other-clusters",
  "control/src/platform/region-obstacles",
  "serving/src/writes/zone-sites",
  "tree/src/records/records",
  "tree/src/earlier/whole-copies",
  "tree/src/groups/holding",
  "tree/src/remote/mirror",
  "tree/src/state",
  "tree/src/zones/founding",
  "tree/src/zones/growth",
  "tree/src/zones/zone-fit",
  "zones/src/schema",
]);

/**
 * Finds comparisons with the global tier's name. Code that takes every other cluster for a region
 * fails silently on a group.
 */
export function clusterNameBreaches(source: Source): Breach[] {
  const [, file] = dataPath.exec(source.path) ?? [];
  if (file === undefined || exempt.has(file)) return [];
  return source.nodes.flatMap(({ node }) => {
    if (node.type !== "BinaryExpression" || !/^[!=]==$/.test(node.operator)) return [];
    const sides = [node.left, node.right];
    if (!sides.some(isGlobalName) || sides.some(isTier)) return [];
    const what = "compares a cluster's name: ask `isGroup`, or who owns the path";
    return [breach(source.path, source.lineOf(node.start), what)];
  });
}

function isGlobalName(node: Node): boolean {
  if (node.type === "Literal") return node.value === "global";
  return ["globalCluster", "GLOBAL"].includes(nameOf(node) ?? "");
}

/** The members of all groups have the tier `global`. */
function isTier(node: Node): boolean {
  if (node.type === "ChainExpression") return isTier(node.expression);
  if (node.type === "CallExpression") return isTier(node.callee);
  return (nameOf(node.type === "MemberExpression" ? node.property : node) ?? "").startsWith("tier");
}
