import type { Clock, ClusterView, Pipeline } from "@meridian/serving";
import { InputBudget, openChannel } from "@meridian/transport";
import { Members } from "./cluster/members.ts";
import { handlersOf } from "./handlers.ts";
import type { ConnectNode } from "./moved/home-calls.ts";
import { loadMethods } from "./protocol/protocol.ts";
import { Gateway } from "./server/gateway.ts";
import { GrpcServer } from "./server/grpc.ts";
import { pagesOf } from "./server/pages.ts";
import { Port, type PortSecurity } from "./server/port.ts";
import { refusal } from "./protocol/status.ts";
import { Store } from "./store/store.ts";
import { WatchHub } from "./watch/watch-hub.ts";

/** What a door is made of. */
export interface EtcdDoorOptions {
  readonly node: ClusterView;
  readonly pipeline: Pipeline;
  /** Path that clients know as the place of their keys; the node's cluster owns it. */
  readonly root: string;
  readonly host: string;
  /** 0: any that is free. */
  readonly port: number;
  /** host:port by which clients reach the door, if it is another than where it listens. */
  readonly advertise?: string | undefined;
  /** Certificates of the door. Default: plain text. */
  readonly security?: PortSecurity | undefined;
  /** Counts unfinished requests together with other servers. Default: those of this door alone. */
  readonly input?: InputBudget | undefined;
  readonly random: () => number;
  readonly clock: Pick<Clock, "nowMs" | "wallMs">;
  /** Connects to a node of another cluster, where keys may move. Default: over the network. */
  readonly connect?: ConnectNode | undefined;
}

/** How often watches that want to know hear how far everything has been told, as in etcd. */
const progressMs = 10 * 60_000;

/** Lets unmodified clients of etcd v3 work on a node. */
export class EtcdDoor {
  readonly #port: Port;
  readonly #grpc: GrpcServer;
  readonly #hub: WatchHub;
  readonly #store: Store;
  /** Aborted when the door is closed. */
  readonly #isOpen: AbortController;
  readonly #progress: NodeJS.Timeout;
  #closed: Promise<void> | undefined;
  /** host:port that clients connect to. */
  readonly address: string;

  private constructor(parts: {
    readonly port: Port;
    readonly grpc: GrpcServer;
    readonly hub: WatchHub;
    readonly store: Store;
    readonly address: string;
    readonly isOpen: AbortController;
  }) {
    this.#port = parts.port;
    this.#grpc = parts.grpc;
    this.#hub = parts.hub;
    this.#store = parts.store;
    this.#isOpen = parts.isOpen;
    this.address = parts.address;
    this.#progress = setInterval(() => this.#hub.progress(), progressMs).unref();
  }

  /** Opens a door. Rejects when its address cannot be had. */
  static async open(options: EtcdDoorOptions): Promise<EtcdDoor> {
    const { node, pipeline, host } = options;
    const tls = options.security?.tls;
    const { connect = (address) => openChannel(address, { tls, isFar: true }) } = options;
    const store = new Store({ ...options, connect });
    const hub = new WatchHub(store);
    node.onTurnEnd(() => {
      // What fails for a door must not reach the loop of the node.
      try {
        hub.onTurnEnd();
        store.conditions.onTurnEnd();
      } catch (error) {
        hub.close(error as Error);
      }
    });
    const members = new Members(store);
    const wallMs = (): number => options.clock.wallMs();
    const handlers = handlersOf({ store, hub, members, random: options.random, wallMs });
    const methods = loadMethods();
    const bounds = { input: options.input ?? new InputBudget(), admission: pipeline.admission };
    const pages = pagesOf(store, () => port.connections);
    const gateway = new Gateway(methods, handlers, bounds, pages);
    const grpc = new GrpcServer(methods, handlers, bounds, gateway.adoptStream.bind(gateway));
    const port: Port = new Port(
      { http2: (socket) => grpc.adopt(socket), http1: (socket) => gateway.adopt(socket) },
      options.security,
    );
    const listened = await port.listen(host, options.port);
    const address = options.advertise ?? `${host}:${listened}`;
    const isOpen = new AbortController();
    void members.register(
      `${options.security?.tls === undefined ? "http" : "https"}://${address}`,
      isOpen.signal,
    );
    return new EtcdDoor({ port, grpc, hub, store, address, isOpen });
  }

  /** Who is connected. */
  clients(): readonly { readonly address: string; readonly connectedMs: number }[] {
    return this.#port.clients();
  }

  /** Ends the connections of all clients. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    clearInterval(this.#progress);
    this.#isOpen.abort();
    this.#store.conditions.close();
    this.#store.moved.close();
    this.#hub.close(refusal("stopped"));
    this.#grpc.close();
    await this.#port.close();
  }
}
