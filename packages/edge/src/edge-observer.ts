import {
  ChangeFeed,
  ChangeFollower,
  decodeChange,
  decodeTransaction,
  type FollowedParts,
  Freshness,
  inStep,
  loopFields,
  mayPass,
  mirrorsOf,
  type NodeFacilities,
  type OpenFollow,
  OtherClusters,
  ownAgeMs,
  type Pipeline,
  type Place,
  prepareDigest,
  type ServingNode,
  type SessionLimits,
  SessionService,
  type TopologyNode,
  sitesOf,
  topologyResponse,
  topologyWith,
} from "@meridian/serving";
import type { Channel, Services } from "@meridian/transport";
import { type Position, Tree } from "@meridian/tree";
import {
  type Encodable,
  type IBackendAge,
  type IBookmark,
  type ISeedRemote,
  type IStatusResponse,
  type ITransaction,
  MeridianError,
  Tier,
} from "@meridian/wire";
import { type ChosenParts, hasPath, PartChoice } from "./parts/part-choice.ts";

/** Options for `EdgeObserver`. */
export interface EdgeObserverOptions extends NodeFacilities {
  readonly node: string;
  readonly region: string;
  /** Regional clusters to follow, nearest first. */
  readonly upstreams: readonly string[];
  /** Returns the shared connection to an address. */
  readonly operate: (address: string) => Channel;
  readonly follow: (address: string) => OpenFollow;
  readonly random: () => number;
  readonly limits: SessionLimits;
  /** Called with each new mirror, before any client is served from it. */
  readonly onCopy?: (tree: Tree) => void;
  /**
   * Memory budget for the mirror, which then holds only the most-read subtrees. Unlimited if
   * undefined.
   */
  readonly mirrorBytesMax?: number | undefined;
  /** The bounds of a tree, as for a member. A mirror that outgrows them is cut down to parts. */
  readonly memoryBudget?: Readonly<Record<"heapBytes" | "totalBytes", number>> | undefined;
}

/** A member's mirrors may exceed its bounds by this factor, and so may an edge's. */
const slackFactor = 1.25;
/** The edge fails over to the next region after this long without an upstream connection. */
const regionSilenceMaxMs = 10_000;
/**
 * Minimum time before failing back to the nearest region. Each switch costs a full snapshot, so the
 * edge avoids following a flapping region.
 */
const awayMsMin = 30_000;

/** A mirror of one region's view, with its position in that region's history. */
interface Mirror {
  readonly cluster: string;
  readonly incarnation: number;
  readonly tree: Tree;
  readonly freshness: Freshness;
  /** Index up to which the region's history has been applied. */
  index: number;
  /** The on-demand subtrees that this mirror holds. */
  readonly parts: ChosenParts;
}

/**
 * An edge observer: an in-memory mirror of one region's view of the platform, for reads and
 * watches. It belongs to no Raft group, follows the change stream of the nearest region, and
 * reports the age of its data in every response. A new mirror replaces the old one only when it is
 * complete and its age is known.
 */
export class EdgeObserver implements ServingNode {
  readonly sessions: SessionService;
  readonly others: OtherClusters;
  readonly #options: EdgeObserverOptions;
  readonly #startedAtMs: number;
  readonly #feed: ChangeFeed;
  readonly #cancel: () => void;
  /** The mirror that currently serves clients. */
  #mirror: Mirror;
  #follower: ChangeFollower;
  /** The mirror that a new snapshot is loaded into. */
  #next: Mirror | undefined;
  /** Whether `#next` has a complete snapshot and can apply changes. */
  #seeded = false;
  /** How much of its snapshot `#next` has. */
  #copied = { id: "", parts: 0 };
  /**
   * The current upstream cluster. The previous mirror is served until this cluster's snapshot is
   * complete.
   */
  #followed: string;
  #upstreamHeardAtMs: number;
  /** When the edge last switched to another region. */
  #movedAtMs = 0;
  /** Selects the subtrees to mirror: in on-demand zones, or everywhere if memory is limited. */
  readonly #choice: PartChoice;

