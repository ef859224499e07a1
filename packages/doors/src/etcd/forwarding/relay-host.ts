import { every, refuseOutside } from "@meridian/serving";
import type { FrameHandler, FrameStream } from "@meridian/transport";
import { isWithin, storesMax, validatePath } from "@meridian/tree";
import {
  type Encodable,
  type IRelayFrame,
  type IRelayOpening,
  MeridianError,
} from "@meridian/wire";
import { admissionOf } from "../../store-admission.ts";
import { HostedTunnel } from "./hosted-tunnel.ts";
import { countingMarkOf } from "../migrations/regional-revisions.ts";
import { loadMemberMethods } from "../protocol/protocol.ts";
import { type EtcdNode, EtcdService } from "../service.ts";

type Frames = FrameStream<Encodable<IRelayFrame>>;

/** Maximum number of doors with different roots or settings that one member serves. */
const servicesMax = 2 * storesMax;
/** Interval at which a member checks that it can still serve its tunnels. */
const checkMs = 500;

/** How long a member that is stopping waits for the doors' open calls. */
const leavingMs = 1_000;

/** Serves the calls that other nodes' etcd doors forward. */
export class RelayHost {
  readonly #options: EtcdNode;
  readonly #services = new Map<string, EtcdService>();
  readonly #open = new Map<Frames, { opening: IRelayOpening; service: EtcdService }>();
  readonly #tunnels = new Set<HostedTunnel>();
  readonly #methods = loadMemberMethods();
  #onNoTunnels: (() => void) | undefined;
  /**
   * Tunnels that failed the last check. Their streams are ended with a reason before they
   * close.
   */
  #refused: readonly Frames[] = [];
  readonly #stopChecks: () => void;

  constructor(options: EtcdNode) {
    this.#options = options;
    this.#stopChecks = every(options.clock, checkMs, () => this.#endRefused());
  }

  /** Accepts a `Relay` stream. */
  accept(frames: Frames): FrameHandler<IRelayFrame> {
    let handler: FrameHandler<IRelayFrame> | undefined;
    return {
      onFrame: (frame) => {
        if (handler === undefined) handler = this.#begin(frames, frame.opening);
        else handler.onFrame(frame);
      },
      onPart: (bytes) => handler?.onPart?.(bytes),
      onDrain: () => handler?.onDrain?.(),
      onClose: (error) => {
        this.#open.delete(frames);
        handler?.onClose(error);
        if (handler instanceof HostedTunnel) this.#tunnels.delete(handler);
        if (this.#tunnels.size === 0) this.#onNoTunnels?.();
      },
    };
  }

  /** Number of watches held by the clients of other nodes' doors. */
  get watchCount(): number {
    return [...this.#services.values()].reduce((sum, { watchCount }) => sum + watchCount, 0);
  }

  /** Sends the doors to other members, and waits until their open calls are answered. */
  async leave(): Promise<void> {
    if (this.#tunnels.size === 0) return;
    for (const tunnel of this.#tunnels) tunnel.leave();
    await new Promise<void>((resolve) => {
      const stopTimer = this.#options.clock.after(leavingMs, resolve);
      this.#onNoTunnels = () => (stopTimer(), resolve());
    });
  }

  close(): void {
    this.#stopChecks();
    for (const service of this.#services.values()) service.close();
    for (const frames of this.#open.keys()) frames.close();
  }

  #begin(
    frames: Frames,
    opening: IRelayOpening | undefined,
  ): FrameHandler<IRelayFrame> | undefined {
    const service = opening && (this.#refusalOf(opening) ?? this.#serviceFor(opening));
    if (opening === undefined || !(service instanceof EtcdService)) {
      const unnamed = new MeridianError("BAD_ARGUMENTS", "the first frame must name a door");
      frames.close(service instanceof Error ? service : unnamed);
      return undefined;
    }
    const { node, url, root, departed } = opening;
    service.register(node, url);
    service.unregister(departed);
    this.#open.set(frames, { opening, service });
    const { pipeline, clock } = this.#options;
    const admission = admissionOf(pipeline.admission, root);
    const parts = { service, methods: this.#methods, admission, node, clock };
    const tunnel = new HostedTunnel(frames, parts);
    this.#tunnels.add(tunnel);
    return tunnel;
  }

  #serviceFor(opening: IRelayOpening): EtcdService | MeridianError {
    const { root, storeId, progressMs } = opening;
    const name = `${progressMs} ${storeId} ${root}`;
    const known = this.#services.get(name);
    if (known?.hasLeft === false) return known;
    if (this.#services.size >= servicesMax) {
      const message = `a member can serve etcd doors with at most ${servicesMax} different roots`;
      return new MeridianError("OVERLOADED", message);
    }
    const service = new EtcdService(this.#options, { root, storeId, progressMs });
    this.#services.set(name, service);
    return service;
  }

  #refusalOf(opening: IRelayOpening): MeridianError | undefined {
    const { root, storeId, region, progressMs, hasCalls } = opening;
    const { tree, place, serving, isReadable } = this.#options.node;
    const fault = progressMs > 0 ? validatePath(root) : "the progress interval must be positive";
    if (fault !== undefined) return new MeridianError("BAD_ARGUMENTS", fault);
    // A door of 0.6.0 offers whole connections until its node learns that its cluster is finalized.
    // It must try again, and would take UNSUPPORTED as a reason to count revisions by itself.
    if (!hasCalls) return new MeridianError("NOT_LEADER", `${place.node} takes only calls`);
    if (!serving || !isReadable) {
      return new MeridianError("NOT_LEADER", `${place.node} has no leader`);
    }
    if (tree.holding.storeOf(root) !== place.cluster || tree.stores.hasLeft(root)) {
      return new MeridianError("MOVED", `${root} does not belong to cluster ${place.cluster}`);
    }
    // A door that replays its region's log may not have come to the mark yet.
    if (storeId === "" && tree.stat(countingMarkOf(root, region)) !== undefined) {
      return new MeridianError("NOT_LEADER", `the revisions of ${root} are not raised yet`);
    }
    const gone = tree.stores.refuseDoor(storeId);
    if (gone !== undefined) return new MeridianError("MOVED", gone);
    const outside = refuseOutside(tree, region, () => {
      const prefixes = tree.zonesInForce.map(({ prefix }) => prefix);
      return [root, ...prefixes.filter((prefix) => isWithin(prefix, root))];
    });
    return outside && new MeridianError(outside.code, outside.message);
  }

  /**
   * Closes the refused streams, so that the doors pick another member.
   */
  #endRefused(): void {
    const earlier = new Set(this.#refused);
    for (const [name, { hasLeft }] of this.#services) if (hasLeft) this.#services.delete(name);
    const refused = [...this.#open].filter(([, { opening, service }]) => {
      return service.hasLeft || this.#refusalOf(opening);
    });
    this.#refused = refused.map(([frames]) => frames);
    const error = new MeridianError("NOT_LEADER", "this member no longer serves the door");
    for (const frames of this.#refused) if (earlier.has(frames)) frames.close(error);
  }
}
