import { Agent, type IncomingMessage, request } from "node:http";
import { createInterface } from "node:readline";
import { json, text } from "node:stream/consumers";

import type { Caller, Target } from "./caller.ts";

interface Pair {
  readonly value?: string;
}

/** Calls etcd's JSON gateway over HTTP/1.1, on a pool of connections. */
export function openJson({ address }: Target): Promise<Caller> {
  const options = { method: "POST", agent: new Agent({ keepAlive: true, maxSockets: 64 }) };
  const post = async (method: string, body: object): Promise<IncomingMessage> => {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(`http://${address}/v3/${method}`, options, resolve);
      sent.on("error", reject).end(JSON.stringify(body));
    });
    if (response.statusCode !== 200) throw new Error(`${method} failed: ${await text(response)}`);
    return response;
  };
  const write: Caller["write"] = async (path, value) =>
    await json(await post("kv/put", { key: btoa(path), value: value.toString("base64") }));
  return Promise.resolve({
    create: write,
    write,
    async read(path, serializable) {
      const answer = await json(await post("kv/range", { key: btoa(path), serializable }));
      return bytesOf((answer as { kvs?: Pair[] }).kvs?.[0]);
    },
    lock: () => Promise.reject(new Error("no row takes a lock at the JSON gateway")),
    async watch(path, onEvent) {
      const response = await post("watch", { create_request: { key: btoa(path) } });
      createInterface(response).on("line", (line) => {
        const { result } = JSON.parse(line) as { result: { events?: { kv: Pair }[] } };
        for (const { kv } of result.events ?? []) onEvent(bytesOf(kv));
      });
    },
  });
}

function bytesOf(pair: Pair | undefined): number {
  return Buffer.byteLength(pair?.value ?? "", "base64");
}
