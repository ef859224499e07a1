import { type Clock, silentMs } from "@meridian/serving";
import { isWrite } from "@meridian/transport";
import {
  Consistency,
  type Encodable,
  type IRequest,
  type IResponse,
  type IWatchEvents,
  type IWelcome,
} from "@meridian/wire";
import { nameOf, type Settle } from "./access.ts";
import type { Opening } from "./branches.ts";
import type { ClusterStream, StreamEvents } from "./cluster-stream.ts";
import { MirrorWatches } from "./mirror-watches.ts";
import { owns, type RequestRouter } from "./request-router.ts";

/** The parts of a session that a `MirrorRouter` uses. */
export interface MirrorOptions {
  readonly clock: Clock;
  /** The welcome of the session's home, and the way of all requests that the mirror leaves. */
  readonly welcome: IWelcome;
  readonly home: Pick<RequestRouter, "submit" | "flush">;
  readonly root: string;
  /** The home's last change that any session of the door may know of. */
  readonly door: { seen: number };
  /** Whether the door's node has a young mirror of all that the home stores below the root. */
  readonly isMirrored: (ageMaxMs?: number) => boolean;
  /** Whether the root's zone has local strict reads. */
  readonly isReadLocally?: () => boolean;
  /** Opens a stream without a session to the door's node. */
  readonly connect: (opening: Opening & Pick<StreamEvents, "events">) => ClusterStream;
  /** Passes watch events on to the client. */
  readonly tell: StreamEvents["events"];
  /** Called when the mirror has watches that it can no longer serve, and that cannot move. */
  readonly onLost: () => void;
}

interface OpenRequest {
  readonly request: Encodable<IRequest>;
  readonly settle: Settle;
  /** Set on a sync that the mirror has left to the home. */
  readonly needsHome?: boolean;
}

/** How long a read waits for the mirror to reach the session's position: until that is old. */
const waitMs = silentMs;
/** How long a session stays away from a mirror that has failed it. */
const restMs = 10_000;
const unfit = new Set(["STALE", "MOVED", "CAUSALITY_LOST", "NOT_LEADER", "REGION_UNAVAILABLE"]);

/**
 * Serves a distant session's reads and watches from the region's mirror, as an observer of
 * ZooKeeper does. Requests are in flight at the home or at the mirror, never at both.
 *
 * Suppose the client watches /a, and its write to /b gets index 9 at the home. The response waits
 * until the mirror has reached 9, so the event for a change of /a at 8 arrives first. Without
 * watches the response leaves at once, and the client's next read waits for 9 instead. So does the
 * next read of every other client of the door, as at one server of ZooKeeper.
 *
 * A mirror can fall behind, as when another store floods the home. The session's watches then go
 * on at the home, from the mirror's position. Nothing is sent or answered until they are live.
 */
export class MirrorRouter {
  /** Whether the session has created an ephemeral node. */
  mayOwn = false;
  readonly #options: MirrorOptions;
  #stream: ClusterStream | undefined;
  #waiting: OpenRequest[] = [];
  readonly #atMirror = new Set<OpenRequest>();
  #atHome = 0;
  /** The home's responses that wait for the mirror, each with the index that it needs. */
  #held: { readonly index: number; readonly deliver: () => void }[] = [];
  /** The home's last change that the client may know of, and the last that the mirror has shown. */
  #seen: number;
  #reached = 0;
  /** Where the session has set watches. They stay in one place, which orders their events. */
  #watchesAt: "home" | "mirror" | undefined;
  readonly #watches = new MirrorWatches();
  /** Whether the watches are on their way to the home. */
  #isMoving = false;
  #hasParts = false;
  /** Whether a sync is at the mirror. The reads behind it wait, since it may yet go to the home. */
  #isSyncing = false;
  #failedAtMs = -Infinity;
  #isOver = false;

  constructor(options: MirrorOptions) {
    this.#options = options;
    this.#seen = options.welcome.changedIndex || options.welcome.index;
  }

  /** The stream to the mirror, if one is open. */
  get stream(): ClusterStream | undefined {
    return this.#stream;
  }

  /** Whether the session's stream to its home may have watches, which end with it. */
  get watchesAtHome(): boolean {
    return this.#watchesAt === "home";
  }

  /** Queues a request; `flush` sends it. */
  submit(request: Encodable<IRequest>, settle: Settle): void {
    this.#waiting.push({ request, settle });
  }

