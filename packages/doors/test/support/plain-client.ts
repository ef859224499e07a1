import { onTestFinished } from "vitest";
import type { JuteReader } from "../../src/zookeeper/jute/reader.ts";
import type { Shape } from "../../src/zookeeper/jute/shape.ts";
import { JuteWriter } from "../../src/zookeeper/jute/writer.ts";
import { opcode, xid } from "../../src/zookeeper/protocol/opcode.ts";
import * as record from "../../src/zookeeper/protocol/record.ts";
import { RawClient, request } from "./raw-zookeeper.ts";

/** A door's response. */
export interface Answer {
  readonly error: number;
  readonly body: JuteReader;
}

type Lists = "data" | "exist" | "child" | "persistent" | "recursive";

const open = [{ permissions: 31, scheme: "world", id: "anyone" }];

/** A ZooKeeper client that pings, and reconnects only when the test requests it. */
export class PlainClient {
  /** Everything received, in order: `TYPE PATH` for each event, and `answer` for each response. */
  readonly heard: string[] = [];
  isConnected = false;
  /** The number of answered pings. */
  pongs = 0;
  readonly #timeoutMs: number;
  #raw: RawClient | undefined;
  #session = { sessionId: 0, password: Buffer.alloc(16) };
  #zxid = 0;
  #waiting: ((answer: Answer | undefined) => void)[] = [];

  /** Opens a session. Its connection is closed when the test finishes. */
  static async at(address: string, timeoutMs = 20_000): Promise<PlainClient> {
    const client = new PlainClient(timeoutMs);
    const pings = setInterval(() => client.#raw?.send(request(xid.ping, opcode.ping)), 500);
    onTestFinished(() => {
      clearInterval(pings);
      client.hangUp();
    });
    const outcome = await client.connect(address);
    if (outcome !== "open") throw new Error(`the session was ${outcome}`);
    return client;
  }

  private constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** The received events, without the responses. */
  get events(): readonly string[] {
    return this.heard.filter((one) => one !== "answer");
  }

  /** Resumes the session on a new connection. */
  async connect(address: string): Promise<"open" | "expired" | "refused"> {
    this.hangUp();
    const raw = new RawClient(address);
    Object.assign(raw, { timeoutMs: this.#timeoutMs, lastZxidSeen: this.#zxid });
    const granted = await raw.greet(this.#session.sessionId, this.#session.password);
    if (granted === undefined || granted.sessionId === 0) {
      raw.close();
      return granted === undefined ? "refused" : "expired";
    }
    this.#session = { sessionId: granted.sessionId, password: Buffer.from(granted.password) };
    [this.#raw, this.#waiting, this.isConnected] = [raw, [], true];
    void this.#listen(raw, this.#waiting);
    return "open";
  }

  hangUp(): void {
    this.#raw?.close();
    [this.#raw, this.isConnected] = [undefined, false];
  }

  /** Sends a request. Rejects if the connection ends first. */
  async ask(type: number, write: (to: JuteWriter) => void = () => undefined): Promise<Answer> {
    const to = new JuteWriter();
    write(to);
    this.#raw?.send(request(1, type, to.packet().subarray(4)));
    const answer = await (this.#raw &&
      new Promise<Answer | undefined>((r) => this.#waiting.push(r)));
    if (answer === undefined) throw new Error("the connection has ended");
    return answer;
  }

  /** Sends a request and returns its error code. */
  async code<T>(type: number, shape: Shape<T>, value: T): Promise<number> {
    return (await this.ask(type, (to) => shape.write(to, value))).error;
  }

  /** Creates a node with null data. Flag 1 makes it ephemeral. */
  create(path: string, flags = 0, acl = open): Promise<number> {
    return this.code(opcode.create, record.createRequest, { path, data: undefined, acl, flags });
  }

  set(path: string, text: string): Promise<number> {
    const data = Buffer.from(text);
    return this.code(opcode.setData, record.setDataRequest, { path, data, version: -1 });
  }

  delete(path: string): Promise<number> {
    return this.code(opcode.delete, record.pathVersion, { path, version: -1 });
  }

  /** Returns a node's data as text, or the error code. */
  async get(path: string, watch = false): Promise<string | number> {
    const { error, body } = await this.#read(opcode.getData, path, watch);
    return error || Buffer.from(record.dataAndStat.read(body).data ?? []).toString();
  }

  /** Returns the names of a node's children, or the error code. */
  async children(path: string, watch = false): Promise<readonly string[] | number> {
    const { error, body } = await this.#read(opcode.getChildren, path, watch);
    return error || record.names.read(body).names;
  }

  logIn(user: string): Promise<number> {
    const auth = Buffer.from(`${user}:password`);
    return this.code(opcode.auth, record.authRequest, { type: 0, scheme: "digest", auth });
  }

  /** Restores watches after a reconnect. `since` defaults to the latest zxid. */
  async setWatches(lists: Partial<Record<Lists, string[]>>, since = this.#zxid): Promise<number> {
    const { data = [], exist = [], child = [], persistent = [], recursive = [] } = lists;
    const { error } = await this.ask(opcode.setWatches2, (to) => {
      record.setWatchesRequest.write(to, { relativeZxid: since, data, exist, child });
      record.lastingWatches.write(to, { persistent, recursive });
    });
    return error;
  }

  get zxid(): number {
    return this.#zxid;
  }

  #read(type: number, path: string, watch: boolean): Promise<Answer> {
    return this.ask(type, (to) => record.pathWatch.write(to, { path, watch }));
  }

  async #listen(raw: RawClient, waiting: ((answer: Answer | undefined) => void)[]): Promise<void> {
    const next = () => raw.packet().catch(() => undefined);
    let answered = 0;
    for (let body = await next(); body !== undefined; body = await next()) {
      const header = record.replyHeader.read(body);
      this.#zxid = Math.max(this.#zxid, header.zxid);
      if (header.xid === xid.event) {
        const { type, path } = record.watchEvent.read(body);
        this.heard.push(`${type} ${path}`);
      } else if (header.xid === xid.ping) this.pongs += 1;
      else {
        this.heard.push("answer");
        waiting[(answered += 1) - 1]?.({ error: header.error, body });
      }
    }
    if (this.#raw === raw) this.hangUp();
    for (const settle of waiting.slice(answered)) settle(undefined);
  }
}
