import type { PortSecurity } from "@meridian/transport";
import { formatAddress } from "@meridian/transport/address";
import { globalCluster } from "@meridian/tree";
import { admissionOf } from "../store-admission.ts";
import type { TunnelShare } from "./forwarding/call-tunnel.ts";
import { type ForwardingOptions, ForwardingService } from "./forwarding/forwarding-service.ts";
import { RegionalRevisions } from "./migrations/regional-revisions.ts";
import { MirrorMember } from "./mirror/mirror-member.ts";
import type { Handlers } from "./server/call.ts";
import { Port } from "./server/port.ts";
import type { Connection } from "./server/protocols.ts";
import {
  type ClientUse,
  defaultProgressMs,
  type EtcdNode,
  EtcdService,
  type EtcdSettings,
} from "./service.ts";
import { SwitchingService } from "./switching-service.ts";

/** How long the calls that were forwarded before a store came to the door's cluster may take. */
const lingerMs = 8_000;
/** How long a node that stops waits for the door's contenders to leave their queues. */
const dismissalMs = 2_000;

/** The dependencies and settings of a door. */
export interface EtcdDoorOptions extends Pick<EtcdNode, "node" | "pipeline" | "random" | "clock"> {
  /** The path under which clients' keys are stored. */
  readonly root: string;
  /** The id in the table of stores. The root's owner then serves the store, even a region. */
  readonly storeId?: string | undefined;
  readonly host: string;
  /** The port, or 0 for any free one. */
  readonly port: number;
  /** The host:port at which clients reach the door, if it differs from the listen address. */
  readonly advertise?: string | undefined;
  /** Interval between watch progress notifications. Defaults to ten minutes, as in etcd. */
  readonly progressMs?: number | undefined;
  /** The door's TLS certificates. If omitted, the door serves plaintext. */
  readonly security?: PortSecurity | undefined;
  /** Opens the connections to the group that owns a strict root. */
  readonly connectionTo: ForwardingOptions["connectionTo"];
  /** Called with the reason when no member of that group takes the door's calls. */
  readonly onRelayFailure?: ForwardingOptions["onFailure"];
}

/** The settings of a door that can change while it is open. */
type Entrance = Pick<EtcdDoorOptions, "host" | "port" | "advertise" | "security">;

/**
 * Serves unmodified etcd v3 clients on a node. If the root is in a strict zone and the node is
 * regional, the door forwards calls to the zone's group, because revisions and leases must be
 * the same in all regions.
 */
export class EtcdDoor {
  readonly #options: EtcdDoorOptions;
  readonly #node: EtcdNode;
  readonly #settings: EtcdSettings;
  readonly #port: Port;
  readonly #regional: RegionalRevisions;
  /** The service that handles connections. Set once the door is listening. */
  #service: EtcdService | ForwardingService | undefined;
  /** Holds the connections of a recorded store, which outlast `#service`. */
  #switching: SwitchingService | undefined;
  /** The zones for which the service was chosen, if nothing else can change that choice. */
  #basis: unknown;
  readonly #isOpen = new AbortController();
  /** The removed members that have already been reported to `#service`. */
  #departed: readonly string[] | undefined;
  readonly #lingering = new Set<() => void>();
  #address = "";
  #url = "";
  #closed: Promise<void> | undefined;

  private constructor(options: EtcdDoorOptions) {
    const { root, storeId, progressMs = defaultProgressMs } = options;
    this.#options = options;
    this.#node = options;
    this.#settings = { root, storeId, progressMs };
    this.#regional = new RegionalRevisions(options, options.onRelayFailure);
    this.#port = new Port(options.clock, (connection) => this.#adopt(connection));
  }

  /** Opens a door. Rejects if its address cannot be bound. */
  static async open(options: EtcdDoorOptions): Promise<EtcdDoor> {
    const door = new EtcdDoor(options);
    await door.change(options);
    return door.#start();
  }

  /** A door that does not listen. Its clients call `handlers`. */
  static unbound(options: EtcdDoorOptions): EtcdDoor {
    const door = new EtcdDoor(options);
    door.#url = `http://${formatAddress(options.host, options.port)}`;
    return door.#start();
  }

