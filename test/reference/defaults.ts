import { defaultFailover } from "@meridian/backends";
import { electionTiming } from "@meridian/global";
import { planTraces } from "@meridian/metrics";
import { defaultRetention } from "@meridian/region";
import { limitsOf, timingOf } from "@meridian/server";
import { type NodeConfig, singleNode } from "@meridian/server/config";
import { admissionLimits, silentLog } from "@meridian/serving";
import { pageBytesDefault } from "@meridian/storage";

import { read } from "../tidy/repository.ts";
import { nameOf, parse } from "../tidy/syntax.ts";
import { valueText } from "./keys.ts";
import { code } from "./markdown.ts";

type Value = string | number | boolean;

/** Defaults that are described in words: what happens when the key is omitted. */
const behaviours: Readonly<Record<string, string>> = {
  advertise: "its address in `cluster` or `edges`, else `listen`",
  zones: "the [built-in zones](../concepts/zones.md)",
  "zones[].degraded": "`refuse`",
  "zones[].residency": "all regions",
  "zones[].outside": "`routed`",
  "zones[].acks": "`async`",
  "zones[].acksShort": "`wait`",
  "zones[].strictReads": "`owner`",
  "zones[].edge": "`mirror`",
  reads: "`quorum`",
  dataLoss: "`stop`",
  "doors.zookeeper.root": "`/regions/REGION`, with one region",
  "doors.etcd.root": "`/regions/REGION/etcd`, with one region",
  "doors.etcd.advertise": "its `listen`",
  "backend.root": "where `meridian import` would put the data",
  "limits.treeBytes": "derived from the heap limit and the available memory",
  "limits.streamsMax": "unlimited",
  "limits.mirrorBytes": "unlimited",
  "limits.callers": "unlimited",
};

/**
 * The defaults that a node applies after it has read its configuration, as Markdown by key. Each
 * number comes from the code that applies it.
 */
export function runtimeDefaults(): Readonly<Record<string, string>> {
  const config = singleNode({});
  const {
    timeoutMinMs,
    timeoutMaxMs,
    leaderlessMaxMs,
    verifyPauseMs: _,
    streamsMax: _streams,
    admission: _given,
    ...limits
  } = limitsOf(config);
  // A server derives the other limits from its size.
  const { sliceMs, sliceBytes, inFlightBytes, uploadMs, answerMs } = admissionLimits();
  const { tickMs, heartbeatTicks } = timingOf(config);
  return {
    ...behaviours,
    "timeouts.electionMs": electionText(config),
    ...below("timeouts", {
      tickMs,
      heartbeatMs: heartbeatTicks * tickMs,
      sessionMinMs: timeoutMinMs,
      sessionMaxMs: timeoutMaxMs,
      leaderlessMs: leaderlessMaxMs,
      awayMs: defaultRetention.awayMs,
    }),
    ...below("limits", {
      ...limits,
      deletionsMax: defaultRetention.deletionsMax,
      reserveBytes: constant("storage/src/level/level-storage.ts", "reserveBytesDefault"),
      historyBytes: pageBytesDefault,
    }),
    ...below("limits.admission", { sliceMs, sliceBytes, inFlightBytes, uploadMs, answerMs }),
    ...below("backendPolicy", defaultFailover),
    ...below("doors.etcd", {
      progressMs: constant("doors/src/etcd/service.ts", "defaultProgressMs"),
    }),
    ...below("tokens.issuers[]", {
      groupsClaim: constant("security/src/tokens/signed-tokens.ts", "groupsClaim"),
    }),
    ...below("traces", {
      sample: planTraces({ endpoint: "http://collector" }, {}, silentLog)?.sample,
    }),
  };
}

function electionText(config: NodeConfig): string {
  const timings = [timingOf(config), electionTiming(0), electionTiming(1), electionTiming(2)];
  const [regional, primary, secondary, witness] = timings.map(({ electionTicks, tickMs }) => {
    return code(String(electionTicks * tickMs));
  });
  const global = `${primary}, ${secondary} and ${witness}`;
  return `${regional} in a region, and ${global} for the global sites, in order`;
}

function below(parent: string, values: object): Readonly<Record<string, string>> {
  const entries = Object.entries(values as Record<string, Value | undefined>);
  return Object.fromEntries(
    entries.flatMap(([key, value]) => {
      return value === undefined ? [] : [[`${parent}.${key}`, valueText(key, value)]];
    }),
  );
}

/** Reads a default that its file does not export: `name = "text"` or `name = 48 * 1024`. */
function constant(file: string, name: string): Value {
  const { nodes, text } = parse(read(`packages/${file}`));
  const [value] = nodes.flatMap(({ node }) => {
    if (node.type === "AssignmentPattern" && nameOf(node.left) === name) return [node.right];
    return node.type === "VariableDeclarator" && nameOf(node.id) === name ? (node.init ?? []) : [];
  });
  if (value?.type === "Literal" && typeof value.value === "string") return value.value;
  const factors = text.slice(value?.start ?? 0, value?.end ?? 0).split("*");
  const product = factors.reduce((sum, factor) => sum * Number(factor.replaceAll("_", "")), 1);
  if (product > 0) return product;
  throw new Error(`packages/${file} has no constant ${name}`);
}
