import { execFile } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { Transform } from "node:stream";
import { promisify } from "node:util";
import type { IServerFrame } from "@meridian/wire";
import { afterEach, describe, expect, test } from "vitest";
import { createPeerTransport, openChannel, type PeerMember, serve } from "../src/index.ts";
import { Recorder, codeOf, echo, heartbeat, rejection } from "./networks.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

/** A server that accepts connections and never responds, as if the link dropped all packets. */
async function silence(): Promise<{
  port: number;
  sockets: readonly Socket[];
  close: () => Promise<void>;
}> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    sockets.push(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const close = async (): Promise<void> => {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  };
  closing.push(close);
  return { port: (server.address() as AddressInfo).port, sockets, close };
}

/** Asks a node for its status and closes the channel, whether the node answers or not. */
const asking = `
  import { openChannel } from "@meridian/transport";
  const channel = openChannel(process.argv[1]);
  await channel.status({ deadlineMs: 100 }).catch(({ code }) => process.stdout.write(code));
  await channel.close();
`;

test("a closed channel leaves no handshake behind", async () => {
  const { port, sockets } = await silence();
  const tls = { authority: Buffer.alloc(0) };
  const channel = openChannel(`127.0.0.1:${port}`, { tls, connectMs: 60_000 });
  const failed = rejection(channel.status());
  const soon = { timeout: 20_000 };
  await expect.poll(() => sockets[0]?.resume().bytesRead ?? 0, soon).toBeGreaterThan(0);
  channel.close();
  await failed;
  await expect.poll(() => sockets[0]?.closed, soon).toBe(true);
}, 60_000);

describe("an address that does not answer", () => {
  test("is abandoned by a channel in time, and tried again later", async () => {
    const { port, close } = await silence();
    const address = `127.0.0.1:${port}`;
    const channel = openChannel(address, { connectMs: 500 });
    closing.push(() => channel.close());
    const client = new Recorder<IServerFrame>();
    channel.session(client).send({ requests: [{ id: 1 }] });
    const write = rejection(channel.execute({ create: { path: "/a" } }));
    expect(codeOf(await client.closed)).toBe("REGION_UNAVAILABLE");
    // The write was never sent, so its outcome is known.
    expect(codeOf(await write)).toBe("REGION_UNAVAILABLE");
    await close();
    const server = await serve({ listen: address, coordination: echo, limits: { graceMs: 20 } });
    closing.push(() => server.close());
    const answer = await channel.execute({ create: { path: "/a" } });
    expect(answer.servedBy?.node).toBe("n1");
  });

  test("has not seen a write if its name does not resolve", async () => {
    const channel = openChannel("no-such-host.invalid:7411");
    closing.push(() => channel.close());
    expect(codeOf(await rejection(channel.execute({ create: { path: "/a" } })))).toBe(
      "REGION_UNAVAILABLE",
    );
  });

  test("is abandoned by a peer in time", async () => {
    const { port } = await silence();
    const failure = new Promise<Error>((resolve) => {
      const peers = createPeerTransport({
        identity: { cluster: "c", incarnation: 1, node: "b" },
        resolve: () => `127.0.0.1:${port}`,
        onPeerDown: () => undefined,
        onFailure: (_, error) => resolve(error),
        limits: { connectMs: 50 },
      });
      closing.push(() => peers.close());
      peers.send("a", heartbeat(1));
    });
    expect((await failure).message).toContain("timeout");
  });

  test.each([
    { what: "an open stream", sends: false },
    { what: "a stream that goes on sending", sends: true },
  ])("is noticed by keepalive on $what", async ({ sends }) => {
    const server = await serve({ listen: "127.0.0.1:0", coordination: echo });
    closing.push(() => server.close());
    const link = await relay(server.port);
    const channel = openChannel(link.address, { keepaliveMs: 100, keepaliveTimeoutMs: 100 });
    closing.push(() => channel.close());
    const client = new Recorder<IServerFrame>();
    const stream = channel.session(client);
    stream.send({ requests: [{ id: 1 }] });
    await client.received(1);
    link.freeze();
    const sending = sends
      ? setInterval(() => stream.send({ requests: [{ id: 2 }] }), 20)
      : undefined;
    expect(codeOf(await client.closed)).toBe("REGION_UNAVAILABLE");
    clearInterval(sending);
  });
});

