import { createHash } from "node:crypto";
import { basename, dirname } from "node:path/posix";

import type { NodeConfig } from "@meridian/server/config";
import { formatAddress } from "@meridian/transport/address";

import { type Fleet, type FleetNode, nodeConfig, refusal } from "./fleet.ts";
import {
  filesOf,
  type InputFile,
  isWithin,
  type Listener,
  listenersOf,
  storePortsOf,
} from "./footprint.ts";
import { isEverywhere, isLiteral } from "./node-document.ts";

/** The user ID and group ID in the image. */
export const imageUser: number = 10_001;
/** Path of the fleet file inside a container. */
export const fleetPath: string = "/run/meridian-fleet/fleet.yaml";

/**
 * A directory of files that the operator supplies: a Secret, or a directory next to a Compose file.
 */
export interface InputDirectory {
  /** `certificates`, or a name derived from `path`. */
  readonly name: string;
  readonly path: string;
  /** Names of the files that nodes read from the directory. */
  readonly files: readonly string[];
}

/** The requirements of a node's container. */
export interface Container {
  readonly node: FleetNode;
  readonly config: NodeConfig;
  readonly listeners: readonly Listener[];
  readonly storePorts: readonly number[];
  readonly inputs: readonly InputDirectory[];
}

/**
 * Returns the containers for all nodes of a fleet.
 * @throws {ConfigError} at the line of a path or an address that cannot work in a container.
 */
export function containersOf(fleet: Fleet): readonly Container[] {
  const configs = fleet.nodes.map((node) => {
    return { node, config: nodeConfig(fleet, node.name, fleetPath) };
  });
  const ownDirectories = configs.flatMap(({ config: { tls } }) => {
    return typeof tls === "object" ? [dirname(tls.certificate)] : [];
  });
  const certificates = new Set(ownDirectories).size === 1 ? ownDirectories[0] : undefined;
  const pathsByName = new Map(certificates === undefined ? [] : [["certificates", certificates]]);
  return configs.map(({ node, config }) => {
    checkListeners(fleet, node, config);
    if (config.data !== undefined) checkMount(fleet, node, "data", config.data);
    const inputs = filesOf(config).map((file) => {
      const input = inputOf(fleet, node, file, pathsByName);
      if (config.data === undefined || !isWithin(input.path, config.data)) return input;
      const message = `${file.path} is in the data directory: move it outside`;
      throw refusal(fleet, node, file.key, message);
    });
    return {
      node,
      config,
      listeners: listenersOf(config),
      storePorts: storePortsOf(config),
      inputs: united(inputs),
    };
  });
}

/**
 * Returns the directory to mount for a file, and adds it to the directories in `pathsByName`.
 * @throws {ConfigError} if it cannot be mounted, or if another directory has its name.
 */
export function inputOf(
  fleet: Fleet,
  node: FleetNode,
  { key, path: file }: InputFile,
  pathsByName: Map<string, string>,
): InputDirectory {
  const path = dirname(file);
  checkMount(fleet, node, key, path);
  const [name = nameOf(path)] = [...pathsByName].find(([, known]) => known === path) ?? [];
  const other = pathsByName.get(name) ?? path;
  if (other !== path) {
    const message = `${path} and ${other} would both be mounted from "${name}": rename one`;
    throw refusal(fleet, node, key, message);
  }
  pathsByName.set(name, path);
  return { name, path, files: [basename(file)] };
}

/** Merges duplicate directories and their files, and sorts parents before their children. */
export function united(inputs: readonly InputDirectory[]): readonly InputDirectory[] {
  const byPath = new Map<string, InputDirectory>();
  for (const input of inputs) {
    const files = new Set([...(byPath.get(input.path)?.files ?? []), ...input.files]);
    byPath.set(input.path, { ...input, files: [...files] });
  }
  return [...byPath.values()].toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/** Returns a digest of the fleet file, used to replace containers when the file changes. */
export function checksumOf({ text }: Fleet): string {
  return createHash("sha256").update(text).digest("hex");
}

/** Directories of the image that a mount must not hide. */
const imageDirectories = ["/etc/passwd", "/opt/meridian"];
/** Directories of the image and the runtime that must not contain a mount. */
const systemDirectories = ["/bin", "/dev", "/lib", "/proc", "/sbin", "/sys", "/usr"];

/**
 * Checks that a container can mount the directory required by the setting at `key`.
 * @throws {ConfigError} at the line of that setting.
 */
export function checkMount(fleet: Fleet, node: FleetNode, key: string, path: string): void {
  const refuse = (message: string): never => {
    throw refusal(fleet, node, key, message);
  };
  const home = dirname(fleetPath);
  if (isWithin(path, home)) refuse("a container requires an absolute path");
  if (/[:$]/.test(path))
    refuse(`a container cannot mount ${path}: the path contains a colon or a dollar sign`);
  const hides = [home, ...imageDirectories].some((it) => isWithin(it, path));
  if (hides || systemDirectories.some((each) => isWithin(path, each))) {
    refuse(`a mount at ${path} would hide files of the image: use a dedicated directory`);
  }
}

function checkListeners(fleet: Fleet, node: FleetNode, config: NodeConfig): void {
  const listeners = listenersOf(config);
  const { host = "0.0.0.0" } = config.doors;
  if (isLiteral(formatAddress(host, 1)) && !isEverywhere(formatAddress(host, 1))) {
    const message = `a container is unreachable at ${host}: remove this key, or use 0.0.0.0`;
    throw refusal(fleet, node, "doors.host", message);
  }
  for (const listener of listeners) {
    const { key, address, port } = listener;
    const first = listeners.find((each) => each.port === port);
    const refuse = (message: string): never => {
      throw refusal(fleet, node, key, message);
    };
    if (port === 0) refuse("a container requires a fixed port");
    if (first !== listener) refuse(`port ${port} is already used by \`${first?.key}\``);
    if (isLiteral(address) && !isEverywhere(address)) {
      refuse(`a container is unreachable at ${address}: use a host name, or listen on 0.0.0.0`);
    }
  }
}

/**
 * Derives a volume name from a directory: `/etc/meridian/keys` yields `keys`, `/srv/keys` yields
 * `srv-keys`, and `/etc/meridian` yields `files`.
 */
function nameOf(directory: string): string {
  const own = directory.replace(/^\/etc\/meridian(?=\/|$)/, "").toLowerCase();
  // Volume names are limited to 63 characters.
  const words = own.slice(-50).match(/[a-z0-9]+/g) ?? ["files"];
  return words.join("-");
}
