import { conflictPolicies } from "@meridian/merge";
import { defaultReplicate } from "@meridian/tree";
import * as z from "zod";

import { pathPrefix } from "./path-schema.ts";
import type { ZoneConfig } from "./settings.ts";
import { name } from "./value-schema.ts";

const written = z.strictObject({
  prefix: pathPrefix.describe(
    "Root of the zone. The longest matching prefix applies. It may contain `{region}`.",
  ),
  consistency: z
    .enum(["strict", "regional", "eventual"])
    .describe("Where writes are ordered: in a group, in the home region, or in any region."),
  home: z
    .string()
    .default("")
    .describe(
      "Regional zones: a region, or `{region}`. Strict zones: a group, by default `global`.",
    ),
  conflict: z
    .enum(conflictPolicies)
    .default("lww")
    .describe("Eventual zones: how concurrent writes from different regions are resolved."),
  priority: z
    .array(name)
    .min(1)
    .optional()
    .describe("With `conflict: region-priority`: regions, highest priority first."),
  degraded: z
    .enum(["refuse", "provisional"])
    .optional()
    .describe(
      "Strict zones: whether a partitioned region refuses writes or accepts them " +
        "provisionally.",
    ),
  replicate: z
    .union([z.enum(["all", "none"]), z.array(name)], "all, none or a list of regions")
    .optional()
    .describe(
      "Regions whose mirrors serve reads; all by default. A strict zone with a home defaults " +
        "to none, and no other region stores it.",
    ),
  residency: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe("Regions that may store the data."),
  outside: z
    .enum(["routed", "refused"])
    .optional()
    .describe("With `residency`: whether callers in other regions are routed there or refused."),
  acks: z
    .union(
      [z.enum(["async", "all"]), z.int().min(1).max(1_000)],
      "async, all or a number of regions",
    )
    .optional()
    .describe(
      "Regional and eventual zones: number of other regions that must persist a write before it " +
        "is acknowledged.",
    ),
  acksShort: z
    .enum(["fail", "wait"])
    .optional()
    .describe(
      "If too few regions are reachable for `acks`: fail at once, or wait until the deadline.",
    ),
  strictReads: z
    .enum(["owner", "local"])
    .transform((server) => (server === "owner" ? undefined : server))
    .optional()
    .describe(
      "Who serves the strict reads of a strict zone: its owner, or the regions in `replicate`.",
    ),
  edge: z
    .enum(["mirror", "on-demand", "none"])
    // Omit the default value, as the zone table does.
    .transform((copies) => (copies === "mirror" ? undefined : copies))
    .optional()
    .describe(
      "What edges replicate: everything, only the data that their clients read, or nothing.",
    ),
});

/** One entry of `zones` in a node's configuration. */
export const zoneSchema: z.ZodType<ZoneConfig> = written.transform((zone) => {
  const { consistency, home, degraded = "refuse" } = zone;
  return {
    ...zone,
    replicate: zone.replicate ?? defaultReplicate({ consistency, home, degraded }),
  };
});
