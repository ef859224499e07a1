/** A client of etcd's gRPC API that repeats nothing, and does not copy values. */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { FrameReader, loadMethods } from "@meridian/doors/etcd-protocol";
import { frameOf } from "@meridian/transport";

const methods = loadMethods();

/** The fields of all answers that the benchmark reads. A 64-bit number is `unknown`. */
interface Answer {
  readonly header: { readonly revision: unknown; readonly member_id: unknown };
  readonly kvs: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[];
  readonly events: readonly unknown[];
  readonly [field: string]: unknown;
}

/** The range of the keys below a prefix that ends in a slash. */
export function below(prefix: string): { key: Buffer; range_end: Buffer } {
  return { key: Buffer.from(prefix), range_end: Buffer.from(`${prefix.slice(0, -1)}0`) };
}

export class EtcdClient implements Disposable {
  readonly address: string;
  #session: ClientHttp2Session | undefined;

  constructor(address: string) {
    this.address = address;
  }

  /** Makes a call, such as `KV/Range`, and throws its refusal. */
  call(name: string, request: object = {}, timeoutMs = 90_000): Promise<Answer> {
    return new Promise((resolve, reject) => {
      let [answer, cause]: [Answer | undefined, string] = [undefined, "the connection ended"];
      const stream = this.open(name, request, (it) => (answer = it)).end();
      const timer = setTimeout(() => stream.destroy(new Error("timed out")), timeoutMs);
      const note = ({ "grpc-message": text }: Record<string, unknown>): void => {
        if (typeof text === "string") cause = decodeURIComponent(text);
      };
      stream.on("response", note).on("trailers", note);
      stream.on("error", ({ message }: Error) => (cause = message));
      stream.on("close", () => {
        clearTimeout(timer);
        if (answer === undefined) reject(new Error(`${name} at ${this.address}: ${cause}`));
        else resolve(answer);
      });
    });
  }

  /** Opens a stream with its first request. */
  open(name: string, request: object, onAnswer: (answer: Answer) => void): ClientHttp2Stream {
    const method = methods.get(`/etcdserverpb.${name}`);
    if (method === undefined) throw new Error(`there is no method ${name}`);
    const head = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
    const stream = this.#connected().request({ ...head, ":path": method.path });
    const reader = new FrameReader(2 ** 30);
    stream.write(frameOf(method.request.encode(request).finish()));
    stream.on("error", () => undefined);
    return stream.on("data", (chunk: Buffer) => {
      for (const it of reader.add(chunk)) onAnswer(method.response.decode(it) as unknown as Answer);
    });
  }

  /** Puts keys in one transaction, if `compare` holds. Returns the revision. */
  async put(puts: readonly object[], compare: readonly object[] = []): Promise<number> {
    const success = puts.map((it) => ({ request_put: it }));
    const { header, succeeded } = await this.call("KV/Txn", { compare, success });
    if (succeeded !== true) throw new Error("a comparison failed");
    return Number(header.revision);
  }

  /** Reads a prefix in pages of 500 at one revision, and returns the number of keys. */
  async list(prefix: string, revision = 0): Promise<number> {
    const request = { ...below(prefix), limit: 500, revision };
    for (let count = 0; ;) {
      const { header, kvs, more } = await this.call("KV/Range", request);
      count += kvs.length;
      if (more !== true) return count;
      request.key = Buffer.concat([kvs.at(-1)?.key ?? Buffer.of(), Buffer.of(0)]);
      request.revision ||= Number(header.revision);
    }
  }

  /** Resolves if the member answers a linearizable read within a second. */
  ping(): Promise<Answer> {
    return this.call("KV/Range", { key: Buffer.from("/none") }, 1_000);
  }

  async status(): Promise<{ id: unknown; isLeader: boolean; term: number }> {
    const { header, leader, raftTerm } = await this.call("Maintenance/Status");
    const id = header.member_id;
    return { id, isLeader: String(id) === String(leader), term: Number(raftTerm) };
  }

  [Symbol.dispose](): void {
    // Node 20 corrupts its memory if a client's session is destroyed in its own callback.
    setImmediate(() => this.#session?.destroy());
  }

  #connected(): ClientHttp2Session {
    if (this.#session?.closed === false && !this.#session.destroyed) return this.#session;
    const options = { settings: { initialWindowSize: 2 ** 24 }, maxSessionMemory: 1_000 };
    const session = connect(`http://${this.address}`, options).on("error", () => undefined);
    session.on("connect", () => session.destroyed || session.setLocalWindowSize(2 ** 26));
    return (this.#session = session);
  }
}
