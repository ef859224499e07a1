import {
  ConfigError,
  defaultAddress,
  InputError,
  parseAddress,
  wrongAddress,
} from "@meridian/input";

import { parseNodeConfig, type NodeConfig } from "./node-config.ts";
import { usualStorePorts } from "./port-range.ts";
import { startFaults } from "./safety/start-faults.ts";

/** Command-line options for a node without a configuration file. */
export interface SingleNodeOptions {
  readonly data?: string | undefined;
  /** host:port */
  readonly listen?: string | undefined;
  readonly advertise?: string | undefined;
  readonly node?: string | undefined;
  readonly region?: string | undefined;
  /** Serves other machines without TLS. */
  readonly plainText?: boolean | undefined;
}

/** Default data directory, relative to the working directory. */
const defaultData = "meridian-data";

const everywhere: readonly string[] = ["0.0.0.0", "::"];

/**
 * Builds the configuration of a single-node platform: one region with one voter.
 * @throws {InputError} for an invalid name or address, or for plain text that was not chosen.
 */
export function singleNode(options: SingleNodeOptions): NodeConfig {
  const { data = defaultData, listen = defaultAddress, node = "local-1" } = options;
  const { region = "local", advertise = listen, plainText = false } = options;
  for (const [flag, address] of Object.entries({ listen, advertise })) {
    if (parseAddress(address) !== undefined) continue;
    throw new InputError(`--${flag} must be ${wrongAddress(address)}`);
  }
  if (everywhere.includes(parseAddress(advertise)?.host ?? "")) {
    throw new InputError(
      `clients cannot connect to ${advertise}: set --advertise HOST:PORT to a reachable address`,
    );
  }
  const role = "regional-voter";
  const cluster = [{ node, region, role, address: advertise }];
  const text = JSON.stringify({
    node,
    region,
    role,
    listen,
    advertise,
    data,
    ...(plainText && { tls: "off" }),
    cluster,
    doors: { ports: usualStorePorts },
  });
  const config = parsed(text);
  const [fault] = startFaults(config);
  if (fault === undefined) return config;
  if (fault.path !== "tls") throw new InputError(`--${fault.path}: ${fault.message}`);
  throw new InputError(
    `other machines could connect to ${listen} without a login: set \`tls\` in a file for ` +
      "--config, or choose --plain-text",
  );
}

/** Relative paths resolve against the working directory. */
function parsed(text: string): NodeConfig {
  try {
    return parseNodeConfig("command line", text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const [{ path, message } = { path: "", message: "" }] = error.problems;
    throw new InputError(`--${path}: ${message}`);
  }
}