  constructor(options: EdgeObserverOptions) {
    this.#options = options;
    const { region, clock, random, limits, upstreams, mirrorBytesMax } = options;
    this.#choice = new PartChoice(mirrorBytesMax, clock);
    this.#startedAtMs = clock.nowMs();
    this.#upstreamHeardAtMs = this.#startedAtMs;
    this.#followed = upstreams[0] ?? region;
    this.#mirror = {
      cluster: this.#followed,
      incarnation: 0,
      index: 0,
      tree: new Tree(),
      freshness: new Freshness(clock),
      parts: this.#choice.chosen,
    };
    this.others = new OtherClusters({
      ...options,
      topology: () => this.topology,
      channelTo: options.operate,
      mayPass: (to, via) => options.hasDetours === true && mayPass(this.tree, to, via),
    });
    this.sessions = new SessionService(this, clock, random, limits, options);
    this.#feed = new ChangeFeed(this, clock, this.sessions.pipeline);
    this.#follower = this.#follow();
    this.#cancel = inStep(clock, 1_000, () => this.#watchUpstream());
  }

  /** This edge, and the region whose view it serves. */
  get place(): Place {
    const { node, region } = this.#options;
    return { node, region, tier: "edge", cluster: this.#mirror.cluster };
  }

  /** Whether a mirror is loaded, so that clients can be served. */
  get ready(): boolean {
    return this.#mirror.index > 0;
  }

  get incarnation(): number {
    return this.#mirror.incarnation;
  }

  get tree(): Tree {
    return this.#mirror.tree;
  }

  get leader(): undefined {
    return undefined;
  }

  get takesPart(): boolean {
    return true;
  }

  get serving(): boolean {
    return this.ready;
  }

  get vouches(): boolean {
    return true;
  }

  readonly retryAfterMs: number = 0;

  submit(): boolean {
    return false;
  }

  barrier(_deadlineAtMs: number, done: (passed: boolean) => void): void {
    done(false);
  }

  ageMs(cluster: string, path?: string): number {
    const { tree, freshness } = this.#mirror;
    const own = cluster === this.#mirror.cluster;
    const index = own ? tree.appliedIndex : (tree.cursors().get(cluster)?.index ?? 0);
    return freshness.ageMs(cluster, index, this.#options.clock.nowMs(), path);
  }

  backendAges(cluster: string, index: number): readonly IBackendAge[] {
    return this.#mirror.freshness.backends(cluster, this.#options.clock.nowMs(), index);
  }

  /**
   * Returns the index unchanged, because the upstream region already reports how far its cursors
   * extend.
   */
  reach({ index }: Position): number {
    return index;
  }

  /** See `ServingNode`. */
  reads(path: string): boolean {
    const { tree, parts } = this.#mirror;
    const copies = tree.copiesAtEdges(path);
    if (copies === "none") return false;
    if (copies === "mirror" && !this.#choice.isLimited) return true;
    this.#choice.note(path);
    return hasPath(parts, path);
  }

  touch(): void {
    // An edge has no sessions.
  }

  /** The pipeline for client requests. */
  get pipeline(): Pipeline {
    return this.sessions.pipeline;
  }

  /** The services of this edge. */
  services(): Services {
    const { clock } = this.#options;
    return {
      coordination: this.sessions.handlers(),
      changes: { follow: (stream, caller) => this.#feed.accept(stream, caller) },
      admin: {
        status: () => prepareDigest(this.tree, clock).then(() => this.status()),
        topology: () => topologyResponse(this.topology, this.tree),
        transferLeadership: () => {
          throw new MeridianError("UNSUPPORTED", "an edge has no leadership to transfer");
        },
      },
    };
  }

  /** The status report of this edge. */
  status(): Encodable<IStatusResponse> {
    const { node, region, version, clock } = this.#options;
    const { tree, incarnation } = this;
    const isWhole = !this.#choice.isLimited && !tree.sparesEdges;
    return {
      node,
      region,
      version,
      tier: Tier.EDGE,
      role: "edge",
      state: "edge",
      cluster: this.place.cluster,
      incarnation,
      znodes: tree.nodeCount,
      appliedIndex: tree.appliedIndex,
      commitIndex: tree.appliedIndex,
      watches: this.sessions.watches.size,
      connections: this.sessions.connections,
      ageMs: ownAgeMs(this),
      mirrors: mirrorsOf(this, tree),
      uptimeMs: Math.floor(clock.nowMs() - this.#startedAtMs),
      memoryBytes: this.#options.memoryBytes(),
      ...loopFields(this.#options.loopDelay?.()),
      // The digest of a partial mirror would not match the region's.
      digest: isWhole ? tree.digest() : "",
      parts: [...this.#mirror.parts.parts],
    };
  }

  /** Stops the edge. */
  stop(): void {
    this.#cancel();
    this.#follower.stop();
    this.others.close();
    this.sessions.stop();
    this.#feed.stop();
  }

  #follow(): ChangeFollower {
    const { node, region, clock, follow, log } = this.#options;
    return new ChangeFollower({
      consumer: node,
      region,
      producers: this.others.endpointsOf(this.#followed),
      follow,
      view: this.others.view,
      clock,
      log,
      ownOnly: false,
      parts: this.#followedParts(),
      onDemand: () => this.#choice.chosen.prefixes,
      from: () => this.#begin(),
      copied: () => (this.#next === undefined || this.#seeded ? undefined : this.#copied),
      onSeed: (seed, costBytes) => this.#onSeed(seed, costBytes),
      onTransactions: (transactions, costBytes, _to, traces) => {
        const arrivals = traces.map(({ traceparent, index }) => {
          return this.#options.traces?.step("arrive", traceparent, index);
        });
        this.#onTransactions(transactions, costBytes);
        for (const arrival of arrivals) arrival?.end();
      },
      settlement: this.sessions.settlement,
      onLacks: (lacks) => this.#target?.tree.ranges.mirrorLacks(lacks, false),
      onBookmark: (bookmark, askedAtMs) => this.#onBookmark(bookmark, askedAtMs),
    });
  }

  #followedParts(): FollowedParts | undefined {
    const choice = this.#choice;
    if (!choice.isLimited) return undefined;
    return {
      prefixes: () => choice.chosen.prefixes,
      report: () => choice.report(),
      onPopular: (popular) => {
        if (choice.learn(popular)) this.#copyAnew();
      },
    };
  }

  /** Reloads the mirror with the new selection of subtrees, serving the old one in the meantime. */
  #copyAnew(): void {
    this.#next = undefined;
    this.#seeded = false;
    this.#follower.restart("the set of mirrored zones changed");
  }

  onZones(): void {
    this.#feed.onZones();
  }

  /** The current nodes of the platform. */
  get topology(): readonly TopologyNode[] {
    return topologyWith(this.#options.topology, this.tree.regionList);
  }

  /** The regions that can be followed, nearest first. */
  get #upstreams(): readonly string[] {
    const added = this.tree.regionList.flatMap(({ region, voters }) => (voters ? [] : region));
    const all = new Set([...this.#options.upstreams, ...added]);
    return [...all].filter((region) => !this.tree.isRemoved(region));
  }

  /** The mirror that changes are applied to; undefined until a snapshot is complete. */
  get #target(): Mirror | undefined {
    if (this.#next !== undefined) return this.#seeded ? this.#next : undefined;
    const isWanted = this.#mirror.parts === this.#choice.chosen;
    return isWanted && this.#mirror.cluster === this.#followed ? this.#mirror : undefined;
  }

  #begin(): Position {
    // Discard an incomplete snapshot that its producer does not keep.
    if (!this.#seeded && this.#copied.id === "") this.#next = undefined;
    const { incarnation, index } = this.#target ?? { incarnation: 0, index: 0 };
    return { cluster: this.#followed, incarnation, index };
  }

  #onSeed(seed: ISeedRemote, costBytes: number): void {
    const { origin: cluster, incarnation, index } = seed;
    const isFirst = seed.afterPath === "";
    this.#copied = { id: seed.copy, parts: isFirst ? 1 : this.#copied.parts + 1 };
    if (isFirst || this.#next === undefined) {
      const { regional } = sitesOf(this.#options.topology, []);
      const tree = Tree.mirrorOf(cluster, incarnation, this.#options.region, regional);
      const parts = this.#choice.chosen;
      const freshness = new Freshness(this.#options.clock);
      this.#next = { cluster, incarnation, tree, freshness, index: 0, parts };
      this.#seeded = false;
      this.#choice.begin();
    }
    const nodes = seed.nodes.map(decodeChange);
    if (this.#choice.add(nodes)) return this.#copyAnew();
    this.#next.tree.mirrorSeed(nodes);
    if (this.#shrinks(this.#next.tree)) return;
    this.#follower.credit(costBytes);
    if (!seed.last) return;
    this.#choice.finish();
    this.#next.index = index;
    this.#seeded = true;
  }

  #onTransactions(transactions: readonly ITransaction[], costBytes: number): void {
    const target = this.#target;
    if (target === undefined)
      return this.#follower.restart("received changes before their snapshot");
    const { evictedIndex } = target.tree;
    for (const transaction of transactions) {
      const applied = target.tree.mirror(decodeTransaction(transaction));
      if (target === this.#mirror) this.sessions.onApplied(applied);
    }
    // A zone may have been evicted. Make clients reconnect, so that they find it elsewhere.
    if (target.tree.evictedIndex !== evictedIndex) this.#restart();
    if (!this.#shrinks(target.tree)) this.#follower.credit(costBytes);
  }

  /** Begins a copy of only the most-read parts if a mirror no longer fits, and returns whether. */
  #shrinks(tree: Tree): boolean {
    const { memoryBudget, log } = this.#options;
    if (memoryBudget === undefined || (this.#choice.isLimited && this.#choice.isBare)) return false;
    const { heapBytes, dataBytes } = tree.footprint;
    const fits =
      heapBytes <= slackFactor * memoryBudget.heapBytes &&
      2 * heapBytes + dataBytes <= slackFactor * memoryBudget.totalBytes;
    if (fits) return false;
    log.warn(
      { heapBytes, dataBytes },
      "the mirror exceeds the memory: holding the most-read parts",
    );
    this.#choice.shrink(heapBytes + dataBytes);
    this.#followAnew();
    return true;
  }

  /** Handles a bookmark, sent with every frame of changes and several times a second when idle. */
  #onBookmark({ position, ages, lacks, gaps, echoMs }: IBookmark, askedAtMs: number): void {
    const target = this.#target;
    if (position === undefined || target === undefined) return;
    target.index = position.index;
    for (const gap of gaps) target.tree.authorities.addGap(gap);
    if (gaps.length > 0) this.sessions.watches.endAtGaps(this.tree);
    const others = ages.filter(({ origin }) => origin !== target.cluster);
    // The new mirror is served only after the first bookmark that reports all ages.
    if (target === this.#next && ages.length === 0) return;
    target.tree.mirrorProgress(
      position.index,
      others.map(({ origin, incarnation, index }) => ({ cluster: origin, incarnation, index })),
    );
    target.tree.ranges.mirrorLacks(lacks, ages.length > 0);
    for (const { origin, index, ageMs, backends } of ages) {
      target.freshness.note(origin, index, askedAtMs - ageMs, echoMs);
      target.freshness.noteBackends(origin, backends, askedAtMs, echoMs);
    }
    if (target === this.#next) this.#serve(target);
    this.sessions.onTurnEnd();
    this.#feed.onTurnEnd();
  }

  #serve(mirror: Mirror): void {
    this.#options.onCopy?.(mirror.tree);
    this.#mirror = mirror;
    this.#next = undefined;
    this.#seeded = false;
    this.#restart();
  }

  /** Makes clients and followers reconnect. */
  #restart(): void {
    this.#feed.onRestored();
    this.sessions.onRestored();
  }

  /**
   * Fails over to the next region when the upstream region is unreachable, and back to the nearest
   * one when it recovers.
   */
  #watchUpstream(): void {
    const nowMs = this.#options.clock.nowMs();
    if (this.#follower.connected) this.#upstreamHeardAtMs = nowMs;
    if (this.ready && this.#choice.review(this.tree)) this.#copyAnew();
    const isSilent = nowMs - this.#upstreamHeardAtMs >= regionSilenceMaxMs;
    const upstreams = this.#upstreams;
    const at = upstreams.indexOf(this.#followed);
    const next = upstreams[(at + 1) % upstreams.length] ?? this.#followed;
    if ((isSilent || at === -1) && next !== this.#followed) this.#move(next);
    else if (at > 0 && nowMs - this.#movedAtMs >= awayMsMin) this.#lookBack(upstreams[0] ?? next);
  }

  #lookBack(nearest: string): void {
    const { view } = this.others;
    view.doubt(nearest, undefined, true);
    if (view.contactsOf(nearest).some((it) => it.isFit && !it.isDetour)) this.#move(nearest);
  }

  /**
   * Switches to another region, starting from a snapshot. The old mirror is served until the
   * snapshot is complete.
   */
  #move(to: string): void {
    const { clock, log } = this.#options;
    const from = this.#followed;
    this.#followed = to;
    this.#movedAtMs = clock.nowMs();
    this.#upstreamHeardAtMs = this.#movedAtMs;
    log.warn({ from, to: this.#followed }, "following another region");
    this.#followAnew();
  }

  #followAnew(): void {
    this.#follower.stop();
    this.#next = undefined;
    this.#seeded = false;
    this.#follower = this.#follow();
  }
}
