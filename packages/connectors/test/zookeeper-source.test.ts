import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";

import { openZookeeperDoors } from "@meridian/doors/harness";
import {
  createRequest,
  errorCode,
  nothing,
  opcode,
  PacketReader,
  pathOnly,
  pathVersion,
} from "@meridian/doors/zookeeper-protocol";
import { expect, test } from "vitest";

import { followSystem, type SourceEvent } from "../src/index.ts";
import { xidAfter, ZookeeperSocket } from "../src/zookeeper/connection.ts";

/** A proxy for a door that lacks recursive watches, like a ZooKeeper server before 3.6. */
async function openOldServer(door: string) {
  const [host = "", port] = door.split(":");
  const server = createServer((client) => {
    const own = connect(Number(port), host);
    const packets = new PacketReader(1 << 20);
    client.on("error", () => own.destroy()).on("close", () => own.destroy());
    own.on("error", () => client.destroy()).pipe(client);
    client.on("data", (bytes: Buffer) => {
      packets.push(bytes);
      for (let next = packets.next(); next?.kind === "packet"; next = packets.next()) {
        const packet = next.bytes;
        const head = Buffer.alloc(4);
        head.writeInt32BE(packet.byteLength);
        if (packet.byteLength < 8 || packet.readInt32BE(4) !== opcode.addWatch) {
          own.write(Buffer.concat([head, packet]));
          continue;
        }
        const refusal = Buffer.alloc(20);
        refusal.writeInt32BE(16, 0);
        refusal.writeInt32BE(packet.readInt32BE(0), 4);
        refusal.writeInt32BE(errorCode.unimplemented, 16);
        client.end(refusal);
      }
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  return { server, port: (server.address() as AddressInfo).port };
}

const anyone = [{ permissions: 31, scheme: "world", id: "anyone" }];

test.each(["present", "old"])(
  "the %s server tells everything, and then each change",
  async (age) => {
    const live = await openZookeeperDoors();
    const old = await openOldServer(live.addresses);
    const [host = "", port] = live.addresses.split(":");
    const door = { host, port: Number(port) };
    const writer = await ZookeeperSocket.open(door);
    const create = (path: string) => {
      const node = { path, data: Buffer.from(path), acl: anyone, flags: 0 };
      return writer.ask(opcode.create, [createRequest, node], pathOnly);
    };
    await create("/app");
    await create("/app/a");
    const stop = new AbortController();
    const servers = [age === "old" ? { host, port: old.port } : door];
    const source = { kind: "zookeeper", servers, part: "/app" } as const;
    const events = followSystem(source, "/copy", { onRead: () => undefined }, stop.signal);
    const next = async (kind: SourceEvent["kind"]) => {
      for await (const event of { [Symbol.asyncIterator]: () => ({ next: () => events.next() }) }) {
        if (event.kind === kind) return event;
      }
      throw new Error("the source has ended");
    };
    expect(await next("whole")).toMatchObject({ nodes: [{ path: "/copy" }, { path: "/copy/a" }] });
    await next("current");
    await create("/app/b");
    expect(await next("changes")).toMatchObject({ nodes: [{ path: "/copy/b" }], gone: [] });
    await writer.ask(opcode.delete, [pathVersion, { path: "/app/a", version: -1 }], nothing);
    expect(await next("changes")).toMatchObject({ nodes: [], gone: ["/copy/a"] });
    stop.abort();
    await events.return(undefined);
    writer[Symbol.dispose]();
    old.server.close();
    await live.close();
  },
);

test("request numbers wrap before they reach the reserved ones", () => {
  expect([0, 2 ** 31 - 2, 2 ** 31 - 1].map(xidAfter)).toEqual([1, 2 ** 31 - 1, 1]);
});