  #start(): this {
    // Register this listener before the services' listeners, so that no service notifies a watch in
    // the turn that ends the watch.
    this.#options.node.onTurnEnd(() => this.#follow(), this.#isOpen.signal);
    this.#follow();
    return this;
  }

  /** What serves a recorded store, wherever its home is. Undefined once the store is gone. */
  get handlers(): Handlers | undefined {
    return this.#switching?.handlers;
  }

  /**
   * Takes new settings, and keeps the connections that they admit.
   * @throws if the address cannot be bound. Nothing has changed then.
   */
  async change({ host, port, advertise, security }: Entrance): Promise<void> {
    const { pipeline, root } = this.#options;
    const listened = await this.#port.listen(host, port, admissionOf(pipeline.admission, root));
    this.#port.secure(security);
    this.#address = advertise ?? formatAddress(host, listened);
    const before = this.#url;
    const service = this.#service;
    this.#url = `${security?.tls === undefined ? "http" : "https"}://${this.#address}`;
    if (this.#url === before) return;
    if (service instanceof EtcdService) service.register(this.#options.node.place.node, this.#url);
    else service?.advertise(this.#url);
  }

  /** The host:port that clients connect to. */
  get address(): string {
    return this.#address;
  }

  /** The connected clients. */
  clients(): readonly (ClientUse & { readonly address: string; readonly connectedMs: number })[] {
    const uses = this.#service?.uses();
    return this.#port.clients().map((client) => {
      return { ...client, requests: 0, watches: 0, ...uses?.get(client.address) };
    });
  }

  /**
   * Takes the clients that wait in `Lock` or `Campaign` out of their queues, as etcd does when it
   * stops. Call this before `close`, while the node can still write.
   */
  retire(): Promise<void> {
    const service = this.#switching ?? this.#service;
    if (service === undefined) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const stopTimer = this.#options.clock.after(dismissalMs, resolve);
      service.handlers.dismissWaiters().finally(stopTimer).then(resolve, reject);
    });
  }

  /** Closes all client connections. */
  close(): Promise<void> {
    this.#isOpen.abort();
    this.#endServices();
    this.#closed ??= this.#port.close();
    return this.#closed;
  }

  #endServices(): void {
    this.#service?.close();
    this.#switching?.close();
    for (const finish of this.#lingering) finish();
    this.#port.disconnect();
    this.#service = undefined;
    this.#switching = undefined;
    this.#basis = undefined;
  }

  #adopt(connection: Connection): void {
    if (this.#service === undefined) connection.stream.destroy();
    else (this.#switching ?? this.#service).adopt(connection);
  }

  /** Reacts to zone and membership changes. */
  #follow(): void {
    const { node, storeId } = this.#options;
    if (node.tree.stores.refuseDoor(storeId) !== undefined) return this.#endServices();
    this.#chooseService();
    const { departed } = node;
    if (departed === this.#departed) return;
    this.#departed = departed;
    this.#service?.unregister(departed);
  }

  /** Serves locally or at another cluster, depending on the root's zone. */
  #chooseService(): void {
    const { node, root, storeId } = this.#options;
    const { tree } = node;
    const service = this.#service;
    const isSpent = service instanceof EtcdService && service.hasLeft && !tree.stores.hasLeft(root);
    if (!isSpent && this.#basis === tree.zonesInForce) return;
    const home = this.#relayedTo();
    // Only a configured door is as old as revisions that a region has counted.
    if (home === globalCluster && storeId === undefined && this.#regional.areAhead) {
      this.#regional.handOver();
      return this.#endServices();
    }
    this.#basis = storeId === undefined ? undefined : tree.zonesInForce;
    const Service = home === undefined ? EtcdService : ForwardingService;
    const isRight = service instanceof Service && !isSpent;
    if (this.#closed !== undefined) return;
    if (isRight) return service instanceof ForwardingService ? service.followHome() : undefined;
    this.#switchTo(home === undefined ? this.#own() : this.#far(home));
  }

  /** The cluster that serves the door's calls; undefined for its own. */
  #relayedTo(): string | undefined {
    const { node, root, storeId } = this.#options;
    const { tree, place } = node;
    const home = tree.holding.storeOf(root) ?? place.cluster;
    const isWhole = storeId !== undefined || tree.stores.passageOf(root) !== "settled";
    const isFar = home !== place.cluster && tree.cluster !== "" && (isWhole || tree.isGroup(home));
    return isFar ? home : undefined;
  }

  /** Only the clients of a recorded store keep their connections. */
  #switchTo(service: EtcdService | ForwardingService): void {
    const { root, pipeline, storeId, clock } = this.#options;
    const old = this.#service;
    const switching = this.#switching;
    this.#service = service;
    this.#departed = undefined;
    const isKept = storeId !== undefined;
    // The old service ends after this turn, in which it hands its watches over.
    const end = (): void => {
      old?.close();
      if (!isKept || switching === undefined) this.#port.disconnect();
    };
    if (old !== undefined && !isKept) {
      if (old instanceof EtcdService && this.#options.node.tree.stores.hasLeft(root))
        clock.defer(end);
      else end();
    } else if (old !== undefined) this.#linger(switching ? lingerMs : 0, end);
    if (!isKept) return void (this.#switching = undefined);
    const admission = admissionOf(pipeline.admission, root);
    const bounds = { clock, admission, isFar: true };
    if (switching === undefined) this.#switching = new SwitchingService(service, bounds);
    else switching.switchTo(service);
  }

  /** Calls `end` after a delay, or when the door closes. */
  #linger(delayMs: number, end: () => void): void {
    const finish = (): void => {
      stopTimer();
      this.#lingering.delete(finish);
      end();
    };
    const stopTimer = this.#options.clock.after(delayMs, finish);
    this.#lingering.add(finish);
  }

  #own(): EtcdService {
    const service = new EtcdService(this.#node, this.#settings);
    service.register(this.#options.node.place.node, this.#url);
    return service;
  }

  #far(store: string): ForwardingService {
    const { node, root, connectionTo, onRelayFailure: onFailure } = this.#options;
    const group = (): string => node.tree.holding.storeOf(root) ?? store;
    const parts = { ...this.#node, ...this.#settings };
    const mirror = (share: TunnelShare) =>
      new MirrorMember({ ...parts, url: () => this.#url }, group(), share);
    return new ForwardingService({
      ...parts,
      url: this.#url,
      group,
      connectionTo,
      mirror,
      onFailure,
    });
  }
}
