import { dirname, resolve } from "node:path";

import { ConfigError, readText, type Remark } from "@meridian/input";
import { errorIn, readDocument } from "@meridian/input/document";
import { shell } from "@meridian/zones";

import { doorMistakes } from "./safety/door-mistakes.ts";
import { placeholderMistakes } from "./safety/placeholders.ts";
import { startFaults } from "./safety/start-faults.ts";
import { type PlatformNames, unmatchedNames } from "./safety/unmatched-names.ts";
import { zoneMistakes } from "./safety/zone-mistakes.ts";
import { mayBeEmpty, memberLists, nodeConfigSchema, type NodeDocument } from "./schema.ts";
import type { BackendConfig, DoorsConfig, NodeTls, ZoneConfig } from "./settings.ts";
import { tokensBelow } from "./token-schema.ts";

export type { DoorConfig, DoorsConfig, LogLevel, Member, ZoneConfig } from "./settings.ts";

/** The configuration that `meridian server` needs to run one node. Paths are absolute. */
export interface NodeConfig extends NodeDocument {
  readonly group: string | undefined;
  /** Advertised address. Defaults to the node's address in the member list, then to `listen`. */
  readonly advertise: string;
  /** Data directory; undefined for an edge, which persists nothing. */
  readonly data: string | undefined;
  /** Zone table to bootstrap the cluster with. Defaults to the built-in one. */
  readonly zones: readonly ZoneConfig[] | undefined;
  /** The name of the platform, if the node runs from a fleet file. */
  readonly platformName?: string | undefined;
  /**
   * Placeholders, and names that match nothing. A new node refuses them. A node with data has run
   * with them before, and only logs them. Absent if there are none.
   */
  readonly mistakes?: readonly Remark[] | undefined;
}

/**
 * Reads the configuration of a node that is to start on this machine from a YAML file.
 * @throws {ConfigError} when the file cannot be read, is invalid, or has `startFaults`.
 */
export function readNodeConfig(file: string): NodeConfig {
  const text = readText(file);
  // Every fleet file has this key, and no node configuration does.
  if (/^(?:platform|\s*"platform")\s*:/m.test(text)) {
    const command = shell`\`meridian server --fleet ${file} --node NAME\``;
    const message = `this is a fleet file; run one of its nodes with ${command}`;
    throw new ConfigError(file, [{ line: 1, column: 1, path: "", message }]);
  }
  const config = parseNodeConfig(file, text);
  const faults = startFaults(config);
  if (faults.length > 0) throw errorIn(file, text, faults);
  return config;
}

/**
 * Parses a node's configuration. Relative paths resolve against the file's directory.
 * @throws {ConfigError} if the text is not a valid configuration.
 */
export function parseNodeConfig(file: string, text: string, known: PlatformNames = {}): NodeConfig {
  const raw = readDocument(file, text, nodeConfigSchema, {
    mayBeEmpty: [...mayBeEmpty, memberLists],
  });
  const own = [...raw.cluster, ...raw.edges].find(({ node }) => node === raw.node);
  const mistakes = [
    ...placeholderMistakes(raw),
    ...unmatchedNames(raw, known),
    ...zoneMistakes(raw),
    ...doorMistakes(raw),
  ];
  return {
    ...raw,
    ...(mistakes.length > 0 && { mistakes }),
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
