import type { TraceSettings } from "@meridian/metrics";
import type { TokenSettings } from "@meridian/security";
import { globalCluster, parseZones } from "@meridian/tree";
import { logLevels } from "@meridian/wire/log-levels";
import * as z from "zod";

import { backendPolicySchema, backendsSchema, unmatchedRoots } from "./backend-schema.ts";
import { type StoreConfig, storesSchema } from "./stores-schema.ts";
import { doorsSchema } from "./doors-schema.ts";
import { limitsSchema, timeoutsSchema } from "./limits-schema.ts";
import { filePath } from "./path-schema.ts";
import { roles, tierOf, type Role } from "./role.ts";
import type {
  BackendConfig,
  BackendPolicy,
  DoorsConfig,
  Limits,
  LogLevel,
  Member,
  MetricsConfig,
  NodeTls,
  Timeouts,
  ZoneConfig,
} from "./settings.ts";
import { rulesOfTiming } from "./timing.ts";
import { tlsSchema } from "./tls-schema.ts";
import { tokensSchema } from "./token-schema.ts";
import { address, name, reachable } from "./value-schema.ts";
import { zoneFaults } from "./zone-rules.ts";
import { zoneSchema } from "./zone-schema.ts";
import { failbackSchema, rulesOfGroups } from "./group-rules.ts";

/** A node's configuration as written in the file, before optional keys and paths are resolved. */
export interface NodeDocument {
  readonly node: string;
  readonly region: string;
  readonly role: Role;
  readonly group?: string | undefined;
  /** The node's group, unless that is the global tier. */
  readonly memberOf?: string | undefined;
  /** Returns the lead to the primary after it has been current for `dwellMs`. Off by default. */
  readonly failback?: { readonly dwellMs: number } | undefined;
  readonly listen: string;
  /** Address to listen on if the address in `listen` is not assigned to this machine. */
  readonly listenFallback?: string | undefined;
  readonly advertise?: string | undefined;
  readonly data?: string | undefined;
  /** Members of the node's own Raft group, including the node itself; empty for an edge. */
  readonly cluster: readonly Member[];
  /** Seed members of the global tier. */
  readonly global: readonly Member[];
  /** Seed members of the other groups, by name. */
  readonly groups?: Readonly<Record<string, readonly Member[]>> | undefined;
  /** Seed members of the regional clusters, with the regions in order of preference. */
  readonly regions: Readonly<Record<string, readonly Member[]>>;
  /** Edges that clients may be directed to. */
  readonly edges: readonly Member[];
  readonly zones?: readonly ZoneConfig[] | undefined;
  /**
   * How a leader ensures that a strict read is not stale: by contacting a quorum (the default), or
   * by a lease, which assumes bounded clock drift. A lease needs the setting on the leader and on
   * a quorum of voters.
   */
  readonly reads?: "quorum" | "lease" | undefined;
  /**
   * The action to take if a known member has lost its data: `stop` (the default), or `rejoin` its
   * cluster automatically as a new member.
   */
  readonly dataLoss?: "stop" | "rejoin" | undefined;
  readonly doors: DoorsConfig;
  /** The stores that the node creates, if it leads the cluster that has their table. */
  readonly stores?: Readonly<Record<string, StoreConfig>> | undefined;
  /** External systems that store parts of the region's tree, in order of preference. */
  readonly backend?: readonly BackendConfig[] | undefined;
  readonly backendPolicy?: BackendPolicy | undefined;
  /** The node's certificates. "off" chooses plaintext, which only loopback has by default. */
  readonly tls?: NodeTls | "off" | undefined;
  /** Key file for encryption at rest. If undefined, data is stored unencrypted. */
  readonly encryption?: { readonly keys: string } | undefined;
  /** Token authentication settings. If undefined, the node accepts no tokens. */
  readonly tokens?: TokenSettings | undefined;
  /** HTTP listener for `/metrics`, `/livez` and `/readyz`; disabled if undefined. */
  readonly metrics?: MetricsConfig | undefined;
  /** Trace destination and sampling rate; tracing is disabled if undefined. */
  readonly traces?: TraceSettings | undefined;
  readonly timeouts: Timeouts;
  readonly limits: Limits;
  readonly log: { readonly level: LogLevel };
}

