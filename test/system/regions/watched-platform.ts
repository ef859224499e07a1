import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { Server } from "../support/cluster.ts";
import { Proxies } from "../support/proxy.ts";
import { claimPorts, type Scratch } from "../support/scratch.ts";
import { JumpingClock } from "../surroundings/jumping-clock.ts";

const places = [
  { node: "g1", region: "a", role: "global-voter", group: "primary" },
  { node: "w1", region: "a", role: "witness", group: "witness" },
  { node: "a1", region: "a", role: "regional-voter" },
  { node: "a2", region: "a", role: "regional-voter" },
  { node: "a3", region: "a", role: "regional-voter" },
  { node: "b1", region: "b", role: "regional-voter" },
  { node: "e1", region: "c", role: "edge" },
] as const;

type Name = (typeof places)[number]["node"];

/** The nodes of a `WatchedPlatform`. */
export const nodeNames: readonly Name[] = places.map(({ node }) => node);

/** A global tier, the regions a and b, and an edge, with the means to inject faults. */
export interface WatchedPlatform extends AsyncDisposable {
  /** Carries the calls of b and of the edge. Nothing else passes through it. */
  readonly links: Proxies;
  /** Environment that points `meridian` at the platform. */
  readonly environment: Readonly<Record<string, string>>;
  /** An address of this test at which nothing listens. */
  readonly closedAddress: string;
  node(name: Name): Server;
  /** Fetches a page of a node's metrics port. */
  page(name: Name, path: string): Promise<Response>;
  /** Sets how far the clock of a3 is ahead. */
  setClock(aheadMs: number): void;
  /** Restarts a node with these settings added to its first configuration. */
  restart(name: Name, settings?: object): Promise<void>;
}

/** Starts a `WatchedPlatform`, without waiting for it. */
export async function startWatchedPlatform(scratch: Scratch): Promise<WatchedPlatform> {
  const port = await claimPorts("servers");
  const at = (name: Name, offset = 0) => `127.0.0.1:${port + 2 * nodeNames.indexOf(name) + offset}`;
  const links = await Proxies.before(nodeNames.map((name) => at(name)));
  const members = places.map((place) => {
    const address = at(place.node);
    const far = links.addressOf(address);
    return {
      ...place,
      address,
      addressFrom: place.region === "a" ? { b: far, c: far } : { c: far },
    };
  });
  const [global, a, b] = [members.slice(0, 2), members.slice(2, 5), members.slice(5, 6)];
  const clock = new JumpingClock(scratch.path, "a3", 0);
  const environmentOf = (name: string) => (name === "a3" ? clock.environment : {});
  const servers = places.map((place) => {
    const { node: name } = place;
    const cluster = [global, a, b].find((all) => all.some(({ node }) => node === name));
    const config = {
      ...place,
      ...(cluster && { cluster, data: join(scratch.path, name) }),
      listen: at(name),
      metrics: { listen: at(name, 1) },
      global,
      regions: { a, b },
      edges: [{ ...places[6], address: at("e1") }],
      zones: [
        { prefix: "/", consistency: "strict" },
        { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
      ],
      limits: { reserveBytes: 0 },
    };
    const own = { name, address: at(name) };
    return new Server(scratch, own, JSON.stringify(config), { environmentOf });
  });
  const first = servers.map(({ config }) => JSON.parse(readFileSync(config, "utf8")) as object);
  const node = (name: Name): Server => servers[nodeNames.indexOf(name)]!;
  for (const server of servers) server.start();
  return {
    links,
    node,
    environment: { MERIDIAN_ENDPOINTS: [at("g1"), at("a1")].join() },
    closedAddress: at("e1", 2),
    page: (name, path) => fetch(`http://${at(name, 1)}${path}`),
    setClock: (aheadMs) => clock.set(aheadMs),
    async restart(name, settings = {}) {
      await node(name).stop();
      const config = { ...first[nodeNames.indexOf(name)], ...settings };
      writeFileSync(node(name).config, JSON.stringify(config));
      node(name).start();
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(servers.map((server) => server.stop("SIGKILL")));
      await links[Symbol.asyncDispose]();
    },
  };
}
