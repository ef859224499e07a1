import type { FleetStatus } from "@meridian/admin";
import { InputError } from "@meridian/input";

import { groupOf } from "../plan/placed-platform.ts";
import type { Scenario } from "./scenario.ts";

/** Values of scenario variables, such as `$primary`, on one platform. */
export type Names = Readonly<Record<string, string>>;

/**
 * Resolves the variables that make scenarios portable: the leading region (`$primary`), its leader
 * (`$leader`), two other regions with their own clusters (`$region` and `$other`) and an edge
 * (`$edge`). With groups, `$zone` is a zone of `$group`, led from `$home` and not from `$away`.
 */
export function namesOf(fleet: FleetStatus): Names {
  const { clusters, nodes } = fleet;
  const cluster = clusters["global"] ?? Object.values(clusters)[0];
  const { leader = "", leaderRegion: primary = "" } = cluster ?? {};
  const regional = nodes.filter(({ role }) => role === "regional-voter").map((node) => node.region);
  const sites = nodes.filter((it) => it.cluster === "global" || groupOf(it) !== undefined);
  const others = regional.filter((region) => region !== primary);
  // Prefer a region without voters of groups, because its loss affects no other region.
  const region =
    others.find((name) => sites.every((it) => it.region !== name)) ?? others[0] ?? primary;
  const other = others.find((name) => name !== region) ?? primary;
  const edges = nodes.filter(({ role }) => role === "edge");
  const edge = (edges.find((node) => node.region === region) ?? edges[0])?.node;
  const group = namesOfGroup(fleet, regional);
  return { primary, leader, region, other, ...(edge === undefined ? {} : { edge }), ...group };
}

function namesOfGroup(fleet: FleetStatus, regions: readonly string[]): Names {
  const groups = spreadGroups(fleet);
  const zone = fleet.zones?.find(({ home }) => groups.includes(home));
  if (zone === undefined) return {};
  const home = fleet.clusters[zone.home]?.leaderRegion ?? "";
  const away = regions.find((name) => name !== home) ?? home;
  return { group: zone.home, zone: zone.prefix, home, away };
}

/** The groups with several sites, which survive the loss of one. Omits the global tier. */
export function spreadGroups({ nodes }: FleetStatus): readonly string[] {
  const spread = nodes.filter(({ cluster, region }) => {
    return nodes.some((other) => other.cluster === cluster && other.region !== region);
  });
  return [...new Set(spread.flatMap((node) => groupOf(node) ?? []))];
}

/**
 * Substitutes variables in a scenario. Shell commands get them from the environment instead.
 * @throws {InputError} if the platform lacks a part that the scenario needs.
 */
export function withNames(scenario: Scenario, names: Names): Scenario {
  checkLinks(scenario, names);
  const fill = (value: unknown, key: string): unknown => {
    if (typeof value === "string") {
      return key === "run" || key === "succeeds" ? value : filled(value, names);
    }
    if (Array.isArray(value)) return value.map((each) => fill(each, key));
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, each]) => [name, fill(each, name)]),
    );
  };
  return fill(scenario, "") as Scenario;
}

/** Rejects network faults on a single-region platform, where the run would pass vacuously. */
function checkLinks({ steps, end }: Scenario, { region, other }: Names): void {
  const fault = (["partition", "delay"] as const).find((each) => {
    return [...steps, ...end].some((step) => step[each] !== undefined);
  });
  if (fault === undefined || region !== other) return;
  throw new InputError(
    `\`${fault}\` requires a platform with several regions; this one has only ${region}`,
  );
}

function filled(text: string, names: Names): string {
  return text.replaceAll(/\$([a-z]+)/g, (whole, name: string) => {
    const value = names[name] ?? "";
    if (value !== "") return value;
    if (["group", "zone", "home", "away"].includes(name)) {
      const need = "requires a zone in a group with several sites";
      throw new InputError(`${whole} ${need}; try \`meridian dev --profile groups\``);
    }
    throw new InputError(
      `${whole}: not found on this platform; available names: ${Object.keys(names).join(", ")}`,
    );
  });
}
