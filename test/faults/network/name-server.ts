import { createSocket, type RemoteInfo } from "node:dgram";
import { once } from "node:events";

import { AUTHORITATIVE_ANSWER, decode, encode } from "dns-packet";

const noSuchName = 3;

/** A DNS server whose answers can be late, missing or stale. */
export class NameServer implements Disposable {
  /** The IPv4 address of each name. */
  readonly addresses: Map<string, string> = new Map();
  /** How long the answers for a name are held up. Infinity drops them. */
  readonly delaysMs: Map<string, number> = new Map();
  /** Number of answers that were held up or dropped. */
  hindered = 0;
  readonly #socket = createSocket("udp4");
  #isClosed = false;

  static async start(address: string): Promise<NameServer> {
    const server = new NameServer();
    server.#socket.on("message", (query, from) => server.#answer(query, from));
    await once(server.#socket.bind(53, address), "listening");
    return server;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#socket.close();
  }

  #answer(query: Buffer, from: RemoteInfo): void {
    const { id, questions = [] } = decode(query);
    const { name = "", type } = questions[0] ?? {};
    const data = this.addresses.get(name.toLowerCase());
    const delayMs = this.delaysMs.get(name.toLowerCase()) ?? 0;
    if (delayMs > 0) this.hindered += 1;
    if (delayMs === Infinity) return;
    const flags = AUTHORITATIVE_ANSWER | (data === undefined ? noSuchName : 0);
    const answers = type === "A" && data !== undefined ? [{ type, name, data, ttl: 5 }] : [];
    const response = encode({ type: "response", id, flags, questions, answers });
    setTimeout(() => {
      if (!this.#isClosed) this.#socket.send(response, from.port, from.address);
    }, delayMs);
  }
}
