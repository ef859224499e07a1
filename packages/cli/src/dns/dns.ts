import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus, TopologyNode } from "@meridian/admin";
import { parseAddress, wrongAddress } from "@meridian/input";

import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { FleetObserver } from "../dashboard/fleet-observer.ts";
import { interruption } from "../data/interruption.ts";
import { usageError } from "../failure/command-error.ts";
import { note } from "../output/print.ts";
import { roundTripMs } from "../wan/round-trip-times.ts";
import { roundTripTimesOf } from "../wan/table.ts";
import { answerTo, type DnsZone } from "./answer.ts";
import { networksOf } from "./networks.ts";
import { placesOf, type Places } from "./places.ts";
import { serveNames } from "./server.ts";

/** Options of `meridian dns`. */
export interface DnsOptions extends PlatformChoice {
  readonly listen: string;
  readonly name: string;
  /** Record TTL in seconds. */
  readonly ttl: number;
  readonly network?: readonly string[];
}

/** Interval between polls of the platform. */
const lookMs = 1_000;

/** `meridian dns`: answers for a domain until the command is interrupted. */
export async function dns(options: DnsOptions): Promise<void> {
  const listen = parseAddress(options.listen);
  if (listen === undefined) {
    throw usageError(`--listen is ${wrongAddress(options.listen)}`);
  }
  const zone: DnsZone = { name: domainOf(options.name), ttlSeconds: options.ttl };
  const networks = networksOf(options.network ?? []);
  const { asked = "" } = findPlatform(options);
  const observer = new FleetObserver(options);
  let places: Places | undefined;
  let trouble = "";
  const look = async (): Promise<void> => {
    try {
      places = await placesIn(await observer.look(), observer.known.nodes ?? []);
      if (trouble !== "") note("the platform answers again");
      trouble = "";
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      const keeps = places === undefined ? "" : "; the last known addresses stay";
      if (message !== trouble) note(`${message}${keeps}`);
      trouble = message;
    }
  };
  await look();
  using server = await serveNames(listen, (question, address) => {
    const found = networks.find(address);
    const reply = answerTo(question, found?.region ?? asked, places, zone);
    return { reply, prefix: found?.prefix ?? 0 };
  });
  const { host, port } = server.address;
  note(`${zone.name} is served at ${host}:${port}; Ctrl-C ends it`);
  note(`try: dig @${host} -p ${port} ${zone.name}`);
  const over = new AbortController();
  void interruption().then(() => over.abort());
  while (!over.signal.aborted) {
    await sleep(lookMs, undefined, { signal: over.signal }).catch(() => undefined);
    if (!over.signal.aborted) await look();
  }
  observer.close();
}

/** Validates a domain and returns it in lower case without a trailing dot. */
function domainOf(text: string): string {
  const name = text.toLowerCase().replace(/\.$/, "");
  const isName = /^[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63})*$/.test(name) && name.length <= 200;
  if (isName) return name;
  throw usageError(`--name is a domain, such as meridian.example.net; found "${text}"`);
}

async function placesIn(fleet: FleetStatus, known: readonly TopologyNode[]): Promise<Places> {
  const regions = [...new Set(fleet.nodes.map(({ region }) => region))];
  const times = roundTripTimesOf("real", regions);
  const tableMs = (a: string, b: string): number | undefined => roundTripMs(times, a, b);
  const listed = known.flatMap(({ address = "", addressFrom }) => {
    return [address, ...Object.values(addressFrom ?? {}).map((from = "") => from)];
  });
  const names = [...listed, ...fleet.nodes.map(({ address }) => address)]
    .map((address) => parseAddress(address)?.host ?? "")
    .filter((host) => host !== "" && isIP(host) === 0);
  const found = await Promise.all([...new Set(names)].map(addressesOf));
  return placesOf(fleet, known, { tableMs, hosts: new Map(found) });
}

/** Resolves a host. A failed lookup yields no addresses, so that other hosts are still served. */
async function addressesOf(host: string): Promise<[string, readonly string[]]> {
  try {
    return [host, (await lookup(host, { all: true })).map(({ address }) => address)];
  } catch {
    return [host, []];
  }
}
