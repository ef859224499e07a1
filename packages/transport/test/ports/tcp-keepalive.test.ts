import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { type AddressInfo, connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { createSocketServer, openChannel, serve } from "../../src/index.ts";
import { echo } from "../networks.ts";

const table = "/proc/net/tcp";
const polling = { timeout: 60_000 };

/** The ends of the established connections to a port on which the kernel's keepalive timer runs. */
function probingEnds(port: number): readonly string[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const rows = readFileSync(table, "utf8").split("\n");
  const ends = rows.flatMap((row) => {
    const [, local = "", remote = "", state, , timer = ""] = row.trim().split(/\s+/);
    if (state !== "01" || !timer.startsWith("02:")) return [];
    return local.endsWith(suffix) ? ["accepted"] : remote.endsWith(suffix) ? ["outgoing"] : [];
  });
  return ends.toSorted();
}

test("the kernel probes both ends of a gRPC connection", async (context) => {
  context.skip(!existsSync(table), "needs Linux");
  const server = await serve({ listen: "127.0.0.1:0", coordination: echo });
  const channel = openChannel(server.address);
  onTestFinished(() => (channel.close(), server.close()));
  await channel.execute({ get: { path: "/a" } }).catch(() => undefined);
  await expect.poll(() => probingEnds(server.port), polling).toEqual(["accepted", "outgoing"]);
});

test("the kernel probes a connection that a door accepts", async (context) => {
  context.skip(!existsSync(table), "needs Linux");
  const door = createSocketServer({
    tls: undefined,
    onSocket: (socket) => socket.resume(),
    onRefusal: () => undefined,
  });
  await once(door.listen(0, "127.0.0.1"), "listening");
  const { port } = door.address() as AddressInfo;
  const caller = connect(port, "127.0.0.1");
  onTestFinished(() => void (caller.end(), door.close()));
  await expect.poll(() => probingEnds(port), polling).toEqual(["accepted"]);
});
