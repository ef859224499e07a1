import { join } from "node:path";

import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { Proxies } from "../support/proxy.ts";
import { claimPorts, type Scratch } from "../support/scratch.ts";
import { zone } from "./turns.ts";

/** Two regions of one node, and a global tier of one. Region b reaches the others over `link`. */
export async function startFleet(scratch: Scratch, moreZones: readonly object[] = []) {
  const port = await claimPorts("servers");
  const address = (at: number): string => `127.0.0.1:${port + at}`;
  const link = await Proxies.before([address(0), address(1)]);
  const members = [
    { node: "global-1", region: "a", role: "global-voter", group: "primary" },
    { node: "a-1", region: "a", role: "regional-voter" },
    { node: "b-1", region: "b", role: "regional-voter" },
  ];
  const clusters = members.map((own, at) => {
    return [{ ...own, address: address(at), addressFrom: { b: link.addressOf(address(at)) } }];
  });
  const servers = members.map((own, at) => {
    const config = JSON.stringify({
      ...own,
      listen: address(at),
      data: join(scratch.path, own.node),
      cluster: clusters[at],
      global: clusters[0],
      regions: { a: clusters[1], b: clusters[2] },
      zones: [
        { prefix: "/", consistency: "strict" },
        { prefix: zone, consistency: "regional", home: "a" },
        ...moreZones,
      ],
      limits: { reserveBytes: 0 },
    });
    return new Server(scratch, { name: own.node, address: address(at) }, config);
  });
  const [global, a, b] = servers as [Server, Server, Server];
  const untilWhole = () =>
    until("the regions follow the others", 30_000, async () => {
      const mirrors = [await a.status(), await b.status()].flatMap((it) => it.mirrors);
      return mirrors.filter(({ connected }) => connected).length === 4 || undefined;
    });
  for (const server of servers) server.start();
  await untilWhole();
  const stop = async (): Promise<void> => {
    await Promise.all([link[Symbol.asyncDispose](), ...servers.map((it) => it.stop("SIGKILL"))]);
  };
  return { global, a, b, link, untilWhole, [Symbol.asyncDispose]: stop };
}
