import { isIP } from "node:net";
import grpc, { type ChannelOptions, type experimental } from "@grpc/grpc-js";
import { addressIn, bareHost } from "../address.ts";
import { machineNames } from "./machine-names.ts";
import type { Resolution } from "./name-book.ts";

/** A program may also load the SDK of 0.6.0, whose resolver for "meridian" takes only names. */
const scheme = "meridian-node";
/** Bounds of the pause after which the name of a connection is resolved again. */
const checkMs = { min: 2_000, max: 60_000 };
/**
 * Minimum time between two requested resolutions. While an address refuses connections, grpc-js
 * replies to each answer with a new request, so immediate answers would starve the event loop.
 */
const requestGapMs = 500;

/**
 * The channel option with a signal that destroys the channel's sockets. grpc-js cannot end one that
 * is still connecting, but passes each resolved address to `net.connect` as its options.
 */
export const socketsEndOption = "meridian.sockets_end";

/** The grpc-js target for host:port. Host names are resolved through the process's name book. */
export function targetOf(address: string): string {
  return addressIn(address) === undefined ? address : `${scheme}:${address}`;
}

/** Why the host of an address is unknown or not confirmed, or "". */
export function dnsTroubleWith(address: string): string {
  return machineNames.troubleWith(nameIn(address) ?? "");
}

/** Records that the node with the name in `advertised` has responded at an IP address. */
export function noteReached(dialed: string, advertised: string): void {
  const name = nameIn(advertised);
  const at = addressIn(dialed);
  if (name === undefined || at === undefined || at.port !== addressIn(advertised)?.port) return;
  if (isIP(bareHost(at)) !== 0) machineNames.suggest(name, bareHost(at));
}

function nameIn(address: string): string | undefined {
  const at = addressIn(address);
  return at === undefined || isIP(bareHost(at)) !== 0 ? undefined : at.host;
}

/** The answer for an IP address. grpc-js takes none within its request. */
function literal(address: string): Promise<Resolution> {
  const at = addressIn(address);
  return Promise.resolve({ addresses: at === undefined ? [] : [bareHost(at)], trouble: "" });
}

/**
 * Gives a grpc-js channel the addresses of its name, and goes on checking them. A connection that
 * was made on a stale answer may have reached another node, which took the address over. When the
 * answer changes, grpc-js makes a new connection for later calls.
 */
class NameResolver implements experimental.Resolver {
  readonly #address: string;
  readonly #listener: experimental.ResolverListener;
  readonly #signal: AbortSignal | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Counts the requests of grpc-js. The answer to an earlier one is dropped. */
  #round = 0;
  #resolvedAtMs = -Infinity;

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  constructor(
    { path }: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    this.#signal = options[socketsEndOption] as AbortSignal | undefined;
    this.#address = path;
    this.#listener = listener;
  }

  updateResolution(): void {
    this.destroy();
    const resolve = (): void => {
      this.#resolvedAtMs = performance.now();
      void this.#check(this.#round, this.#resolvedAtMs, undefined);
    };
    const waitMs = this.#resolvedAtMs + requestGapMs - performance.now();
    if (waitMs > 0) this.#timer = setTimeout(resolve, waitMs).unref();
    else resolve();
  }

  destroy(): void {
    this.#round += 1;
    clearTimeout(this.#timer);
  }

  /** Stale answers are likeliest soon after a connection broke, so the checks become rarer. */
  async #check(round: number, sinceMs: number, told: string | undefined): Promise<void> {
    const name = nameIn(this.#address);
    const resolution = await (name === undefined
      ? literal(this.#address)
      : machineNames.resolve(name));
    if (round !== this.#round) return;
    if (name === undefined) return this.#tell(resolution);
    const found = resolution.addresses.toSorted().join();
    const pauseMs = Math.min(checkMs.max, Math.max(checkMs.min, (performance.now() - sinceMs) / 4));
    this.#timer = setTimeout(() => void this.#check(round, sinceMs, found), pauseMs).unref();
    if (found !== told) this.#tell(resolution);
  }

  #tell({ addresses, trouble }: Resolution): void {
    const { statusOrFromError, statusOrFromValue } = grpc.experimental;
    const port = Number(this.#address.split(":").at(-1));
    const signal = this.#signal;
    const endpoints = addresses.map((host) => ({ addresses: [{ host, port, signal }] }));
    const details = `Name resolution failed for target ${this.#address} (${trouble})`;
    const result =
      addresses.length > 0
        ? statusOrFromValue(endpoints)
        : statusOrFromError<typeof endpoints>({ code: grpc.status.UNAVAILABLE, details });
    this.#listener(result, {}, null, trouble);
  }
}

grpc.experimental.registerResolver(scheme, NameResolver);
