import type { ZoneSettings } from "@meridian/client";
import { type Draw, drawShape } from "../groups/shape.ts";
import { type StageShape, writerRegions } from "../writers/stage.ts";
import type { Plot, Table } from "./history.ts";
import { homeIn } from "./policy.ts";

/** The platform of a run, its first zones, and what may change. */
export interface Layout {
  readonly shape: StageShape;
  readonly clusters: readonly string[];
  /** The one-way delay between servers in different regions. */
  readonly distanceMs: number;
  readonly hasFaults: boolean;
  readonly rounds: number;
  /** Whether the backups follow the whole run. Otherwise they begin at its end. */
  readonly isBackedUpEarly: boolean;
  readonly zones: Table;
  /** Where operators change zones. Not every prefix is a zone at first. */
  readonly prefixes: readonly string[];
  readonly plots: readonly Plot[];
}

type Family = Pick<Layout, "zones" | "prefixes" | "plots">;

/** Draws a layout. It has few zones, so that changes meet each other and each other's remains. */
export function drawLayout(draw: Draw): Layout {
  // Most platforms are small, because every server costs real time.
  const [full, small] = [drawShape(draw), { globalVoters: 1, regionalVoters: 1 }];
  const withGroup = { ...small, groups: full.groups?.slice(0, 1) ?? [] };
  const shape = draw<StageShape>([small, small, withGroup, withGroup, withGroup, full]);
  const groups = (shape.groups ?? []).map(({ cluster }) => cluster);
  const clusters = ["global", ...writerRegions, ...groups];
  const all = drawFamilies(draw, clusters);
  const families = [...new Set([draw(all), draw(all)])];
  const still: Table = [
    { prefix: "/", consistency: "strict" },
    ...clusters.map((cluster) => ({ prefix: stillIn(cluster), ...homeIn(cluster) })),
    { prefix: stillIn("all"), consistency: "eventual" },
  ];
  const bystanders = [draw(writerRegions), draw(["all", "global", ...groups])].map((home): Plot => {
    return {
      root: `${stillIn(home)}/data`,
      use: home === "all" ? "plain" : "full",
      isBystander: true,
    };
  });
  return {
    shape,
    clusters,
    distanceMs: draw([1, 10, 40]),
    hasFaults: draw([false, true]),
    rounds: 6,
    isBackedUpEarly: draw([false, true]),
    zones: [...families.flatMap(({ zones }) => zones), ...still],
    prefixes: families.flatMap(({ prefixes }) => prefixes),
    plots: [...families.flatMap(({ plots }) => plots), ...bystanders],
  };
}

/** The prefix of a cluster's zone that never changes. */
export function stillIn(cluster: string): string {
  return `/still/${cluster}`;
}

function drawFamilies(draw: Draw, clusters: readonly string[]): readonly Family[] {
  const plot = (root: string, use: Plot["use"]): Plot => ({ root, use, isBystander: false });
  const owned = (prefix: string): ZoneSettings => {
    const home = draw([...clusters, ...writerRegions]);
    const promises = writerRegions.includes(home) ? [{}, { acks: 1 }, { residency: [home] }] : [{}];
    return { prefix, ...homeIn(home), ...draw(promises) };
  };
  const nested = (zone: ZoneSettings, uses: readonly Plot["use"][]): Family => {
    const prefixes = [zone.prefix, `${zone.prefix}/inner`];
    const zones = prefixes.slice(0, draw([1, 2])).map((prefix) => ({ ...zone, prefix }));
    return { zones, prefixes, plots: prefixes.map((it) => plot(`${it}/data`, draw(uses))) };
  };
  const residency = draw([{}, { residency: [draw(writerRegions)] }]);
  return [
    nested(owned("/shop"), ["full"]),
    nested(owned("/docs"), ["plain", "plain", "full"]),
    nested({ prefix: "/notes", consistency: "eventual", ...residency }, ["plain"]),
    nested({ prefix: "/votes", consistency: "eventual", conflict: "counter" }, ["counter"]),
    { zones: [owned("/spare")], prefixes: ["/spare"], plots: [plot("/spare", "sparse")] },
    {
      zones: [owned("/jobs")],
      prefixes: ["/jobs", "/jobs/spare"],
      plots: [plot("/jobs/data", "plain"), plot("/jobs/spare", "sparse")],
    },
    {
      zones: [{ prefix: "/users/{region}", ...homeIn("{region}") }],
      prefixes: ["/users/{region}", "/users/apac", "/users/eu-west"],
      plots: [plot("/users/apac/data", "full"), plot("/users/eu-west", draw(["plain", "sparse"]))],
    },
  ];
}