const webAddress = z
  .string()
  .refine(
    (text) => URL.canParse(text) && /^https?:$/.test(new URL(text).protocol),
    "an address such as http://127.0.0.1:4318",
  )
  .meta({ title: "URL" });

const member = z
  .strictObject({
    node: name.describe("Name of the member."),
    region: name.describe("Region of the member."),
    role: z.enum(roles).describe("Role of the member."),
    group: name.optional().describe("Site of a global voter or witness."),
    address: reachable.describe("Address at which nodes and clients reach the member."),
    addressFrom: z
      .record(name, reachable)
      .default({})
      .describe("Addresses that replace `address` for callers in the named regions."),
  })
  .meta({ title: "member" });

const encryption = z.strictObject({
  keys: filePath.describe("Key file from `meridian certs key`. The first key encrypts new data."),
});

const metrics = z.strictObject({
  listen: address.describe("Address to listen on."),
  certificates: z
    .enum(["required", "off"])
    .optional()
    .describe(
      "Whether all paths need HTTPS and a client certificate, or none. By default `/metrics` " +
        "does, if the node has `tls` and `listen` is not loopback.",
    ),
});

const traces = z.strictObject({
  endpoint: webAddress
    .optional()
    .describe("Collector that accepts OTLP over HTTP. Defaults to `OTEL_EXPORTER_OTLP_ENDPOINT`."),
  sample: z.number().min(0).max(1).optional().describe("Fraction of operations to trace."),
});

const log = z.strictObject({
  level: z
    .enum(logLevels)
    .default("info")
    .describe("Minimum severity to log. `meridian log-level` changes it until the next start."),
});

const members = z.array(member).default([]);

/** The keys of node and fleet files whose empty value means "none". No other key may be empty. */
export const mayBeEmpty: readonly RegExp[] = [
  /^zones(?:\[\d+\]\.(?:home|replicate))?$/,
  /(?:^|\.)tokens\.(?:issuers|admins)$/,
];

