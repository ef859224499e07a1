import { InputBudget } from "@meridian/transport";
import type { LineShare } from "./forwarding/call-line.ts";
import { type ForwardingOptions, ForwardingService } from "./forwarding/forwarding-service.ts";
import { MirrorMember } from "./mirror/mirror-member.ts";
import { RegionalRevisions } from "./relay/regional-revisions.ts";
import { Relay } from "./relay/relay.ts";
import { Port, type PortSecurity } from "./server/port.ts";
import type { Connection } from "./server/protocols.ts";
import { type ClientUse, type EtcdNode, EtcdService, type EtcdSettings } from "./service.ts";

/** The dependencies and settings of a door. */
export interface EtcdDoorOptions extends Pick<EtcdNode, "node" | "pipeline" | "random" | "clock"> {
  /** The path under which clients' keys are stored. */
  readonly root: string;
  readonly host: string;
  /** The port, or 0 for any free one. */
  readonly port: number;
  /** The host:port at which clients reach the door, if it differs from the listen address. */
  readonly advertise?: string | undefined;
  /** Interval between watch progress notifications. Defaults to ten minutes, as in etcd. */
  readonly progressMs?: number | undefined;
  /** The door's TLS certificates. If omitted, the door serves plaintext. */
  readonly security?: PortSecurity | undefined;
  /**
   * The budget for incomplete requests, shared with other servers. Defaults to a per-door budget.
   */
  readonly input?: InputBudget | undefined;
  /** Opens the connections to the group that owns a strict root. */
  readonly lineTo: ForwardingOptions["lineTo"];
  /** Called with the reason when no member of that group takes the door's calls. */
  readonly onRelayFailure?: ForwardingOptions["onFailure"];
}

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
  /** The service or relay that handles connections. Set once the door is listening. */
  #way: EtcdService | ForwardingService | Relay | undefined;
  /** The removed members that have already been reported to `#way`. */
  #departed: readonly string[] | undefined;
  #address = "";
  #closed: Promise<void> | undefined;

  private constructor(options: EtcdDoorOptions) {
    const { root, progressMs = 10 * 60_000, input = new InputBudget(), security } = options;
    this.#options = options;
    this.#node = { ...options, input };
    this.#settings = { root, progressMs };
    this.#regional = new RegionalRevisions(options, options.onRelayFailure);
    this.#port = new Port((connection) => this.#adopt(connection), security);
  }

  /** Opens a door. Rejects if its address cannot be bound. */
  static async open(options: EtcdDoorOptions): Promise<EtcdDoor> {
    const door = new EtcdDoor(options);
    const listened = await door.#port.listen(options.host, options.port);
    door.#address = options.advertise ?? `${options.host}:${listened}`;
    // Register this listener before the services' listeners, so that no service notifies a watch in
    // the turn that ends the watch.
    options.node.onTurnEnd(() => door.#follow());
    door.#follow();
    return door;
  }

  /** The host:port that clients connect to. */
  get address(): string {
    return this.#address;
  }

  /** The connected clients. Requests and watches of relayed clients are not visible to the door. */
  clients(): readonly (ClientUse & { readonly address: string; readonly connectedMs: number })[] {
    const uses = this.#way instanceof Relay ? undefined : this.#way?.uses();
    return this.#port.clients().map((client) => {
      return { ...client, requests: 0, watches: 0, ...uses?.get(client.address) };
    });
  }

  /** Closes all client connections. */
  close(): Promise<void> {
    this.#way?.close();
    this.#closed ??= this.#port.close();
    return this.#closed;
  }

  #adopt(connection: Connection): void {
    if (this.#way === undefined) connection.stream.destroy();
    else this.#way.adopt(connection);
  }

  /** Reacts to zone and membership changes. */
  #follow(): void {
    this.#chooseWay();
    const { departed } = this.#options.node;
    if (departed === this.#departed) return;
    this.#departed = departed;
    this.#way?.unregister(departed);
  }

  /** Serves locally or at a group, depending on the root's zone. Switching disconnects clients. */
  #chooseWay(): void {
    const { node, root, security, lineTo, onRelayFailure: onFailure } = this.#options;
    const { tree, place } = node;
    const store = tree.holding.storeOf(root) ?? place.cluster;
    const isStrict = store !== place.cluster && tree.cluster !== "" && tree.isGroup(store);
    const isRelayed = isStrict && !this.#regional.areInUse;
    if (isStrict && !isRelayed) this.#regional.handOver();
    const Far = node.lacking.has("handovers") ? Relay : ForwardingService;
    if (this.#way instanceof (isRelayed ? Far : EtcdService) || this.#closed !== undefined) return;
    this.#way?.close();
    this.#port.disconnect();
    this.#departed = undefined;
    const tls = security?.tls;
    const url = `${tls === undefined ? "http" : "https"}://${this.#address}`;
    if (isRelayed) {
      const events = { onFailure, onUnsupported: () => this.#regional.keep() };
      const group = (): string => node.tree.holding.storeOf(root) ?? store;
      const parts = { ...this.#node, ...this.#settings };
      const mirror = (share: LineShare) => new MirrorMember(parts, store, share);
      this.#way = new Far({ ...parts, url, group, lineTo, mirror, ...events });
    } else {
      this.#way = new EtcdService(this.#node, this.#settings);
      this.#way.register(place.node, url);
    }
  }
}
