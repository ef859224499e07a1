import { textOf, withoutMark } from "../../operations/text.ts";

/** The health of an instance. */
export type Health = "up" | "degraded" | "down";

const healthLengthMax = "degraded".length;

/** An instance of a service. */
export interface ServiceInstance {
  readonly service: string;
  /** The instance's id: one path component, unique within the service. */
  readonly id: string;
  /** Host name or address. */
  readonly address: string;
  readonly port: number;
  /** The region of the client that registered the instance. */
  readonly region: string;
  /** The instance's availability zone within its region, or "" if unspecified. */
  readonly zone: string;
  readonly health: Health;
  /** Additional properties published to callers. */
  readonly metadata: Readonly<Record<string, string>>;
}

/** A strategy for choosing an instance. */
export type PickStrategy =
  /** A random instance. */
  | "random"
  /** Each instance in turn. */
  | "round-robin"
  /**
   * A random instance in the caller's zone, falling back to the caller's region and then to all
   * instances.
   */
  | "nearest";

/** Encodes an instance as the text of its node. */
export function encodeInstance(instance: ServiceInstance): string {
  const { address, port, region, zone, health, metadata } = instance;
  // Every health takes the same room, so that no quota refuses the report of a failure.
  const padding = " ".repeat(Math.max(0, healthLengthMax - health.length));
  return JSON.stringify({ address, port, region, zone, health, metadata }) + padding;
}

/**
 * Decodes an instance from a node's data, or returns undefined if the data does not describe one.
 */
export function decodeInstance(
  service: string,
  id: string,
  data: Uint8Array | undefined,
): ServiceInstance | undefined {
  let found: unknown;
  try {
    found = JSON.parse(withoutMark(textOf(id, data ?? new Uint8Array(0))));
  } catch {
    return undefined;
  }
  if (typeof found !== "object" || found === null) return undefined;
  const fields = new Map<string, unknown>(Object.entries(found));
  const word = (name: string): string => {
    const value = fields.get(name);
    return typeof value === "string" ? value : "";
  };
  const port = Number(fields.get("port"));
  const address = word("address");
  if (address === "" || !Number.isInteger(port)) return undefined;
  const metadata = metadataOf(fields.get("metadata"));
  const health = healthOf(word("health"));
  return {
    service,
    id,
    address,
    port,
    region: word("region"),
    zone: word("zone"),
    health,
    metadata,
  };
}

/** Parses a health state. An unknown value counts as down. */
function healthOf(word: string): Health {
  return word === "up" || word === "degraded" ? word : "down";
}

function metadataOf(found: unknown): Readonly<Record<string, string>> {
  if (typeof found !== "object" || found === null) return {};
  const pairs = Object.entries(found).filter((pair): pair is [string, string] => {
    return typeof pair[1] === "string";
  });
  return Object.fromEntries(pairs);
}
