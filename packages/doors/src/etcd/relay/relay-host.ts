import { refuseOutside } from "@meridian/serving";
import type { FrameHandler, FrameStream } from "@meridian/transport";
import { isWithin, validatePath } from "@meridian/tree";
import {
  type Encodable,
  type IRelayFrame,
  type IRelayOpening,
  MeridianError,
} from "@meridian/wire";
import { type EtcdNode, EtcdService } from "../service.ts";
import { RelayedBytes } from "./relayed-bytes.ts";

/** Maximum number of doors with different roots or settings that one member serves. */
const servicesMax = 64;
/** Interval at which a member checks that it can still serve its relayed connections. */
const checkMs = 500;

/** Serves the connections that other nodes' etcd doors relay to this member. */
export class RelayHost {
  readonly #options: EtcdNode;
  readonly #services = new Map<string, EtcdService>();
  readonly #open = new Map<RelayedBytes, IRelayOpening>();
  /**
   * Connections that failed the last check. Their streams are ended with a reason before they
   * close.
   */
  #refused: readonly RelayedBytes[] = [];
  readonly #check = setInterval(() => this.#endRefused(), checkMs).unref();

  constructor(options: EtcdNode) {
    this.#options = options;
  }

  /** Accepts a `Relay` stream. */
  accept(frames: FrameStream<Encodable<IRelayFrame>>): FrameHandler<IRelayFrame> {
    let bytes: RelayedBytes | undefined;
    return {
      onFrame: (frame) => {
        if (bytes === undefined) bytes = this.#begin(frames, frame.opening);
        else bytes.receive(frame);
      },
      onClose: (error) => bytes?.lose(error),
    };
  }

  /** Number of watches held by relayed clients. */
  get watchCount(): number {
    const clients = [...this.#services.values()].flatMap((service) => [...service.uses().values()]);
    return clients.reduce((sum, { watches }) => sum + watches, 0);
  }

  close(): void {
    clearInterval(this.#check);
    for (const service of this.#services.values()) service.close();
    for (const bytes of this.#open.keys()) bytes.destroy();
  }

  #begin(
    frames: FrameStream<Encodable<IRelayFrame>>,
    opening: IRelayOpening | undefined,
  ): RelayedBytes | undefined {
    const service = opening && (this.#refusalOf(opening) ?? this.#serviceFor(opening));
    if (opening === undefined || !(service instanceof EtcdService)) {
      const unnamed = new MeridianError("BAD_ARGUMENTS", "the first frame must name a door");
      frames.close(service instanceof Error ? service : unnamed);
      return undefined;
    }
    const { node, url, isHttp2, address, certified, identities } = opening;
    service.register(node, url);
    service.unregister(opening.departed);
    frames.send({});
    const stream = new RelayedBytes(frames);
    this.#open.set(stream, opening);
    stream.once("close", () => this.#open.delete(stream));
    service.adopt({ stream, isHttp2, client: { address, certified, identities } });
    return stream;
  }

  #serviceFor({ root, progressMs }: IRelayOpening): EtcdService | MeridianError {
    const name = `${progressMs} ${root}`;
    const known = this.#services.get(name);
    if (known !== undefined) return known;
    if (this.#services.size >= servicesMax) {
      const message = `a member can serve etcd doors with at most ${servicesMax} different roots`;
      return new MeridianError("OVERLOADED", message);
    }
    const service = new EtcdService(this.#options, { root, progressMs });
    this.#services.set(name, service);
    return service;
  }

  #refusalOf({ root, region, progressMs }: IRelayOpening): MeridianError | undefined {
    const { tree, place, serving, isReadable } = this.#options.node;
    const fault = progressMs > 0 ? validatePath(root) : "the progress interval must be positive";
    if (fault !== undefined) return new MeridianError("BAD_ARGUMENTS", fault);
    if (!serving || !isReadable) {
      return new MeridianError("NOT_LEADER", `${place.node} has no leader`);
    }
    if (tree.holding.storeOf(root) !== place.cluster) {
      return new MeridianError("MOVED", `${root} does not belong to cluster ${place.cluster}`);
    }
    const outside = refuseOutside(tree, region, () => {
      const prefixes = tree.zonesInForce.map(({ prefix }) => prefix);
      return [root, ...prefixes.filter((prefix) => isWithin(prefix, root))];
    });
    return outside && new MeridianError(outside.code, outside.message);
  }

  /**
   * Closes the refused connections, so their clients reconnect and the doors pick another member.
   */
  #endRefused(): void {
    const earlier = new Set(this.#refused);
    const refused = [...this.#open].filter(([, opening]) => this.#refusalOf(opening));
    this.#refused = refused.map(([bytes]) => bytes);
    for (const bytes of this.#refused) if (earlier.has(bytes)) bytes.destroy();
  }
}