/** The lists of members in a node's file. A platform may lack each kind of member. */
export const memberLists: RegExp = /^(?:cluster|global|edges|(?:regions|groups)\.[^[]+)$/;

/**
 * Schema of the whole file: every key with its documentation, and the cross-key validation rules.
 */
export const nodeConfigSchema: z.ZodType<NodeDocument> = z
  .strictObject({
    node: name.describe("Name of this node."),
    region: name.describe("Region of this node. The name `global` is reserved."),
    role: z
      .enum(roles)
      .describe("Role of this node, which determines its tier and whether it votes."),
    group: name
      .optional()
      .describe("Its site, such as `primary`. Required for global voters and witnesses only."),
    memberOf: name
      .optional()
      .describe("Group of a global voter or witness. Defaults to the global tier."),
    failback: failbackSchema.optional(),
    listen: address.describe("Address to listen on for clients and other nodes."),
    listenFallback: address
      .optional()
      .describe(
        "Address to listen on if the `listen` address is not assigned to this machine, " +
          "for example behind NAT.",
      ),
    advertise: reachable.optional().describe("Address at which nodes and clients reach this node."),
    data: filePath.optional().describe("Data directory. Required, except on edges."),
    cluster: members.describe(
      "Members of this node's Raft cluster, including itself. Required, except on edges.",
    ),
    global: members.describe("Members of the global tier, used as seeds."),
    groups: z
      .record(name, z.array(member))
      .optional()
      .describe(
        "Members of further groups by name. The global tier adds those that it finds here.",
      ),
    regions: z
      .record(name, z.array(member))
      .default({})
      .describe(
        "Members of the regional clusters by region, used as seeds. An edge needs at least one " +
          "region, and prefers them in this order.",
      ),
    edges: members.describe("Edges that clients may be directed to."),
    zones: z
      .array(zoneSchema)
      .optional()
      .describe("Initial zones of a new platform. Change them later with `meridian zone`."),
    reads: z
      .enum(["quorum", "lease"])
      .optional()
      .describe(
        "How the leader confirms strict reads. `lease` saves a round trip, but needs clocks that " +
          "run at the same rate. It takes effect once the leader and a quorum of voters have it.",
      ),
    dataLoss: z
      .enum(["stop", "rejoin"])
      .optional()
      .describe("Whether a member that has lost its data stops, or rejoins as a new member."),
    doors: doorsSchema
      .default({})
      .describe(
        "Listeners for unmodified ZooKeeper and etcd clients. Not supported on edges or witnesses.",
      ),
    stores: storesSchema
      .optional()
      .describe("Stores that the platform creates if it lacks them, by name. None is changed."),
    backend: backendsSchema
      .optional()
      .describe(
        "External systems that store part of the region's tree, in order of preference: one map, " +
          "or a list of up to 16. Regional nodes only.",
      ),
    backendPolicy: backendPolicySchema
      .optional()
      .describe("When the primary backend fails over to the next entry of `backend`."),
    timeouts: timeoutsSchema.default({}).describe("Timeouts, in milliseconds."),
    limits: limitsSchema.default({}).describe("Resource limits of this node."),
    tls: tlsSchema
      .optional()
      .describe(
        "Mutual TLS, or `off` for plain text. Required unless the node, its doors and its " +
          "metrics listen only on loopback.",
      ),
    encryption: encryption
      .optional()
      .describe("Encrypts the data on disk. Not supported on edges."),
    tokens: tokensSchema
      .optional()
      .describe(
        "Bearer tokens that the node accepts. Requires `issuers`, `secrets` or `issuingKey`.",
      ),
    metrics: metrics.optional().describe("HTTP listener for `/metrics`, `/livez` and `/readyz`."),
    traces: traces.optional().describe("Exports traces to an OpenTelemetry collector."),
    log: log.default({ level: "info" }).describe("Logging."),
  })
  .superRefine((config, context) => {
    // Comparing mistyped timeouts would only distract from their own error.
    const isMistyped = context.issues.some(({ path }) => path?.[0] === "timeouts");
    const broken = [...brokenRules(config), ...(isMistyped ? [] : rulesOfTiming(config))];
    for (const { path, message } of broken) {
      context.addIssue({ code: "custom", path: [...path], message, params: { rule: true } });
    }
  });

interface BrokenRule {
  readonly path: readonly (string | number)[];
  readonly message: string;
}

function brokenRules(config: NodeDocument): readonly BrokenRule[] {
  return [
    ...rulesOfRole(config),
    ...rulesOfTier(config),
    ...rulesOfCluster(config),
    ...rulesOfSeeds(config),
    ...rulesOfGroups(config),
    ...rulesOfZones(config),
    ...rulesOfTls(config),
  ];
}

/**
 * Validates the zones early, because a cluster would reject invalid ones at bootstrap and never
 * serve.
 */
function* rulesOfZones(config: NodeDocument): Iterable<BrokenRule> {
  const { region, zones } = config;
  if (region === globalCluster) {
    yield { path: ["region"], message: `${globalCluster} is reserved for the global tier` };
  }
  const table = zones === undefined ? undefined : parseZones(JSON.stringify(zones));
  if (typeof table !== "string") {
    for (const { zone: place, key, message } of zoneFaults(config)) {
      yield { path: ["zones", place, key], message };
    }
    return;
  }
  const [, place, fault = table] = /^zone (\d+): (.*)$/s.exec(table) ?? [];
  yield { path: place === undefined ? ["zones"] : ["zones", Number(place)], message: fault };
}

function* rulesOfRole(config: NodeDocument): Iterable<BrokenRule> {
  const { role, group, data, encryption, reads, cluster, regions, doors: opened } = config;
  const tier = tierOf(role);
  if (tier === "global" && group === undefined) {
    yield { path: ["group"], message: `missing; a ${role} needs a site` };
  }
  if (tier !== "global" && group !== undefined) {
    yield {
      path: ["group"],
      message: "only global voters and witnesses have a site; remove this key",
    };
  }
  if (tier === "edge") {
    if (data !== undefined)
      yield { path: ["data"], message: "an edge stores nothing on disk; remove this key" };
    if (encryption !== undefined) {
      yield { path: ["encryption"], message: "an edge stores nothing on disk; remove this key" };
    }
    if (reads !== undefined)
      yield { path: ["reads"], message: "an edge has no quorum; remove this key" };
    if (Object.keys(opened).length > 0) {
      yield {
        path: ["doors"],
        message: "an edge accepts no writes; configure doors on regional nodes",
      };
    }
    if (cluster.length > 0) {
      yield {
        path: ["cluster"],
        message: "an edge is not a cluster member; use `regions` instead",
      };
    }
    if (Object.keys(regions).length === 0) {
      yield { path: ["regions"], message: "missing; list the regions to follow, nearest first" };
    }
    return;
  }
  if (role === "witness" && Object.keys(opened).length > 0) {
    yield {
      path: ["doors"],
      message: "a witness serves no clients; configure doors on other nodes",
    };
  }
  if (data === undefined) {
    yield { path: ["data"], message: `missing; a ${role} needs a data directory` };
  }
}

function* rulesOfTier({
  backend: other,
  role,
  limits,
  region,
}: NodeDocument): Iterable<BrokenRule> {
  if (limits.mirrorBytes !== undefined && role !== "edge") {
    yield { path: ["limits", "mirrorBytes"], message: `applies only to edges, not to a ${role}` };
  }
  yield* unmatchedRoots(other ?? [], region);
  if (other === undefined || tierOf(role) === "regional") return;
  yield { path: ["backend"], message: `applies only to regional nodes, not to role ${role}` };
}

function* rulesOfTls({ metrics: port, tls }: NodeDocument): Iterable<BrokenRule> {
  if (typeof tls !== "object" && port?.certificates === "required") {
    const message = "requires `tls`, which this node does not have";
    yield { path: ["metrics", "certificates"], message };
  }
  if (typeof tls === "object" && tls.allowAll && tls.identities) {
    const message = "contradicts `identities`, which refuses other certificates: remove one";
    yield { path: ["tls", "allowAll"], message };
  }
}

function* rulesOfCluster(config: NodeDocument): Iterable<BrokenRule> {
  const { cluster, role, node, region, group } = config;
  if (role === "edge") return;
  const self = cluster.findIndex((entry) => entry.node === node);
  const own = cluster[self];
  if (own === undefined) {
    yield { path: ["cluster"], message: `must include this node (${node})` };
  } else if (
    own.role !== role ||
    own.region !== region ||
    own.group !== (tierOf(role) === "global" ? group : undefined)
  ) {
    const message = "this node's entry differs from the top-level region, role or `group`";
    yield { path: ["cluster", self], message };
  }
  const seen = new Set<string>();
  for (const [index, entry] of cluster.entries()) {
    if (seen.has(entry.node)) {
      yield { path: ["cluster", index, "node"], message: `${entry.node} is listed twice` };
    }
    seen.add(entry.node);
    if (tierOf(entry.role) !== tierOf(role)) {
      const message = `roles ${entry.role} and ${role} cannot be in the same cluster`;
      yield { path: ["cluster", index, "role"], message };
    } else if (tierOf(role) === "regional" && entry.region !== region) {
      const message = `all members of this cluster must be in ${region}, found ${entry.region}`;
      yield { path: ["cluster", index, "region"], message };
    } else if (tierOf(role) === "global" && entry.group === undefined) {
      yield { path: ["cluster", index], message: `${entry.node} needs a site in \`group\`` };
    }
  }
}

function* rulesOfSeeds({ global, regions, edges }: NodeDocument): Iterable<BrokenRule> {
  for (const [index, { role }] of edges.entries()) {
    if (role !== "edge")
      yield { path: ["edges", index, "role"], message: `expected edge, found ${role}` };
  }
  for (const [index, { role }] of global.entries()) {
    if (tierOf(role) !== "global") {
      yield {
        path: ["global", index, "role"],
        message: `expected global-voter or witness, found ${role}`,
      };
    }
  }
  for (const [region, seeds] of Object.entries(regions)) {
    for (const [index, entry] of seeds.entries()) {
      if (tierOf(entry.role) !== "regional") {
        const message = `expected regional-voter or regional-observer, found ${entry.role}`;
        yield { path: ["regions", region, index, "role"], message };
      } else if (entry.region !== region) {
        const message = `listed under ${region}, found ${entry.region}`;
        yield { path: ["regions", region, index, "region"], message };
      }
    }
  }
}
