import {
  type Bounds,
  forecastFleet,
  type GrowingNode,
  type Measure,
  type Trend,
} from "@meridian/fleet/growth";
import { bytesOf, counted } from "@meridian/input";
import { shell } from "@meridian/zones";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** Options for `meridian plan grow`. */
export interface GrowOptions extends PlatformChoice {
  /** Limits, such as `nodes=1000000`. */
  readonly limit?: readonly string[];
  /** Fails if a limit is reached within this many milliseconds. */
  readonly within?: number;
  readonly output: Output;
}

type NodeTrend = Trend & { readonly node: string };

const measures: readonly Measure[] = [
  "tree",
  "heap",
  "nodes",
  "data",
  "memory",
  "disk",
  "operations",
  "processor",
];
/** Metrics whose limit may be given with a size unit. */
const inBytes: readonly string[] = ["tree", "heap", "data", "memory", "disk"];
const assumptions = [
  "writes that add data are refused at the limits of tree, heap and disk",
  "each measure follows a line, for at most ten times the length of its history",
  "new znodes have paths and access lists like the present ones",
  "a process can use the memory of its machine or container, and one CPU core",
];

/**
 * `meridian plan grow`: shows which node reaches each limit first, and when. Exits with code 1 if a
 * limit would be reached too soon, and with code 8 if a forecast is not known.
 */
export async function grow(options: GrowOptions): Promise<ExitCode> {
  const bounds = boundsOf(options.limit ?? []);
  const found = await forecastFleet(accessTo(options), bounds);
  const trends = found.flatMap(({ node, found: known }) => {
    return (known?.trends ?? []).map((trend): NodeTrend => ({ node, ...trend }));
  });
  const unknown = whyUnknown(found, options.within);
  if (options.output === "json")
    await printJson({ nodes: found.map(jsonOf), assumptions, unknown });
  else {
    if (trends.length > 0) await print(textOf(trends));
    for (const reason of unknown) note(`not known: ${reason}`);
  }
  const untilMs = Date.now() + (options.within ?? -Infinity);
  if (trends.some(({ metMs = Infinity }) => metMs < untilMs)) return exitCodes.failure;
  return unknown.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function boundsOf(limits: readonly string[]): Bounds {
  return Object.fromEntries(
    limits.map((limit) => {
      const [measure = "", value = ""] = limit.split("=").map((part) => part.trim());
      const isKnown = measures.some((each) => each === measure);
      if (isKnown && /^\d+(\.\d+)?$/.test(value)) return [measure, Number(value)];
      const bytes = inBytes.includes(measure) ? bytesOf(value) : undefined;
      if (bytes !== undefined) return [measure, bytes];
      throw usageError(
        shell`--limit ${limit}: ` + `expected MEASURE=NUMBER, with ${measures.join(", ")}`,
      );
    }),
  );
}

/** Says which forecasts are missing, in one sentence per reason. */
export function whyUnknown(nodes: readonly GrowingNode[], withinMs: number = 0): readonly string[] {
  const reasonOf = ({ found }: GrowingNode): string | undefined => {
    if (found === undefined) return "not responding";
    if (found.trends.length === 0) return "less than a day of history; a forecast requires one";
    return found.horizonMs < withinMs
      ? "the history is shorter than a tenth of --within"
      : undefined;
  };
  return [...new Set(nodes.flatMap((node) => reasonOf(node) ?? []))].map((reason) => {
    const names = nodes.filter((node) => reasonOf(node) === reason).map(({ node }) => node);
    return `${names.length > 3 ? counted(names.length, "node") : names.join(", ")}: ${reason}`;
  });
}

function jsonOf({ node, found }: GrowingNode): object {
  return { node, reachable: found !== undefined, ...found };
}

/**
 * For each metric, shows the node that will reach its limit first or, if none will, the node with
 * the worst value.
 */
export function textOf(trends: readonly NodeTrend[]): string {
  const rows = measures.flatMap((measure) => {
    const own = trends.filter((trend) => trend.measure === measure);
    // The disk metric counts free bytes, so lower is worse.
    const direction = measure === "disk" ? -1 : 1;
    const [first] = own.toSorted((a, b) => {
      return (a.metMs ?? Infinity) - (b.metMs ?? Infinity) || direction * (b.now - a.now);
    });
    if (first === undefined) return [];
    const { node, now, perDay, limit, metMs } = first;
    const sign = perDay < 0 ? "-" : "+";
    const change = `${sign}${amount(measure, Math.abs(perDay))}`;
    const bound = limit === undefined ? "" : amount(measure, limit);
    const day = metMs === undefined ? "" : new Date(metMs).toISOString().slice(0, 10);
    return [[measure, node, amount(measure, now), change, bound, day]];
  });
  const told = assumptions.map((assumption) => `- ${assumption}\n`).join("");
  return `${table(["WHAT", "AT", "NOW", "A DAY", "LIMIT", "DATE"], rows)}\nAssumptions:\n${told}`;
}

function amount(measure: Measure, value: number): string {
  switch (measure) {
    case "tree":
    case "heap":
    case "data":
    case "memory":
    case "disk":
      return `${(value / 1e6).toFixed(1)} MB`;
    case "nodes":
      return value.toFixed(0);
    case "operations":
      return `${value.toFixed(1)}/s`;
    case "processor":
      return `${(value * 100).toFixed(1)} %`;
  }
}
