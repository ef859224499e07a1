import { type ClientHttp2Session, connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { type Message, openCall } from "../stores/grpc-client.ts";
import { type Field, openSession } from "../stores/zookeeper-client.ts";

const [pauseMs, timeoutMs] = [20, 10_000];
/** A neighbour connects anew after this many writes. */
const visitEvery = 10;
const anyone: Field = [[31, "world", "anyone"]];

/** An honest client. */
interface Client extends Disposable {
  write(): Promise<void>;
  /** Renews its lease or session, and uses a new connection. */
  visit(): Promise<void>;
  /** Checks that it has lost nothing. */
  confirm(): Promise<void>;
}

/** Keeps an honest client busy until `stop`, which rejects with its first error. */
export class Neighbour implements Disposable {
  /** The duration of each write. */
  readonly timesMs: number[] = [];
  readonly #running: Promise<void>;
  #isOn = true;

  private constructor(name: string, client: Client) {
    this.#running = this.#run(client).catch((cause: Error) => {
      throw new Error(`the neighbour at ${name} failed: ${cause.message}`, { cause });
    });
    this.#running.catch(() => undefined);
  }

  static async start(protocol: "etcd" | "zookeeper", address: string): Promise<Neighbour> {
    const open = protocol === "etcd" ? etcdClient : zookeeperClient;
    const key = `/${Math.random().toString(36).slice(2)}`;
    return new Neighbour(`${protocol} ${address}`, await open(address, key));
  }

  async stop(): Promise<void> {
    this.#isOn = false;
    await this.#running;
  }

  [Symbol.dispose](): void {
    this.#isOn = false;
  }

  async #run(given: Client): Promise<void> {
    using client = given;
    do {
      const sinceMs = performance.now();
      await client.write();
      const tookMs = performance.now() - sinceMs;
      if (this.timesMs.push(tookMs) % visitEvery === 0 || tookMs > 200) await client.visit();
      await sleep(pauseMs);
    } while (this.#isOn);
    await client.confirm();
  }
}

/** Makes one call, and throws its refusal. */
export async function call(line: ClientHttp2Session, name: string, request: object, token = "") {
  const open = openCall(line, name, token);
  open.send(request);
  const messages = await open.end();
  const { error } = messages.find((it) => "error" in it) ?? {};
  if (error !== undefined || messages.length === 0) throw new Error(`${name}: ${String(error)}`);
  return messages[0] as Message;
}

/** Connects to an etcd door. */
export function dial(address: string): ClientHttp2Session & Disposable {
  const line = connect(`http://${address}`).on("error", () => undefined);
  return Object.assign(line, { [Symbol.dispose]: () => line.destroy() });
}

async function etcdClient(address: string, key: string): Promise<Client> {
  const line = dial(address);
  // A refused client that stayed connected would look like a leak of the node.
  return await etcdClientOn(line, address, key).catch((error: unknown) => {
    line.destroy();
    throw error;
  });
}

async function etcdClientOn(
  line: ClientHttp2Session,
  address: string,
  key: string,
): Promise<Client> {
  const { ID: lease } = await call(line, "LeaseGrant", { TTL: timeoutMs / 1_000 });
  const watch = openCall(line, "Watch");
  watch.send({ create_request: { key } });
  await watch.upTo("created");
  let count = 0;
  return {
    write: async () => {
      await call(line, "Put", { key, value: `v${(count += 1)}.`, lease });
    },
    async visit() {
      const { TTL } = await call(line, "LeaseKeepAlive", { ID: lease });
      if (TTL === undefined) throw new Error("the lease has ended");
      using other = dial(address);
      await call(other, "Range", { key });
    },
    async confirm() {
      const all = await watch.upTo(`v${count}.`);
      const events = all.flatMap(({ events = [] }) => events as unknown[]);
      if (events.length !== count) throw new Error(`${events.length} events of ${count} writes`);
    },
    [Symbol.dispose]: () => line.destroy(),
  };
}

async function zookeeperClient(address: string, path: string): Promise<Client> {
  const session = await openSession(address, { timeoutMs });
  const must = async (at: typeof session, ...asked: Parameters<typeof session.ask>) => {
    const result = await at.ask(...asked);
    if (!Array.isArray(result)) throw new Error(`${asked[0]}: ${String(result)}`);
  };
  await must(session, "create", path, "", anyone, 1).catch((error: unknown) => {
    session[Symbol.dispose]();
    throw error;
  });
  let count = 0;
  return {
    async write() {
      await must(session, "exists", path, true);
      await must(session, "setData", path, `${(count += 1)}`, -1);
    },
    async visit() {
      using other = await openSession(address, { timeoutMs, zxid: session.zxid });
      await must(other, "getData", path, false);
      await other.ask("closeSession");
    },
    async confirm() {
      await must(session, "getData", path, false);
      const { length } = session.events;
      if (length !== count) throw new Error(`${length} events of ${count} writes`);
    },
    [Symbol.dispose]: () => session[Symbol.dispose](),
  };
}
