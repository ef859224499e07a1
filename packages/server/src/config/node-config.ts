import { dirname, resolve } from "node:path";

import { ConfigError, readText } from "@meridian/input";
import { readDocument } from "@meridian/input/document";
import type { TraceSettings } from "@meridian/metrics";
import type { TokenSettings } from "@meridian/security";

import { placeholderWarnings } from "./placeholders.ts";
import type { Role } from "./role.ts";
import { mayBeEmpty, memberLists, nodeConfigSchema } from "./schema.ts";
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
import { tokensBelow } from "./token-schema.ts";
import type { StoreConfig } from "./stores-schema.ts";

export type { DoorConfig, DoorsConfig, LogLevel, Member, ZoneConfig } from "./settings.ts";

/** The configuration that `meridian server` needs to run one node. Paths are absolute. */
export interface NodeConfig {
  readonly node: string;
  readonly region: string;
  readonly role: Role;
  readonly group: string | undefined;
  /** The node's group, unless that is the global tier. */
  readonly memberOf?: string | undefined;
  /** Returns the lead to the primary after it has been current for `dwellMs`. Off by default. */
  readonly failback?: { readonly dwellMs: number } | undefined;
  readonly listen: string;
  /** Address to listen on if the address in `listen` is not assigned to this machine. */
  readonly listenFallback?: string | undefined;
  /** Advertised address. Defaults to the node's address in the member list, then to `listen`. */
  readonly advertise: string;
  /** Data directory; undefined for an edge, which persists nothing. */
  readonly data: string | undefined;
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
  /** Zone table to bootstrap the cluster with. Defaults to the built-in one. */
  readonly zones: readonly ZoneConfig[] | undefined;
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
  /** The node's certificates. "off" confirms that plaintext is intended. */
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
  /** The name of the platform, if the node runs from a fleet file. */
  readonly platformName?: string | undefined;
  /** Likely mistakes in the file, which the node logs when it starts. Absent if there are none. */
  readonly warnings?: readonly string[] | undefined;
}

/**
 * Reads the configuration of one node from a YAML file.
 * @throws {ConfigError} when the file cannot be read or is not a valid configuration.
 */
export function readNodeConfig(file: string): NodeConfig {
  const text = readText(file);
  // Every fleet file has this key, and no node configuration does.
  if (!/^(?:platform|\s*"platform")\s*:/m.test(text)) return parseNodeConfig(file, text);
  const command = `\`meridian server --fleet ${file} --node NAME\``;
  const message = `this is a fleet file; run one of its nodes with ${command}`;
  throw new ConfigError(file, [{ line: 1, column: 1, path: "", message }]);
}

/**
 * Like `readNodeConfig`, but parses the given text. Relative paths resolve against the file's
 * directory.
 */
export function parseNodeConfig(file: string, text: string): NodeConfig {
  const raw = readDocument(file, text, nodeConfigSchema, {
    mayBeEmpty: [...mayBeEmpty, memberLists],
  });
  const own = [...raw.cluster, ...raw.edges].find(({ node }) => node === raw.node);
  const warnings = placeholderWarnings(raw);
  return {
    ...raw,
    ...(warnings.length > 0 && { warnings }),
    group: raw.group,
    advertise: raw.advertise ?? own?.address ?? raw.listen,
    data: raw.data === undefined ? undefined : resolve(dirname(file), raw.data),
    zones: raw.zones,
    tls: typeof raw.tls === "object" ? below(dirname(file), raw.tls) : raw.tls,
    backend: raw.backend?.map((each) => backendBelow(dirname(file), each)),
    doors: doorsBelow(dirname(file), raw.doors),
    encryption: raw.encryption && { keys: resolve(dirname(file), raw.encryption.keys) },
    tokens: raw.tokens === undefined ? undefined : tokensBelow(dirname(file), raw.tokens),
  };
}

/** Resolves the file paths of doors against a directory. */
function doorsBelow(directory: string, given: DoorsConfig): DoorsConfig {
  const { zookeeper, certificates } = given;
  const doors = {
    ...given,
    ...(certificates && { certificates: resolve(directory, certificates) }),
  };
  if (zookeeper?.saslUsers === undefined) return doors;
  const saslUsers = resolve(directory, zookeeper.saslUsers);
  return { ...doors, zookeeper: { ...zookeeper, saslUsers } };
}

/** Resolves a backend's file paths against a directory. */
function backendBelow(directory: string, backend: BackendConfig): BackendConfig {
  const at = (path: string | undefined): string | undefined => path && resolve(directory, path);
  const { auth, tls } = backend;
  const files = tls && {
    authority: resolve(directory, tls.authority),
    certificate: at(tls.certificate),
    key: at(tls.key),
  };
  return { ...backend, auth: at(auth), tls: files };
}

/** Resolves TLS file paths against a directory. */
function below(directory: string, files: NodeTls): NodeTls {
  const at = (path: string): string => resolve(directory, path);
  const { authority, certificate, key } = files;
  return { ...files, authority: at(authority), certificate: at(certificate), key: at(key) };
}
