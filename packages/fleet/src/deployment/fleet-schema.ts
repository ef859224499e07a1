import { parseAddress } from "@meridian/input";
import {
  failbackSchema,
  filePath,
  nodeConfigSchema,
  pathSchema,
  type ZoneConfig,
} from "@meridian/server/config";
import * as z from "zod";

import { type BackupPlan, backupSchema } from "./backup/schema.ts";

/**
 * Settings for a group of nodes: the keys below, and every node configuration key that the fleet
 * does not derive. The node's own schema validates those keys after merging.
 */
export interface Settings {
  /** host:port at which other nodes and clients reach the node. */
  readonly address?: string | undefined;
  /** host:port for callers in specific regions, by region. */
  readonly addressFrom?: Readonly<Record<string, string>> | undefined;
  /** Directory of the certificates on each machine, or "off" for plain text. */
  readonly certificates?: string | undefined;
  /** With "accept", nodes that use TLS also accept plain-text connections. */
  readonly plain?: "accept" | undefined;
  /** A node's data directory. */
  readonly data?: string | undefined;
  readonly [key: string]: unknown;
}

/** A region's own cluster and its edges, and settings for all nodes in the region. */
interface RegionPlan extends Settings {
  readonly voters: number;
  readonly observers: number;
  readonly edges: number;
}

/** The voters of one site of a group, all in one region. */
interface SitePlan {
  readonly region: string;
  readonly voters: number;
}

/** The sites of a group, such as the global tier. */
export interface GroupPlan {
  readonly primary: SitePlan;
  readonly secondary?: SitePlan | undefined;
  /** A third site of full voters, in the place of witnesses. */
  readonly tertiary?: SitePlan | undefined;
  /** The `doors` setting of the voters. */
  readonly doors?: unknown;
  /** One region for each witness. */
  readonly witnesses?: readonly string[] | undefined;
  readonly failback?: { readonly dwellMs: number } | undefined;
}

/** The contents of a fleet file: a whole platform, and settings for all of its nodes. */
export interface FleetDocument extends Settings {
  readonly platform: string;
  readonly address: string;
  readonly certificates: string;
  readonly data: string;
  readonly global?: GroupPlan | undefined;
  readonly groups?: Readonly<Record<string, GroupPlan>> | undefined;
  readonly regions: Readonly<Record<string, RegionPlan>>;
  readonly zones?: readonly ZoneConfig[] | undefined;
  readonly backup?: BackupPlan | undefined;
  /** Settings for individual sets, by name. */
  readonly sets: Readonly<Record<string, Settings>>;
  /** Settings for individual nodes, by name. */
  readonly nodes: Readonly<Record<string, Settings>>;
}

/** Node configuration keys that are derived from the layout of the fleet. */
const derivedKeys = new Set([
  ..."node region role group memberOf failback advertise".split(" "),
  ..."cluster global groups regions edges zones".split(" "),
]);
/** Keys that a fleet file passes on to its nodes. New node keys are included automatically. */
export const passedKeys: readonly string[] = Object.keys(
  (nodeConfigSchema as unknown as z.ZodObject).shape,
).filter((key) => !derivedKeys.has(key));

const name = z
  .string()
  .refine(
    (text) => /^[a-z0-9](?:[a-z0-9-]{0,30}[a-z0-9])?$/.test(text),
    "a name of lower-case letters, digits and dashes (at most 32)",
  )
  .meta({ title: "name" });
/** The expected form of a path with placeholders, for messages. */
export const namesForm = "a path in which only {node}, {set} and {region} are used as placeholders";
/** Whether a path contains only placeholders that the fleet substitutes. */
export const hasKnownNames = (text: string): boolean => !/\{(?!(?:node|set|region)\})/.test(text);
const certificatesForm = "off, or the directory of the certificates";
const isNoWord = (text: string): boolean =>
  text === "off" ||
  !/^(?:off|no|none|false|disabled|on|yes|true|enabled|required|auto)$/i.test(text);
const template = z
  .string()
  .refine(
    (text) => parseAddress(text.replace(/\{(?:node|set|region)\}/g, "x")) !== undefined,
    "host:port, such as {node}.example.net:7400",
  )
  .meta({ title: "host:port" });
const count = (least: number, most: number) => z.int().min(least).max(most);
const site = z.strictObject({
  region: name.describe("Region of the voters."),
  voters: count(1, 9).default(5).describe("Number of voters."),
});
const group = z.strictObject({
  primary: site.describe("Site that normally leads."),
  secondary: site.describe("Site that takes over if the primary is lost."),
  tertiary: site.optional().describe("Third site, in the place of `witnesses`."),
  witnesses: z
    .array(name)
    .min(1)
    .max(9)
    .optional()
    .describe("Region of each witness. A witness votes, and its log holds strict values."),
  failback: failbackSchema.optional(),
  doors: z.unknown().optional().describe("The setting `doors` of these voters."),
});
const address = template.describe(
  "Address at which a node is reached, such as `{node}.example.net:7400`.",
);
const data = filePath.refine(hasKnownNames, namesForm).describe("Data directory of a node.");
const certificates = pathSchema(certificatesForm)
  .refine(isNoWord, certificatesForm)
  .describe(
    "Directory with `ca.pem`, `NODE.pem` and `NODE.key` on each machine, or `off` for plain text.",
  );
