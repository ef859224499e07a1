import net from "node:net";
import { text } from "node:stream/consumers";
import { systemClock } from "@meridian/serving";
import { admitAll } from "@meridian/transport";
import { expect, onTestFinished, test } from "vitest";
import { AdminPages } from "../../src/zookeeper/admin-pages.ts";
import { DoorFacts } from "../../src/zookeeper/door-facts.ts";
import { Traffic } from "../../src/zookeeper/traffic.ts";
import { openZookeeperDoors } from "../support/live-zookeeper.ts";
import { RawClient } from "../support/raw-zookeeper.ts";

async function page(address: string, path: string): Promise<Record<string, unknown>> {
  const response = await fetch(`http://${address}${path}`);
  return (await response.json()) as Record<string, unknown>;
}

// The expected names and formats come from ZooKeeper 3.8's AdminServer.
test("the port of a door also has the pages of ZooKeeper's AdminServer", async () => {
  const live = await openZookeeperDoors();
  const address = live.addresses;
  const client = new RawClient(address);
  const { sessionId = 0 } = (await client.greet()) ?? {};
  expect(await page(address, "/commands/ruok")).toEqual({ command: "ruok", error: null });
  const monitor = await page(address, "/commands/monitor");
  expect(monitor).toMatchObject({ server_state: "leader", num_alive_connections: 1, error: null });
  expect(await page(address, "/commands/mntr")).toMatchObject({ command: "monitor" });
  const stats = { server_state: "leader", outstanding_requests: 0 };
  expect(await page(address, "/commands/stats")).toMatchObject({ server_stats: stats });
  const { connections } = await page(address, "/commands/connections");
  expect(connections).toContainEqual(expect.objectContaining({ session_id: sessionId }));
  expect(await page(address, "/commands/nope")).toEqual({
    command: "nope",
    error: "Unknown command: nope",
  });
  const metrics = await fetch(`http://${address}/metrics`);
  expect(await metrics.text()).toContain("\nnum_alive_connections 1\n");
  expect((await fetch(`http://${address}/nope`)).status).toBe(404);
  client.close();
  await live.close();
});

test("the pages list no clients or paths for a caller that may not inspect", async () => {
  const state = { version: "0", state: "leader", zxid: 1, nodes: 1, sessions: 0 };
  const status = () => Promise.resolve({ ...state, uptimeMs: 0, followers: undefined });
  const place = { host: "127.0.0.1", port: 2181, root: "/", status, mayInspect: () => false };
  const pages = new AdminPages(new DoorFacts(new Set(), new Traffic(), place), systemClock);
  const flow = admitAll.flow({ address: "", identities: [] });
  const server = net.createServer((socket) => pages.adopt({ socket, flow }, false));
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as net.AddressInfo;
  for (const command of ["cons", "dump", "watches", "wchp"]) {
    // oxlint-disable-next-line no-await-in-loop -- sequential requests are fast enough
    const { error } = await page(`127.0.0.1:${port}`, `/commands/${command}`);
    expect(error).toBe("access rules are enabled: only admins can list clients and paths");
  }
  pages.close();
  server.close();
});

test("`dump` counts the sessions that it does not list", async () => {
  const live = await openZookeeperDoors();
  const client = new RawClient(live.addresses);
  onTestFinished(() => (client.close(), live.close()));
  await client.greet();
  const socket = net.connect(Number(live.addresses.split(":")[1]), "127.0.0.1");
  socket.write("dump");
  expect(await text(socket)).toContain("Global Sessions(1): not listed here");
});