test("an address that does not answer is left alone after its channel is closed", async () => {
  const { port, sockets } = await silence();
  const source = ["--conditions", "@meridian/source"];
  const program = [...source, "--input-type=module", "--eval", asking, `127.0.0.1:${port}`];
  const { stdout } = await promisify(execFile)(process.execPath, program, {
    cwd: import.meta.dirname,
  });
  expect(stdout).toBe("DEADLINE");
  // The server accepts connections in order, so this is the last one.
  const last = connect(port, "127.0.0.1");
  closing.push(() => last.destroy());
  await once(last, "connect");
  const isLast = ({ remotePort }: Socket): boolean => remotePort === last.localPort;
  await expect.poll(() => sockets.some(isLast)).toBe(true);
  expect(sockets).toHaveLength(2);
});

test.each([
  { why: "a ping waits", bytes: 32 << 20, bytesPerSecond: 8 << 20, keepaliveMs: 800 },
  { why: "the system takes no more", bytes: 6 << 20, bytesPerSecond: 1 << 19, keepaliveMs: 750 },
])("a transfer in progress is not cut off, however long $why", async (slow) => {
  const { bytes, bytesPerSecond, keepaliveMs } = slow;
  let received = 0;
  const members = new Map([["c", memberThatCounts((count) => (received += count))]]);
  const server = await serve({
    listen: "127.0.0.1:0",
    peers: members,
    limits: { keepaliveMs: 800, keepaliveTimeoutMs: 800 },
  });
  closing.push(() => server.close());
  const link = await relay(server.port, bytesPerSecond);
  const failures: string[] = [];
  const peers = createPeerTransport({
    identity: { cluster: "c", incarnation: 1, node: "b" },
    resolve: () => link.address,
    onPeerDown: () => undefined,
    onFailure: (_, error) => failures.push(error.message),
    limits: { keepaliveMs, keepaliveTimeoutMs: keepaliveMs },
  });
  closing.push(() => peers.close());
  async function* records(): AsyncGenerator<readonly Uint8Array[]> {
    for (let sent = 0; sent < bytes; sent += 1 << 18) yield [Buffer.alloc(1 << 18)];
  }
  const groups = [{ name: "all", voters: ["a", "b"], weight: 1 }];
  const none = { learners: [], witnesses: [], outgoingGroups: [], autoLeave: false };
  const mark = { index: 5, term: 1, configuration: { groups, ...none } };
  const isThere = await peers.sendSnapshot("a", { mark, leaderTerm: 1, records: records() });
  expect(failures).toEqual([]);
  expect(isThere).toBe(true);
  expect(received).toBe(bytes);
});

function memberThatCounts(count: (bytes: number) => void): PeerMember {
  return {
    identity: { cluster: "c", incarnation: 1, node: "a" },
    handler: {
      onFrame: () => undefined,
      onPeerDown: () => undefined,
      async onSnapshot(_, { records }) {
        for await (const batch of records) for (const record of batch) count(record.byteLength);
        return { installed: true, reason: "" };
      },
    },
  };
}

/** Creates a stream that limits throughput to `bytesPerSecond`. */
function paced(bytesPerSecond: number): Transform {
  return new Transform({
    transform(chunk: Buffer, _, done) {
      if (bytesPerSecond === Infinity) return done(null, chunk);
      setTimeout(() => done(null, chunk), (chunk.byteLength / bytesPerSecond) * 1000);
    },
  });
}

/**
 * Forwards bytes in both directions until frozen. Then connections stay open and nothing passes.
 */
async function relay(
  port: number,
  bytesPerSecond = Infinity,
): Promise<{ address: string; freeze: () => void }> {
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    const far = connect(port, "127.0.0.1");
    near.pipe(paced(bytesPerSecond)).pipe(far).pipe(near);
    for (const socket of [near, far]) socket.on("error", () => undefined);
    sockets.push(near, far);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closing.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const freeze = (): void => {
    for (const socket of sockets) socket.unpipe().pause();
  };
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, freeze };
}
