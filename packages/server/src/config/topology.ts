import {
  addressForm,
  ConfigError,
  parseAddress,
  parseYaml,
  plainText,
  plainValue,
  readText,
  wrongAddress,
  yaml,
} from "@meridian/input";
import type { TlsFiles } from "@meridian/security";

import { roles, tierOf, type Role, type TierName } from "./role.ts";

/** A node in a topology file. */
export interface TopologyNode {
  readonly name: string;
  readonly region: string;
  readonly tier: TierName;
  readonly role: Role;
  /** Voter group. Set only in groups, such as the global tier. */
  readonly group?: string;
  /** The node's group, unless that is the global tier. */
  readonly memberOf?: string;
  /** The process that hosts the node. Set only on a local platform. */
  readonly process?: string;
  /** PID file of the node's process. Set only on a local platform. */
  readonly pidFile?: string;
  /** Default host:port, for callers whose region is not in `addressFrom`. */
  readonly address: string;
  /** The host:port to use instead of `address`, by the caller's region. */
  readonly addressFrom: Readonly<Record<string, string>>;
}

/** A platform's nodes and addresses. `meridian dev` writes it, and clients use it for discovery. */
export interface Topology {
  /** gRPC address of a local platform's control service; undefined on other platforms. */
  readonly control?: string;
  /** Certificates that commands present to a secure local platform. */
  readonly tls?: TlsFiles;
  readonly nodes: readonly TopologyNode[];
}

/** The regions that have a regional cluster, in file order. */
export function regionsOf({ nodes }: Topology): readonly string[] {
  return [...new Set(nodes.filter(({ tier }) => tier === "regional").map(({ region }) => region))];
}

/** The address at which a caller in the given region reaches a node. */
export function addressOf(node: TopologyNode, callerRegion: string | undefined): string {
  return (callerRegion === undefined ? undefined : node.addressFrom[callerRegion]) ?? node.address;
}

/** Formats a topology file, with `comment` at the top. */
export function formatTopology(topology: Topology, comment: string): string {
  return plainText(topology, comment);
}

/**
 * Reads a topology file.
 * @throws {ConfigError} if it is unreadable or invalid.
 */
export function readTopology(file: string): Topology {
  return parseTopology(file, readText(file));
}

/**
 * Like `readTopology`, but parses the given text. It validates without a schema, because every data
 * command reads this file first, and loading the schema library would double the command's response
 * time.
 */
export function parseTopology(file: string, text: string): Topology {
  const plain = plainValue(text) as Partial<Topology> | undefined;
  const isSound = Array.isArray(plain?.nodes) && !plain.nodes.some((node) => wrongKey(node));
  const value = isSound ? plain : readYaml(file, text);
  return {
    ...(typeof value?.control === "string" ? { control: value.control } : {}),
    nodes: (value?.nodes ?? []).map((node: TopologyNode) => ({
      ...node,
      tier: tierOf(node.role),
      addressFrom: node.addressFrom ?? {},
    })),
  };
}

/** Parses a topology with the YAML parser, which can report the line of an error. */
function readYaml(file: string, text: string): Partial<Topology> {
  const { document, value: read, place } = parseYaml(file, text);
  const fail = (offset: number, path: string, message: string): never => {
    throw new ConfigError(file, [{ ...place(offset), path, message }]);
  };
  const value = read as Partial<Topology> | null;
  if (!Array.isArray(value?.nodes)) return fail(0, "nodes", "missing; expected a list of nodes");
  for (const [index, node] of value.nodes.entries()) {
    const wrong = wrongKey(node as Partial<TopologyNode> | null);
    if (wrong === undefined) continue;
    const at = document.getIn(["nodes", index], true);
    const offset = yaml().isMap(at) ? (at.range?.[0] ?? 0) : 0;
    return fail(offset, `nodes[${index}].${wrong.key}`, `expected ${wrong.expected}`);
  }
  return value;
}

function wrongKey(
  node: Partial<TopologyNode> | null,
): { readonly key: string; readonly expected: string } | undefined {
  if (typeof node?.name !== "string") return { key: "name", expected: "the name of a node" };
  if (typeof node.region !== "string") return { key: "region", expected: "the name of a region" };
  if (node.role === undefined || !roles.includes(node.role)) {
    return { key: "role", expected: `one of ${roles.join(", ")}` };
  }
  if (typeof node.address !== "string" || parseAddress(node.address) === undefined) {
    const found = node.address === undefined ? addressForm : wrongAddress(String(node.address));
    return { key: "address", expected: found };
  }
  return undefined;
}
