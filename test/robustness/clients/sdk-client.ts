import type { Meridian } from "@meridian/client";

import type { Held, Locker } from "../../faults/lock-book.ts";
import type { Children, Data, Node, NodeClient, Part, Stat } from "./node-client.ts";

/** Meridian's own client, using the same paths as the door clients. */
export class SdkClient implements NodeClient, Locker {
  readonly name = "sdk";
  readonly knowsNull = false;
  readonly #client: Meridian;
  readonly #root: string;
  #expiries = 0;

  constructor(client: Meridian, root: string) {
    this.#root = root;
    this.#client = client;
    client.onSession(({ state }) => {
      if (state !== "expired") return;
      this.#expiries += 1;
      queueMicrotask(() => client.renew());
    });
  }

  get(path: string): Promise<Node> {
    return this.#get(path, "regional");
  }

  getLatest(path: string): Promise<Node> {
    return this.#get(path, "strict");
  }

  children(path: string): Promise<Children> {
    return this.#client.children(this.#root + path, { consistency: "regional" });
  }

  create(path: string, data: Data, isEphemeral = false): Promise<unknown> {
    return this.#client.create(this.#root + path, data ?? "", { ephemeral: isEphemeral });
  }

  async set(path: string, data: Data, version: number): Promise<Stat> {
    return (await this.#client.set(this.#root + path, data ?? "", { version })).stat;
  }

  delete(path: string): Promise<unknown> {
    return this.#client.delete(this.#root + path);
  }

  multi(parts: readonly Part[]): Promise<unknown> {
    return this.#client.multi(parts.map((part) => ({ ...part, path: this.#root + part.path })));
  }

  session(): Promise<string> {
    return Promise.resolve(String(this.#expiries));
  }

  /** The SDK's lock. It waits indefinitely, so that a hang is not masked. */
  lock(path: string): { acquire(): Promise<Held> } {
    return { acquire: () => this.#client.lock(this.#root + path).acquire() };
  }

  renew(): void {
    this.#client.renew();
  }

  async #get(path: string, consistency: "regional" | "strict"): Promise<Node> {
    const { text, stat } = await this.#client.get(this.#root + path, { consistency });
    return { data: text, stat };
  }
}