const caller = z
  .string()
  .refine((text) => /^(?:\{region\}|[a-z0-9][a-z0-9.-]*)$/.test(text), "a region, or {region}")
  .meta({ title: "region" });
const settings = {
  ...Object.fromEntries(passedKeys.map((key) => [key, z.unknown().optional()])),
  address: address.optional(),
  addressFrom: z
    .record(caller, template)
    .optional()
    .describe(
      "Addresses that replace `address` for callers in the named regions. The key `{region}` " +
        "means the node's own region.",
    ),
  certificates: certificates.optional(),
  plain: z
    .literal("accept")
    .optional()
    .describe("Short for `tls.plain`: nodes also accept plain-text connections."),
  data: data.optional(),
};

/** Schema of the fleet file. Zones and settings are validated with each node's configuration. */
export const fleetSchema: z.ZodType<FleetDocument> = z
  .strictObject({
    platform: name.describe("Name of the platform, which is part of every certificate's identity."),
    ...settings,
    address,
    data: data.default("/var/lib/meridian/{node}"),
    certificates: certificates.default("/etc/meridian/certificates"),
    global: group
      .optional()
      .describe("The global tier, which orders strict writes. Required with several regions."),
    groups: z
      .record(name, group.partial({ secondary: true }))
      .optional()
      .describe("Further homes for strict zones, by name. One with only a primary adds capacity."),
    regions: z
      .record(
        name,
        z.strictObject({
          voters: count(1, 9).default(3).describe("Number of voters."),
          observers: count(0, 50)
            .default(0)
            .describe("Number of observers: members that do not vote."),
          edges: count(0, 200).default(0).describe("Number of edges: in-memory read replicas."),
          ...settings,
        }),
      )
      .default({})
      .describe("The regional clusters, by region. Without `global`, one is required."),
    zones: z
      .array(z.custom<ZoneConfig>((value) => typeof value === "object"))
      .optional()
      .describe("Initial zones, as in a node's configuration."),
    backup: backupSchema
      .optional()
      .describe("A continuous backup, for which `fleet render` writes an agent in each region."),
    sets: z
      .record(z.string(), z.strictObject(settings))
      .default({})
      .describe("Settings for a set: the nodes of one role in one region, such as `eu-west-edge`."),
    nodes: z
      .record(z.string(), z.strictObject(settings))
      .default({})
      .describe("Settings for individual nodes, such as `eu-west-1`."),
  })
  .superRefine((fleet, context) => {
    const say = (path: (string | number)[], message: string): void => {
      context.addIssue({ code: "custom", path, message, params: { rule: true } });
    };
    const regions = Object.keys(fleet.regions);
    for (const [path, message] of layoutFaults(fleet)) say([...path], message);
    if (regions.includes("global")) say(["regions", "global"], "is reserved for the global tier");
    if (regions.length > 1 && fleet.global === undefined) {
      say(["regions"], "a platform with several regions requires a global tier: add `global`");
    }
    for (const [each, { secondary, failback }] of Object.entries(fleet.groups ?? {})) {
      const at = ["groups", each];
      if (each === "global") say(at, "is reserved for the global tier: choose another name");
      else if (fleet.global === undefined) say(at, "a group requires a global tier: add `global`");
      if (failback !== undefined && secondary === undefined) {
        say([...at, "failback"], "requires a secondary: add one, or remove this key");
      }
    }
  });

/** Finds what a fleet without regions, or a group with a third site, lacks. */
function* layoutFaults(fleet: FleetDocument): Iterable<[path: readonly string[], message: string]> {
  const { global, groups, regions } = fleet;
  if (Object.keys(regions).length === 0) {
    const none = "applies to regional clusters, and there is none";
    if (global === undefined) yield [["regions"], "must list at least one region"];
    else if (fleet["doors"]) yield [["doors"], `${none}: move it into \`global\``];
    else if (fleet["backend"]) yield [["backend"], `${none}: add one under \`regions\``];
  }
  if (global && !global.witnesses && !global.tertiary) {
    yield [["global"], "needs a third site for its quorum: add `witnesses` or `tertiary`"];
  }
  for (const [each, plan] of Object.entries({ ...groups, global })) {
    if (!plan?.tertiary || !plan.witnesses) continue;
    const at = [...(each === "global" ? [] : ["groups"]), each, "tertiary"];
    yield [at, "takes the place of `witnesses`: remove one of the two"];
  }
}
