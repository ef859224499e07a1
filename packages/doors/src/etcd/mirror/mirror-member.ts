import { sealedEntriesMax, storeMark } from "@meridian/tree";
import { mirrorTest } from "../../node/mirror-test.ts";
import { admissionOf } from "../../store-admission.ts";
import { CallTunnel, type TunnelShare } from "../forwarding/call-tunnel.ts";
import { HostedTunnel } from "../forwarding/hosted-tunnel.ts";
import { type Lane, leaderlessMs } from "../forwarding/owner-tunnels.ts";
import { hasMovedBelow } from "../moved/foreign-zones.ts";
import type { Header, WatchResponse } from "../protocol/messages.ts";
import { loadMethods } from "../protocol/protocol.ts";
import { refusal } from "../protocol/status.ts";
import type { StreamCall, StreamHandler } from "../server/call.ts";
import { type EtcdNode, EtcdService, type EtcdSettings } from "../service.ts";
import { MirrorStore } from "./mirror-store.ts";
import { ownWire } from "./own-wire.ts";
import { settledIn } from "../calls/settled-answers.ts";

interface MirrorOptions extends EtcdNode, EtcdSettings {
  /** Returns the door's present URL. */
  readonly url?: () => string;
}

const watchPath = "/etcdserverpb.Watch/Watch";

/**
 * Lets the region's mirror stand in for a member of the store's group. It gives no refusal of its
 * own: whatever it cannot serve ends with an error, and the door then asks a real member.
 *
 * Suppose a put through this door got revision 9. The next read waits until the mirror has reached
 * 9, as on any tunnel, so the door's revisions never fall.
 */
export class MirrorMember {
  /** The cluster whose log it mirrors. */
  readonly owner: string;
  readonly #options: MirrorOptions;
  readonly #share: TunnelShare;
  readonly #store: MirrorStore;
  readonly #service: EtcdService;
  readonly #isMirrored: (ageMaxMs: number) => boolean;
  readonly #methods = loadMethods();
  readonly #tunnels = new Map<Lane, CallTunnel>();
  #zones: unknown;
  /** See `#findPositionMin`. */
  #positionMin = 0;
  /** Whether the mirror has the whole store with its numbers, and whether it is also young. */
  #isWhole = false;
  #isYoung = false;
  readonly #closed = new AbortController();
  /** A revision that the mirror did not reach in time. It takes no calls until it has. */
  #missed = 0;

