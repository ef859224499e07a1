import { until } from "../support/condition.ts";
import { base64, Gateway } from "../stores/gateway.ts";
import { openSession } from "../stores/zookeeper-client.ts";

/** The numbers in the header of an etcd response. */
export interface Numbers {
  readonly id: string;
  readonly term: number;
  readonly revision: number;
}

/** An etcd client that fails its test if a term or a revision falls under one cluster id. */
export class RememberingEtcd {
  readonly #gateway: Gateway;
  readonly #byId = new Map<string, Numbers>();

  constructor(address: string) {
    this.#gateway = new Gateway(address);
  }

  /** Makes a call, again until the door serves it. */
  async call(method: string, request: object = {}): Promise<Numbers> {
    const answer = await until(method, 60_000, () => this.#gateway.must(method, request));
    const header = answer.header as Record<string, string>;
    const id = header["cluster_id"] ?? "";
    const now = { id, term: Number(header["raft_term"]), revision: Number(header["revision"]) };
    const before = this.#byId.get(id) ?? { term: 1, revision: 1 };
    if (!(now.term >= before.term && now.revision >= before.revision))
      throw new Error(`${method}: ${JSON.stringify(before)} fell to ${JSON.stringify(now)}`);
    this.#byId.set(id, now);
    return now;
  }

  read(isSerializable = false): Promise<Numbers> {
    return this.call("kv/range", { key: base64("/key"), serializable: isSerializable });
  }

  /** Reads, writes several times, and reads in both ways. Returns the first numbers. */
  async work(writes = 3): Promise<Numbers> {
    const first = await this.read();
    for (let count = 0; count < writes; count += 1)
      await this.call("kv/put", { key: base64("/key") });
    await this.read(true);
    await this.call("maintenance/status");
    return first;
  }
}

/** A ZooKeeper client that reconnects with its session and its last zxid. */
export class RememberingZooKeeper {
  readonly #address: string;
  #session: { id: bigint; password: Buffer; zxid: bigint } | undefined;

  constructor(address: string) {
    this.#address = address;
  }

  /**
   * Connects, writes several times, and disconnects. Returns the first write's zxid, and whether
   * the last session was resumed. It runs out of time if the door turns the client away.
   */
  async work(writes = 3): Promise<{ readonly zxid: number; readonly isResumed: boolean }> {
    return await until("the door serves the ZooKeeper client", 60_000, async () => {
      using resumed = await openSession(this.#address, this.#session);
      using fresh = resumed.timeoutMs === 0 ? await openSession(this.#address) : undefined;
      const session = fresh ?? resumed;
      const zxids: bigint[] = [];
      for (let count = 0; count < writes; count += 1) {
        const result = await session.ask("create", "/job-", "", [[31, "world", "anyone"]], 2);
        if (!Array.isArray(result)) throw new Error(`the write failed: ${String(result)}`);
        zxids.push(session.zxid);
      }
      const isResumed = session.id === this.#session?.id;
      const { id, password, zxid } = session;
      this.#session = { id, password: Buffer.from(password), zxid };
      return { zxid: Number(zxids[0]), isResumed };
    });
  }

  /** The last zxid that the client has seen. */
  get zxid(): number {
    return Number(this.#session?.zxid);
  }
}
