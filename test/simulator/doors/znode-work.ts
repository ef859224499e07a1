import { bodyOf, creation, dataAndStat, statOnly } from "@meridian/doors/simulation";
import {
  addWatchRequest,
  opcode,
  pathOnly,
  pathWatch,
  setDataRequest,
} from "@meridian/doors/zookeeper-protocol";
import { every } from "@meridian/serving";
import {
  Consistency,
  type Encodable,
  type IRequest,
  MeridianError,
  Request,
  Response,
} from "@meridian/wire";
import { must } from "../platform/failure.ts";
import { timeoutMs, type Work } from "./client.ts";
import { type DoorNode, roots } from "./door-node.ts";
import { ZookeeperClient } from "./zookeeper-client.ts";

const path = "/znode";
/** The znode that ZooKeeper's clients share with plain callers. */
export const znode = `${roots.zookeeper}${path}`;
const ephemeral = 1;

/** Sets and reads the znode, and holds an ephemeral znode and a persistent watch. */
export const zookeeperWork: Work = async (client) => {
  const { ledger, counter, random, tell, fail } = client.setting;
  const door = client.node.openZookeeper({
    info: (fields, text) => tell(`${client.name}: ${text} ${JSON.stringify(fields)}`),
    error: (fields, text) => fail(new Error(`${text} ${JSON.stringify(fields)}`)),
  });
  const session = new ZookeeperClient(door);
  const own = `/held-by-${client.name}`;
  const read = async (at: string) => {
    await session.call(opcode.sync, bodyOf(pathOnly, { path: at }));
    return dataAndStat.read(
      await session.call(opcode.getData, bodyOf(pathWatch, { path: at, watch: false })),
    );
  };
  await session.open(timeoutMs);
  every(client.node.member.clock, timeoutMs / 3, () => session.ping());
  await session.call(opcode.create, creation(own, ephemeral));
  await session.call(opcode.addWatch, bodyOf(addWatchRequest, { path, mode: 0 }));
  client.repeat("zookeeper register", async (value) => {
    const judge = ledger.begin(znode);
    if (random() < 0.3) {
      const { data, stat } = await read(path);
      return judge({ value: textOf(data), count: stat.version + 1 });
    }
    const set = bodyOf(setDataRequest, { path, data: Buffer.from(value), version: -1 });
    judge({
      value,
      count: statOnly.read(await session.call(opcode.setData, set)).stat.version + 1,
    });
  });
  return async () => {
    if (client.mayFail && !session.isOpen) return;
    await read(own);
    const due = ledger.valuesOf(znode).length - 1;
    must(session.events === due, () => `${client.name} got ${session.events} of ${due} events`);
    counter.count("zookeeper events", due);
  };
};

/** Sets and reads the znode through the node's router, without a session or a request id. */
export const plainWork: Work = async (client) => {
  const { ledger, random } = client.setting;
  const read = async (): Promise<void> => {
    const judge = ledger.begin(znode);
    const { node } = await execute(client.node, {
      get: { path: znode },
      consistency: Consistency.STRICT,
    });
    judge({ value: textOf(node?.data), count: node!.stat!.version + 1 });
  };
  client.repeat("plain register", async (value) => {
    if (random() < 0.3) return await read();
    const judge = ledger.begin(znode);
    const { node } = await execute(client.node, {
      set: { path: znode, data: Buffer.from(value), version: -1 },
    });
    judge({ value, count: node!.stat!.version + 1 });
  });
  return read;
};

/** Makes a plain call at a node. @throws {MeridianError} */
export async function execute(node: DoorNode, request: Encodable<IRequest>) {
  const caller = { address: "client:1", signal: new AbortController().signal, deadlineMs: 20_000 };
  const whole = Request.decode(Request.encode(request));
  const { response } = await node.services().coordination!.execute(whole, caller);
  if (response.error) throw MeridianError.fromWire(response.error);
  return Response.decode(Response.encode(response));
}

function textOf(data: Uint8Array | undefined): string {
  return Buffer.from(data ?? []).toString();
}