  constructor(options: MirrorOptions, owner: string, share: TunnelShare) {
    const { node, root } = options;
    const isMirrored = mirrorTest(node, root);
    this.owner = owner;
    this.#options = options;
    this.#share = share;
    this.#isMirrored = (ageMaxMs) => isMirrored(owner, ageMaxMs);
    const term = (): number => share.homes.of(owner).term;
    this.#store = new MirrorStore(options, { cluster: owner, term });
    // This listener precedes the service's, which reports the turn's events.
    node.onTurnEnd(() => this.#follow(), this.#closed.signal);
    this.#service = new EtcdService(options, options, this.#store);
  }

  /**
   * The tunnel of a lane; undefined if the mirror takes no calls now. With `isAlone`, no member
   * answers, and any age will do, as at a member of etcd that is cut off.
   */
  tunnelOf(lane: Lane, isAlone: boolean): CallTunnel | undefined {
    // Only a member of its home can hand a watch over when a store moves.
    const { tree, root } = this.#store;
    if (lane === "watches" && tree.stores.at(root) !== undefined) return;
    // The first member to answer tells the door which revision its clients may have seen.
    const isHeardOf = this.#share.homes.of(this.owner).term > 0;
    const isFit = this.#isYoung && isHeardOf && this.#isMirrored(leaderlessMs);
    if (!(isAlone ? this.#isWhole : isFit) || this.#service.revision < this.#missed) return;
    if (this.#tunnels.get(lane)?.isOver !== false) this.#tunnels.set(lane, this.#open());
    return this.#tunnels.get(lane);
  }

  /** Whether the store's zone has local strict reads. */
  get isReadLocally(): boolean {
    return this.#zone !== undefined;
  }

  /** Like `tunnelOf`, for a linearizable read. */
  leasedTunnel(): CallTunnel | undefined {
    const tunnel = this.#store.isLeased ? this.tunnelOf("calls", false) : undefined;
    const { reads } = this.#store.pipeline.settlement;
    if (tunnel === undefined) reads.forwarded += 1;
    else reads[settledIn(this.#store) === undefined ? "local" : "waited"] += 1;
    return tunnel;
  }

  /** Without the zone's last write, the mirror's revision would be ahead of the owner's. */
  get #lacksRevision(): boolean {
    const { node, tree, root } = this.#store;
    const isLocal = tree.holding.zones.localZoneOf(root) !== undefined;
    return isLocal && node.leases?.lastWriteAt(root) === undefined;
  }

  /**
   * The first position at which the mirror has the owner's numbers. After a zone's move, the owner
   * counts the revisions of some keys apart from their zxids. The keys of a store that has moved
   * whole carry theirs, and a lease proves that the mirror has followed it to the new home.
   */
  #findPositionMin(): number {
    const { tree, root } = this.#store;
    if (!hasMovedBelow(this.#store)) return 1;
    const { prefix, moved } = tree.holding.zones.localZoneOf(root)?.zone ?? {};
    if (prefix !== root || tree.stores.at(root) === undefined) return Infinity;
    return (moved?.revision ?? Infinity) + 2 * sealedEntriesMax;
  }

  get #zone() {
    const { tree, root } = this.#store;
    return tree.holding.zones.local.get(tree.ownership(root).zone.prefix);
  }

  /** A header with the last numbers that the door has heard of from the store's home. */
  get lastHeader(): Header {
    const home = this.#store.tree.holding.storeOf(this.#options.root) ?? "";
    const { term, revision } = this.#share.homes.of(home);
    return { ...this.#store.idsIn(home, term), revision, raft_term: term };
  }

  close(): void {
    this.#closed.abort();
    this.#follow();
    this.#service.close();
  }

  /**
   * Whether the mirrored root has the door's store. The table of stores comes from another cluster,
   * so the root may be erased or another store's. Only the door's own store lists it as a member.
   */
  get #hasOwnStore(): boolean {
    const { node, root, storeId, url } = this.#options;
    if (storeId === undefined || url === undefined) return true;
    const listed = node.tree.get(`${root}/${storeMark}/${node.place.node}`);
    return listed !== undefined && Buffer.from(url()).equals(listed.data);
  }

  #follow(): void {
    const { zonesInForce } = this.#store.tree;
    if (zonesInForce !== this.#zones) this.#positionMin = this.#findPositionMin();
    this.#zones = zonesInForce;
    const { revisions, pipeline } = this.#store;
    const isNumbered = !(pipeline.settlement.isInUse && this.#lacksRevision);
    const isKnown =
      !this.#closed.signal.aborted &&
      isNumbered &&
      this.#hasOwnStore &&
      revisions.position >= this.#positionMin;
    this.#isYoung = isKnown && this.#isMirrored(leaderlessMs);
    this.#isWhole = this.#isYoung || (isKnown && this.#isMirrored(Infinity));
    if (this.#isYoung) return revisions.note();
    revisions.forget();
    for (const [lane, tunnel] of this.#tunnels) {
      if (!tunnel.isOver && (lane === "watches" || !this.#isWhole)) tunnel.close();
    }
  }

  #open(): CallTunnel {
    const { node, pipeline } = this.#options;
    const own = this.#service;
    const { unary, streams } = own.handlers;
    const watch: StreamHandler = (call) => streams.get(watchPath)?.(withoutRefusals(call));
    const service = {
      handlers: { unary, streams: new Map([[watchPath, watch]]) },
      pages: {},
      term: 0,
      memberIdOf: (name: string) => own.memberIdOf(name),
      get revision() {
        return own.revision;
      },
      reach: async (revision: number): Promise<boolean> => {
        if (await own.reach(revision)) return true;
        this.#missed = revision;
        tunnel.close();
        return false;
      },
    };
    const member = { node: node.place.node };
    const admission = admissionOf(pipeline.admission, this.#options.root);
    const { clock } = this.#options;
    const parts = { ...member, clock, service, methods: this.#methods, admission };
    const wire = ownWire((frames) => new HostedTunnel(frames, parts));
    const tunnel = new CallTunnel(wire, { ...member, cluster: this.owner }, {}, this.#share, clock);
    return tunnel;
  }
}

/** Ends a stream in place of refusing or cancelling one of its watches. */
function withoutRefusals(call: StreamCall<never, unknown>): StreamCall<never, unknown> {
  return {
    ...call,
    send(message) {
      const response = message as WatchResponse;
      const { header, events, compact_revision, cancel_reason } = response;
      if (compact_revision !== undefined || cancel_reason !== undefined) {
        call.end(refusal("leaderChanged"));
        return true;
      }
      // A part of the history may end between two noted arrivals.
      const revision = Math.max(header.revision, events?.at(-1)?.kv.mod_revision ?? 0);
      return call.send({ ...response, header: { ...header, revision } });
    },
  };
}
