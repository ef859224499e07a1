import type { Jumps } from "@meridian/tree";
import {
  type Encodable,
  type IError,
  type IHello,
  type IRequest,
  type IResponse,
  type IWelcome,
  MeridianError,
} from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { AbsentClusters } from "./absent-clusters.ts";
import { nameOf, type Settle, type Visitor } from "./access.ts";
import { Branches, type BranchLoss, type Opening } from "./branches.ts";
import { ClusterStream, isFinal, isRefused, type StreamEvents } from "./cluster-stream.ts";
import type { Clusters } from "./clusters.ts";
import { MirrorRouter } from "./mirror-router.ts";
import { RequestRouter } from "./request-router.ts";

/** State shared by all sessions of a door. */
export interface DoorContext extends Runtime {
  readonly clusters: Clusters;
  readonly absent: AbsentClusters;
  /** The id in the table of stores, unless the door is in a node's file. */
  readonly storeId?: string | undefined;
}

/** Callbacks for a session's events in all its clusters. */
export interface LinkEvents extends StreamEvents {
  /** Called when the client must hear nothing more, and when it may again. See `Branches`. */
  muted?(isMuted: boolean): void;
}

/** Bounds on the timeout for a remote member's response to a hello. */
const responseTimeoutMinMs = 1_000;
const responseTimeoutMaxMs = 3_000;
/**
 * The timeout for a stream without a session. It determines when a branch is considered
 * unresponsive.
 */
const readerTimeoutMs = 10_000;
const mirrorLost = new MeridianError(
  "STALE",
  "the region's mirror no longer serves the watches",
).toWire();

/**
 * A client's session across clusters: one session in its home cluster, and a branch in each other
 * cluster that it uses. If the home session or a branch with ephemeral nodes ends, all of them end.
 */
export class SessionLink {
  readonly #context: DoorContext;
  readonly #visitor: Visitor;
  readonly #hello: Encodable<IHello>;
  readonly #events: LinkEvents;
  readonly #home: string;
  readonly #stream: ClusterStream;
  /** The branches and the router; undefined until the home cluster has responded. */
  #open: { readonly branches: Branches; readonly router: RequestRouter } | undefined;
  /** The first stop of all requests, if the session's home is another cluster. */
  #mirror: MirrorRouter | undefined;
  /** Work that is waiting for the branches to open. */
  readonly #awaitingWhole: (() => void)[] = [];
  #isWelcomed = false;
  #lastId = 0;
  #isOver = false;

