import { connect as connectHttp2 } from "node:http2";
import { connect } from "@meridian/client";
import protobuf from "protobufjs";
import { ZookeeperFrames, zookeeperRequest } from "../../system/support/zookeeper-frames.ts";

/** The addresses of one server. */
export type Ports = Readonly<Record<"SDK" | "ZooKeeper" | "etcd", string>>;

/** What a client does. A lock turn takes a free lock and releases it. */
type Operations = Readonly<Record<"write" | "read" | "lock turn", () => Promise<unknown>>>;

/** Connects a client. `name` keeps apart the nodes of several clients of the SDK. */
type Connect = (address: string, name: string) => Promise<Operations>;

/** The ways into a server. */
export const ways: Readonly<Record<keyof Ports, Connect>> = {
  SDK: throughSdk,
  ZooKeeper: throughZookeeper,
  etcd: throughEtcd,
};

const value = Buffer.alloc(256, 1);

async function throughSdk(address: string, name: string): Promise<Operations> {
  const client = await connect({ endpoints: [address], region: "local" });
  const path = `/regions/local/${name}`;
  await client.create(path, value);
  const lock = client.lock(`${path}-lock`);
  return {
    write: () => client.set(path, value),
    read: () => client.get(path),
    "lock turn": async () => (await lock.acquire()).release(),
  };
}

async function throughZookeeper(address: string): Promise<Operations> {
  const client = await ZookeeperFrames.open(address);
  const ask = async (...request: Parameters<ZookeeperFrames["ask"]>): Promise<void> => {
    const code = await client.ask(...request);
    if (code !== 0) throw new Error(`request of type ${request[0]} failed with code ${code}`);
  };
  const { create, getData, setData, getChildren, delete: erase } = zookeeperRequest;
  const openToAll = [1, 31, "world", "anyone"];
  const [persistent, ephemeralSequential, anyVersion] = [0, 3, -1];
  for (const path of ["/zk", "/zk-lock"]) await ask(create, path, "", ...openToAll, persistent);
  let sequence = 0;
  return {
    write: () => ask(setData, "/zk", value.byteLength, value, anyVersion),
    read: () => ask(getData, "/zk", false),
    async "lock turn"() {
      await ask(create, "/zk-lock/n", "", ...openToAll, ephemeralSequential);
      await ask(getChildren, "/zk-lock", false);
      await ask(erase, `/zk-lock/n${String(sequence).padStart(10, "0")}`, anyVersion);
      sequence += 1;
    },
  };
}

async function throughEtcd(address: string): Promise<Operations> {
  const session = connectHttp2(`http://${address}`);
  const ask = (method: string, ...fields: readonly (Buffer | number)[]): Promise<void> =>
    new Promise((resolve, reject) => {
      const headers = { ":method": "POST", ":path": method, "content-type": "application/grpc" };
      const stream = session.request({ ...headers, te: "trailers" }).on("error", reject);
      stream.on("trailers", (trailers) => trailers["grpc-status"] === "0" && resolve());
      stream.on("close", () => reject(new Error(`${method} was refused`)));
      stream.resume().end(messageOf(fields));
    });
  const [key, lock, lease, ttlSeconds] = [Buffer.from("/etcd"), "/etcd-lock", 1, 60];
  await ask("/etcdserverpb.Lease/LeaseGrant", ttlSeconds, lease);
  return {
    write: () => ask("/etcdserverpb.KV/Put", key, value),
    read: () => ask("/etcdserverpb.KV/Range", key),
    async "lock turn"() {
      await ask("/v3lockpb.Lock/Lock", Buffer.from(lock), lease);
      await ask("/v3lockpb.Lock/Unlock", Buffer.from(`${lock}/${lease}`));
    },
  };
}

/** A gRPC message with these fields, numbered from 1. */
function messageOf(fields: readonly (Buffer | number)[]): Buffer {
  const writer = protobuf.Writer.create();
  for (const [place, field] of fields.entries()) {
    if (typeof field === "number") writer.uint32((place + 1) * 8).uint32(field);
    else writer.uint32((place + 1) * 8 + 2).bytes(field);
  }
  const message = Buffer.concat([Buffer.alloc(5), writer.finish()]);
  message.writeUInt32BE(message.byteLength - 5, 1);
  return message;
}