  /** Sends the requests that are ready. */
  flush(): void {
    if (this.#isOver) return;
    const stuck = this.#waiting.findIndex((entry) => !this.#send(entry));
    this.#waiting = stuck < 0 ? [] : this.#waiting.slice(stuck);
    this.#stream?.flush();
    this.#options.home.flush();
  }

  /** Records that the client has cancelled a watch. */
  unwatch(id: number): void {
    this.#watches.remove(id);
  }

  /** Handles the events on the session's stream to its home. */
  onHomeEvents(told: readonly IWatchEvents[]): void {
    if (!this.#isMoving) this.#options.tell(told);
    else if (!this.#watches.keep(told)) this.#options.onLost();
  }

  /** Leaves a mirror that has grown old, or has lost a zone. */
  check(): void {
    if (this.#stream !== undefined && !this.#options.isMirrored()) this.#onUnfit();
  }

  close(): void {
    this.#isOver = true;
    this.#stream?.close();
  }

  #send(entry: OpenRequest): boolean {
    const { request } = entry;
    if (this.#isSyncing || this.#isMoving) return false;
    if (request.sync !== undefined && this.#maySync(entry)) return this.#sync(entry);
    const setsWatch = (request.thenWatch ?? request.watch) !== undefined;
    // A read behind writes is answered sooner at the home, where it need not wait for them.
    const isBetterHere = this.#atHome === 0 || setsWatch || this.#watchesAt === "mirror";
    const stream = isBetterHere && mayBeStale(request) ? this.#mirror() : undefined;
    if (stream === undefined ? this.#atMirror.size > 0 : this.#atHome > 0) return false;
    if (stream === undefined) {
      if (setsWatch) this.#watchesAt = "home";
      this.#sendHome(entry);
      return true;
    }
    this.#atMirror.add(entry);
    const seen = Math.max(this.#seen, this.#options.door.seen);
    const wait = seen > this.#reached && { after: this.#after(seen), deadlineMs: waitMs };
    stream.submit({ ...request, ...wait }, (response) => this.#fromMirror(entry, response, seen));
    return true;
  }

  #maySync({ needsHome }: OpenRequest): boolean {
    if (needsHome === true || this.#atHome > 0) return false;
    return this.#options.isReadLocally?.() === true && this.#mirror() !== undefined;
  }

  /** Has the mirror confirm that it is current. ZooKeeper's sync covers all paths. */
  #sync(entry: OpenRequest): boolean {
    if (this.#atMirror.size > 0) return false;
    this.#isSyncing = true;
    this.#atMirror.add(entry);
    const sync = { sync: { path: this.#options.root }, acceptsMirror: true, deadlineMs: waitMs };
    this.#stream?.submit(sync, (response) => {
      if (this.#isMoving) return;
      this.#isSyncing = false;
      if (response.error === undefined) return this.#fromMirror(entry, response, 0);
      this.#atMirror.delete(entry);
      this.#waiting.unshift({ ...entry, needsHome: true });
      this.#flushSoon();
    });
    return true;
  }

  #mirror(): ClusterStream | undefined {
    if (this.#stream !== undefined || this.#watchesAt === "home") return this.#stream;
    if (this.#options.clock.nowMs() - this.#failedAtMs < restMs || !this.#options.isMirrored())
      return;
    const events = (told: readonly IWatchEvents[]): void => {
      this.#watches.note(told);
      this.#options.tell(told);
    };
    const opening = { welcome: () => this.flush(), ended: () => this.#leave(), events };
    return (this.#stream = this.#options.connect(opening));
  }

  #after(index: number): Encodable<IRequest>["after"] {
    const { cluster, incarnation } = this.#options.welcome;
    return [{ cluster, incarnation, index }];
  }

  #sendHome({ request, settle }: OpenRequest): void {
    // The mirror, or another session's member, may be ahead of this session's member.
    const { door } = this.#options;
    const known = Math.max(this.#reached, door.seen);
    const sent =
      known > 0 && mayBeStale(request) ? { ...request, after: this.#after(known) } : request;
    this.mayOwn ||= owns(request);
    this.#atHome += 1;
    this.#options.home.submit(sent, (response) => {
      this.#seen = Math.max(this.#seen, response.changedIndex || response.index);
      door.seen = Math.max(door.seen, this.#seen);
      const deliver = (): void => {
        if (response.children?.more !== true) this.#atHome -= 1;
        settle(response);
      };
      if (this.#held.push({ index: this.#seen, deliver }) === 1) this.#release();
    });
  }

  /** Delivers the held responses that the mirror has reached, and waits for the others. */
  #release(): void {
    if (this.#isMoving) return;
    const isAhead = ({ index }: { index: number }): boolean => index > this.#reached;
    const late = this.#watchesAt === "mirror" ? this.#held.findIndex(isAhead) : -1;
    for (const { deliver } of this.#held.splice(0, late < 0 ? Infinity : late)) deliver();
    const index = this.#held[0]?.index;
    if (index === undefined) {
      if (this.#waiting.length > 0) this.#flushSoon();
      return;
    }
    const wait = { ...existence(this.#options.root), deadlineMs: waitMs };
    this.#stream?.submit({ ...wait, after: this.#after(index) }, (response) => {
      if (isUnfit(response)) return this.#onUnfit();
      this.#reached = Math.max(this.#reached, index, this.#cursorOf(response));
      this.#release();
    });
    this.#stream?.flush();
  }

  #fromMirror(entry: OpenRequest, response: IResponse, awaited: number): void {
    if (this.#isMoving || isUnfit(response)) return this.#onUnfit();
    const { request, settle } = entry;
    const cursor = this.#cursorOf(response);
    if (cursor > 0) this.#reached = Math.max(this.#reached, awaited, cursor);
    if ((request.thenWatch ?? request.watch) && !response.error) {
      this.#watchesAt = "mirror";
      this.#watches.add(request);
    }
    this.#hasParts = response.children?.more === true;
    if (!this.#hasParts) this.#atMirror.delete(entry);
    settle({ ...response, index: cursor, positions: [] });
    if (this.#atMirror.size === 0 && this.#waiting.length > 0) this.#flushSoon();
  }

  /** The index of the home's log that a response of the mirror reflects; 0 if it names none. */
  #cursorOf({ positions }: IResponse): number {
    return positions.find(({ cluster }) => cluster === this.#options.welcome.cluster)?.index ?? 0;
  }

  /** The rest of a frame's responses and events comes first. */
  #flushSoon(): void {
    queueMicrotask(() => this.flush());
  }

  /** Moves the watches of a mirror that is only late, and leaves any other at once. */
  #onUnfit(): void {
    if (this.#isMoving) return;
    const { isMirrored, root } = this.#options;
    if (this.#watchesAt !== "mirror" || this.#hasParts || !isMirrored(Infinity))
      return this.#leave();
    this.#isMoving = true;
    // The events up to the position of this response come before it, and no later ones.
    this.#stream?.submit({ ...existence(root), deadlineMs: waitMs }, (response) => {
      const index = response.error ? 0 : this.#cursorOf(response);
      if (index > 0) this.#resumeAtHome(index);
      else this.#leave();
    });
    this.#stream?.flush();
  }

  #resumeAtHome(index: number): void {
    const { home, welcome, root, tell, onLost } = this.#options;
    const position = { cluster: welcome.cluster, incarnation: welcome.incarnation, index };
    this.#watchesAt = "home";
    this.#leave();
    for (const request of this.#watches.resumptions(position))
      home.submit(request, ({ error }) => error && onLost());
    // A read waits until the watches before it are live.
    home.submit(existence(root), ({ error }) => {
      if (error !== undefined || this.#isOver) return onLost();
      this.#isMoving = false;
      tell(this.#watches.takeMissed());
      this.#release();
    });
    home.flush();
  }

  #leave(): void {
    this.#stream?.close();
    this.#stream = undefined;
    this.#isSyncing = false;
    this.#failedAtMs = this.#options.clock.nowMs();
    if (this.#watchesAt === "mirror" || this.#hasParts) return this.#options.onLost();
    this.#waiting = [...this.#atMirror, ...this.#waiting];
    this.#atMirror.clear();
    this.flush();
  }
}

function existence(path: string): Encodable<IRequest> {
  return { exists: { path }, consistency: Consistency.EVENTUAL };
}

/** Whether any copy may serve a request, as any server of ZooKeeper does. */
function mayBeStale(request: Encodable<IRequest>): boolean {
  if (isWrite(request) || request.after !== undefined) return false;
  return request.consistency === Consistency.EVENTUAL || request.watch !== undefined;
}

function isUnfit({ error }: IResponse): boolean {
  return error !== undefined && unfit.has(nameOf(error) ?? "");
}