  constructor(
    context: DoorContext,
    visitor: Visitor,
    hello: Encodable<IHello>,
    events: LinkEvents,
  ) {
    const { clusters } = context;
    this.#context = context;
    this.#visitor = visitor;
    this.#hello = { ...hello, awaitsAttachment: true, knowsGroups: true, store: clusters.root };
    this.#events = events;
    this.#home = hello.secret === undefined ? clusters.home : clusters.homeOf(hello.secret);
    this.#stream = this.#connect(this.#home, this.#hello, {
      welcome: (welcome) => this.#onWelcome(welcome),
      ended: (reason) => this.#onHomeLost(reason),
      events: (told) => (this.#mirror ? this.#mirror.onHomeEvents(told) : events.events(told)),
    });
  }

  /** The zxid jumps of the session's home cluster. All responses carry that cluster's indexes. */
  get jumps(): Jumps {
    const { jumps, welcome } = this.#stream;
    if (this.#mirror === undefined) return jumps;
    // The mirror may be ahead of the session's member.
    const known = this.#context.clusters.numberingOf(this.#home, welcome?.incarnation ?? 0)?.jumps;
    return known !== undefined && known.length > jumps.length ? known : jumps;
  }

  /** Whether the session has moved with its store, so that `jumps` no longer fit its znodes. */
  get hasLeft(): boolean {
    const { clusters } = this.#context;
    return clusters.hasMovedWhole && clusters.home !== this.#home;
  }

  /** The index of the home cluster's entry that ended the session; 0 if it is not known. */
  get endIndex(): number {
    return this.#stream.endIndex;
  }

  /** Whether a znode's zxids are log indexes of the session's home cluster. */
  isAtHome(path: string): boolean {
    const { clusters } = this.#context;
    return clusters.own === "" || clusters.ownerOf(path) === this.#home;
  }

  /** Allocates a request id, for callers that need it in advance. */
  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  /** Queues a request; `flush` sends it. Call this only after the welcome. */
  submit(request: Encodable<IRequest>, settle: Settle): void {
    if (this.#open === undefined || this.#isOver) return;
    const { branches } = this.#open;
    const router = this.#mirror ?? this.#open.router;
    if (request.ephemerals !== undefined) {
      router.submit(request, (own) => this.#whenWhole(() => this.#gather(request, own, settle)));
    } else if (request.ping !== undefined) branches.ping(settle);
    else if (request.unwatch === undefined) router.submit(request, settle);
    else {
      this.#mirror?.unwatch(request.unwatch.watch ?? 0);
      for (const stream of this.#streams()) stream.submit(request, settle);
    }
  }

  /** Sends the submitted requests. `isActive` means that the client has sent something. */
  flush(isActive: boolean = false): void {
    if (isActive) this.#open?.branches.onActive();
    (this.#mirror ?? this.#open?.router)?.flush();
  }

  /**
   * Handles a change of the zones or the mirror. The session's ephemeral nodes may have moved to
   * another cluster.
   */
  onZonesChanged(): void {
    if (this.#isOver) return;
    if (this.hasLeft) return this.#end(undefined);
    this.#mirror?.check();
    this.#open?.branches.ping(() => undefined);
    this.#stream.flush();
  }

  /** Reports that the client has read everything that was sent to it. */
  drained(): void {
    for (const stream of this.#streams()) stream.drained();
  }

  /** Ends the session in all clusters, the home cluster last. `ended` is called afterwards. */
  goodbye(): void {
    // The client no longer relies on its locks.
    this.#events.muted?.(false);
    this.#open?.branches.leave(() => this.#stream.goodbye());
  }

  /** Closes the streams without calling `ended`. The session remains until it expires. */
  close(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#mirror?.close();
    this.#open?.router.close();
    this.#open?.branches.close();
    this.#stream.close();
  }

  #streams(): readonly ClusterStream[] {
    const mirror = this.#mirror?.stream;
    return [this.#stream, ...(mirror ? [mirror] : []), ...(this.#open?.branches.streams() ?? [])];
  }

  #connect(
    cluster: string,
    hello: Encodable<IHello>,
    opening: Opening & Partial<StreamEvents>,
  ): ClusterStream {
    const { clusters } = this.#context;
    const shareMs = Math.min(
      Math.max((hello.timeoutMs ?? 0) / 6, responseTimeoutMinMs),
      responseTimeoutMaxMs,
    );
    const isOwn = cluster === clusters.own;
    const responseTimeoutMs =
      isOwn && (cluster === this.#home || !hello.sessionId) ? undefined : shareMs;
    const isFarHome = !isOwn && cluster === this.#home;
    const isFarBranch = !isOwn && !!hello.sessionId;
    const mayResume = isFarHome || isFarBranch ? () => this.#mayResume(cluster) : undefined;
    // Without a mirror, the values that the client reads come from afar too.
    const isAlone = isFarHome && !clusters.isMirrored(cluster);
    const dial = clusters.dialerFor(cluster);
    const nextId = () => this.nextId();
    const options = {
      clock: this.#context.clock,
      random: this.#context.random,
      dial,
      responseTimeoutMs,
      visitor: this.#visitor,
      hello: { ...hello, storeId: this.#context.storeId, doorRoot: clusters.root },
      nextId,
      mayResume,
      isAlone,
    };
    return new ClusterStream(options, { ...this.#events, ...opening });
  }

  /** An idle branch without ephemeral nodes just ends, so that the next write can go elsewhere. */
  #mayResume(cluster: string): boolean {
    if (cluster === this.#home) return this.#mirror?.watchesAtHome === false;
    if (this.#open === undefined) return false;
    const { router, branches } = this.#open;
    return !router.hasWatchesIn(cluster) && (router.awaits(cluster) || branches.isVital(cluster));
  }

  #onWelcome(welcome: IWelcome): void {
    if (this.#hello.create === true && this.#home !== this.#context.clusters.home) {
      // The zone table arrived during the handshake. The client's next session gets the right home.
      this.#isOver = true;
      this.#stream.leave(() => undefined);
      return this.#events.ended(undefined);
    }
    const shared = { clock: this.#context.clock, home: this.#home, stream: this.#stream };
    // Branches use the home's number, so a late branch of an earlier connection takes nothing over.
    const numbered = { attachment: welcome.attachment || this.#hello.attachment, takesOver: false };
    const branches = new Branches({
      ...shared,
      hello: { ...this.#hello, ...numbered, timeoutMs: welcome.timeoutMs || readerTimeoutMs },
      connect: (cluster, hello, opening) => this.#connect(cluster, hello, opening),
      onReady: () => this.#goOn(),
      onMuted: (isMuted) => this.#events.muted?.(isMuted),
      onLost: (cluster, loss) => this.#onBranchLost(cluster, loss),
    });
    const { clusters } = this.#context;
    const retrying = (): void => this.#events.retrying?.();
    const { random } = this.#context;
    const router = new RequestRouter({ ...shared, random, clusters, branches, retrying });
    this.#open = { branches, router };
    if (this.#home !== clusters.own && welcome.sessionId !== 0) {
      this.#mirror = new MirrorRouter({
        clock: shared.clock,
        welcome,
        home: router,
        root: clusters.root,
        door: clusters.seenIn(welcome),
        isMirrored: (ageMaxMs) => clusters.isMirrored(this.#home, ageMaxMs),
        tell: (told) => this.#events.events(told),
        isReadLocally: () => clusters.isReadLocally,
        connect: (opening) => {
          branches.onMirror();
          return this.#connect(clusters.own, { sessionId: 0, knowsGroups: true }, opening);
        },
        onLost: () => this.#end(mirrorLost),
      });
    }
    branches.learn(welcome.branches);
    this.#goOn();
  }

  #goOn(): void {
    const { welcome } = this.#stream;
    if (this.#open?.branches.isWhole === true)
      for (const work of this.#awaitingWhole.splice(0)) work();
    if (this.#isWelcomed) return this.flush();
    if (welcome === undefined || this.#open?.branches.isWhole !== true) return;
    this.#isWelcomed = true;
    this.#context.absent.forget(welcome.sessionId);
    if (welcome.sessionId !== 0 && this.#context.clusters.lacksRoot) this.#makeRoot();
    this.#events.welcome(welcome);
    this.flush();
  }

  /**
   * Creates the root, since a client's "/" always exists. If that fails, the next session retries.
   */
  #makeRoot(): void {
    const { clusters } = this.#context;
    this.submit({ create: { path: clusters.root, parents: true } }, ({ error }) => {
      clusters.isRootMade ||= error === undefined || nameOf(error) === "NODE_EXISTS";
    });
  }

  /** Runs work once all branches are open, including those that a move has just added. */
  #whenWhole(work: () => void): void {
    this.#open?.branches.ping(() => {
      this.#awaitingWhole.push(work);
      this.#goOn();
    });
    this.#stream.flush();
  }

  /** Merges the branches' ephemeral nodes with those of the home cluster. */
  #gather(request: Encodable<IRequest>, own: IResponse, settle: Settle): void {
    const streams = [...(this.#open?.branches.streams(true) ?? [])];
    const answers = [own];
    const finish = (): void => {
      if (answers.length <= streams.length) return;
      const paths = [...new Set(answers.flatMap((answer) => answer.paths?.paths ?? []))];
      const failed = answers.find(({ error }) => error !== undefined);
      settle(failed ?? { ...own, paths: { paths: paths.toSorted() } });
    };
    for (const stream of streams) {
      stream.submit(request, (answer) => {
        answers.push(answer);
        finish();
      });
      stream.flush();
    }
    finish();
  }

  #onHomeLost(reason: IError | undefined): void {
    const { welcome, endIndex } = this.#stream;
    // The end of the session has deleted its ephemeral nodes.
    if (welcome && this.#mirror && (this.#mirror.mayOwn || this.#hello.create !== true)) {
      const door = this.#context.clusters.seenIn(welcome);
      door.seen = Math.max(door.seen, endIndex);
    }
    // A cluster that no longer owns the root may never recover.
    const { home, hasMovedWhole } = this.#context.clusters;
    const isLeft = this.#open === undefined && this.#home !== home && !hasMovedWhole;
    if (isLeft && this.#isGivenUp(reason)) return this.#expire(this.#home);
    if (nameOf(reason) === "SESSION_EXPIRED") this.#open?.branches.leave(() => undefined);
    this.#end(reason);
  }

  #onBranchLost(cluster: string, { reason, isVital, wasOpen }: BranchLoss): void {
    if (!isVital) {
      if (this.#open?.router.giveUp(cluster) !== true) this.#end(undefined);
    } else if (isRefused(reason) || (!wasOpen && this.#isGivenUp(reason))) this.#expire(cluster);
    else this.#end(reason);
  }

  /** Whether a cluster has been unreachable for so long that the session has expired there. */
  #isGivenUp(reason: IError | undefined): boolean {
    const { sessionId = 0, timeoutMs = 0 } = this.#stream.welcome ?? this.#hello;
    return (
      !isFinal(reason) &&
      this.#context.absent.note(sessionId, timeoutMs, this.#context.clock.nowMs())
    );
  }

  /** Ends the session in all other clusters after it is lost in one of them. */
  #expire(cluster: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#mirror?.close();
    this.#open?.router.close();
    this.#open?.branches.leave(() => undefined);
    this.#stream.leave(() => undefined);
    const message = `the session has ended at ${cluster}`;
    this.#events.ended(new MeridianError("SESSION_EXPIRED", message).toWire());
  }

  #end(reason: IError | undefined): void {
    if (this.#isOver) return;
    this.close();
    this.#events.ended(reason);
  }
}
