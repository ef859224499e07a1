import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { chargeOutput, guardPort, httpPortRules } from "../../src/index.ts";
import { ledgered } from "../input/ledgered.ts";

test("a page counts until its connection closes, and ends it if it does not fit", async () => {
  const server = createServer((socket) => server.emit("accepted", socket));
  guardPort(server, httpPortRules, ledgered({ connections: 10, output: 1_000 }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const sent = async (bytes: number): Promise<Socket> => {
    connect((server.address() as AddressInfo).port, "127.0.0.1").resume();
    const [socket] = (await once(server, "accepted")) as [Socket];
    chargeOutput(socket, bytes);
    await new Promise((resolve) => void setImmediate(resolve));
    return socket;
  };
  await once((await sent(600)).destroy(), "close");
  const sockets = [await sent(600), await sent(5_000)];
  await expect.poll(() => sockets.map((it) => it.destroyed)).toEqual([false, true]);
  sockets[0]?.destroy();
});
