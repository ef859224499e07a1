import { connect, createServer, type Server, type Socket } from "node:net";

import { openChannel } from "@meridian/transport";

/** Inspects the bytes of one connection as they pass. */
export interface Onlooker {
  fromClient(chunk: Buffer): void;
  /** Forwards the bytes that may pass. Returns false to cut the connection here. */
  fromServer(chunk: Buffer, pass: (bytes: Buffer) => void): boolean;
}

/** Lets everything through. */
const blind: Onlooker = {
  fromClient() {},
  fromServer(chunk, pass) {
    pass(chunk);
    return true;
  },
};

/** The bytes that a proxy holds back without closing a connection, as a cut cable does. */
type Stalled = "nothing" | "requests" | "answers" | "both";

/** A TCP proxy between one client and one node, which can cut its connections. */
class Proxy {
  readonly #server: Server;
  readonly #pairs = new Map<() => void, readonly [Socket, Socket]>();
  #stalled: Stalled = "nothing";
  readonly #look: () => Onlooker;
  readonly #isDark: () => boolean;
  address = "";

  constructor(target: string, look: () => Onlooker, isDark: () => boolean) {
    this.#look = look;
    this.#isDark = isDark;
    this.#server = createServer((caller) => this.#join(caller, target));
  }

  listen(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen(0, "127.0.0.1", () => {
        const at = this.#server.address();
        if (at === null || typeof at === "string") throw new Error("a port was expected");
        this.address = `127.0.0.1:${at.port}`;
        resolve();
      });
    });
  }

  /** Resets all connections, and returns their number. */
  cut(): number {
    const count = this.#pairs.size;
    for (const end of this.#pairs.keys()) end();
    return count;
  }

  stall(what: Stalled): void {
    this.#stalled = what;
    for (const [caller, node] of this.#pairs.values()) {
      caller[what === "requests" || what === "both" ? "pause" : "resume"]();
      node[what === "answers" || what === "both" ? "pause" : "resume"]();
    }
  }

  close(): void {
    this.#server.close();
    this.cut();
  }

  #join(caller: Socket, target: string): void {
    if (this.#isDark()) {
      caller.on("error", () => {});
      caller.resetAndDestroy();
      return;
    }
    const [host = "", port = ""] = target.split(":");
    const node = connect({ host, port: Number(port), noDelay: true });
    caller.setNoDelay(true);
    const onlooker = this.#look();
    const end = (): void => {
      this.#pairs.delete(end);
      reset(caller);
      reset(node);
    };
    this.#pairs.set(end, [caller, node]);
    caller.on("data", (chunk: Buffer) => {
      onlooker.fromClient(chunk);
      node.write(chunk);
    });
    node.on("data", (chunk: Buffer) => {
      if (!onlooker.fromServer(chunk, (bytes) => caller.write(bytes))) end();
    });
    for (const socket of [caller, node]) {
      socket.on("error", end);
      socket.on("close", end);
    }
    if (this.#stalled !== "nothing") this.stall(this.#stalled);
  }
}

/** Node cannot reset a socket that is shutting down: it stays open, and the process never exits. */
function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/**
 * One client's routes to a cluster, with a proxy in front of each node. Give the client
 * `openChannel`, which maps the nodes' addresses to those of the proxies.
 */
export class Proxies implements AsyncDisposable {
  readonly #byTarget = new Map<string, Proxy>();
  #isDark = false;

  private constructor() {}

  /** Starts a proxy for each address. `look` creates the observer of each connection. */
  static async before(
    targets: readonly string[],
    look: () => Onlooker = () => blind,
  ): Promise<Proxies> {
    const proxies = new Proxies();
    for (const target of targets) {
      const proxy = new Proxy(target, look, () => proxies.#isDark);
      await proxy.listen();
      proxies.#byTarget.set(target, proxy);
    }
    return proxies;
  }

  /** Opens a channel that goes through the proxy of the address. */
  readonly openChannel = (address: string): ReturnType<typeof openChannel> => {
    return openChannel(this.addressOf(address));
  };

  /** Returns the address of a node's proxy, or of the node itself if it has none. */
  addressOf(target: string): string {
    return this.#byTarget.get(target)?.address ?? target;
  }

  /** Resets all connections, and returns their number. */
  cut(): number {
    let count = 0;
    for (const proxy of this.#byTarget.values()) count += proxy.cut();
    return count;
  }

  /** Holds bytes back on all connections. They arrive when the stall ends. */
  stall(what: Stalled): void {
    for (const proxy of this.#byTarget.values()) proxy.stall(what);
  }

  /** Cuts all connections, and blocks new ones until the block is lifted. */
  set dark(isDark: boolean) {
    this.#isDark = isDark;
    if (isDark) this.cut();
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const proxy of this.#byTarget.values()) proxy.close();
    return Promise.resolve();
  }
}
