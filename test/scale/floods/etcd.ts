import { etcdMethods, type EtcdMethod } from "@meridian/doors";
import { GrpcConnection } from "../grpc-connection.ts";
import { type Floods, largeBytes, largeKey, linger, times, unreadAnswers } from "./flood.ts";
import { openStreams, unfinishedMessage } from "./grpc-streams.ts";

const methods = etcdMethods();
const [range, put, watch] = [methodOf("KV/Range"), methodOf("KV/Put"), methodOf("Watch/Watch")];
const key = Buffer.from(largeKey);
const value = Buffer.alloc(largeBytes, 1);
/** Calls that are open at once. Node's HTTP/2 client takes minutes to queue 40,000. */
const openCallsMax = 2_000;

/** Floods at the door for etcd's clients. */
export const etcdFloods: Floods = {
  watches(address, count) {
    const created = new Promise<void>((resolve, reject) => {
      let left = count;
      const stream = new GrpcConnection(address).open(watch.path, {
        onMessage: () => {
          left -= 1;
          if (left === 0) resolve();
        },
        onEnd: () => reject(new Error("refused")),
      });
      for (let at = 0; at < count; at += 1) {
        stream.send(encode(watch, { create_request: { key: Buffer.from(`/${at}`) } }));
      }
    });
    return Promise.resolve([created]);
  },

  reads: (address, count) => calls(address, range, { key, keys_only: true }, count),

  "half-sent"(address, count) {
    const bytes = unfinishedMessage(2 * largeBytes);
    for (const stream of openStreams(address, put.path, count)) stream.sendPart(bytes);
    return linger();
  },

  unread(address, count) {
    const streams = times(count, () => openStreams(address, range.path, unreadAnswers));
    for (const stream of streams.flat()) {
      stream.pause();
      stream.send(encode(range, { key }));
    }
    return linger();
  },

  "large-reads": (address, count) => calls(address, range, { key }, count),

  "large-writes": (address, count) => calls(address, put, { key, value }, count),

  "large-writers": async (address, count) =>
    (await Promise.all(times(count, () => calls(address, put, { key, value }, 1)))).flat(),
};

/** Makes the same unary call `count` times on one connection. */
function calls(address: string, method: EtcdMethod, request: object, count: number) {
  const connection = new GrpcConnection(address);
  const message = encode(method, request);
  const call = (): Promise<unknown> =>
    new Promise<void>((resolve, reject) => {
      const onEnd = (): void => reject(new Error("refused"));
      const stream = connection.open(method.path, { onMessage: () => resolve(), onEnd });
      stream.send(message);
      stream.endSending();
    });
  const all: Promise<unknown>[] = [];
  for (let at = 0; at < count; at += 1) {
    all.push(at < openCallsMax ? call() : all[at - openCallsMax]!.then(call, call));
  }
  return Promise.resolve(all);
}

function methodOf(name: string): EtcdMethod {
  return methods.get(`/etcdserverpb.${name}`) as EtcdMethod;
}

function encode({ request }: EtcdMethod, message: object): Buffer {
  return Buffer.from(request.encode(message).finish());
}
