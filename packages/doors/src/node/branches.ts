import { type Clock, every } from "@meridian/serving";
import { secretAbroad } from "@meridian/tree";
import {
  type Encodable,
  type IBranches,
  type IError,
  type IHello,
  type IPosition,
  MeridianError,
} from "@meridian/wire";
import type { Settle } from "./access.ts";
import type { ClusterStream, StreamEvents } from "./cluster-stream.ts";

/** The parts of a session that its branches depend on. */
export interface BranchOptions {
  readonly clock: Clock;
  /** The session's home cluster, and the stream to that cluster. */
  readonly home: string;
  readonly stream: ClusterStream;
  /** The session's hello message, with the negotiated timeout. */
  readonly hello: Encodable<IHello> & { readonly timeoutMs: number };
  readonly connect: (cluster: string, hello: Encodable<IHello>, on: Opening) => ClusterStream;
  /** Called when a branch has opened, or has been recorded in the home cluster. */
  readonly onReady: () => void;
  /** Called when the client must hear nothing more, and when it may again. */
  readonly onMuted: (isMuted: boolean) => void;
  /** Called when the stream to a cluster has ended, or failed to open. */
  readonly onLost: (cluster: string, loss: BranchLoss) => void;
}

/** The events that mark the start and end of a stream. */
export type Opening = Pick<StreamEvents, "welcome" | "ended">;

/** Describes how a branch was lost. */
export interface BranchLoss {
  readonly reason: IError | undefined;
  /** Whether the client must be disconnected if the branch is lost. */
  readonly isVital: boolean;
  readonly wasOpen: boolean;
}

interface Branch {
  readonly stream: ClusterStream;
  /** Whether the branch may own ephemeral znodes. */
  isVital: boolean;
  /** Whether the branch has been recorded in the home cluster. */
  note: "none" | "wanted" | "sent" | "kept";
  /** When the latest acknowledged ping was sent; Infinity while nothing depends on the branch. */
  confirmedAtMs: number;
  isPinged: boolean;
}

/** Number of pings sent to a branch per session timeout. */
const pingsPerTimeout = 12;
/** The part of the timeout that is left after a client's wait on a silent connection. */
const answeringShare = 1 / 3;
/** The part after which the door disconnects. One check may pass first, and one is to spare. */
const connectedShare = 1 - 2 / pingsPerTimeout;

/**
 * A client's sessions in clusters other than its home cluster. They all share one id.
 *
 * Suppose a client holds a lock in eu-west through a door in us-west. Before the lock's node is
 * created, the home records the branch in its log. Any door that resumes the session learns of the
 * branch from that log, and accepts the client only after resuming the branch too. While the client
 * is connected, the door pings the branch. If eu-west acknowledges no ping for a third of the
 * timeout, the door mutes the connection. A client abandons a silent connection after two thirds,
 * so it is disconnected before eu-west can release its lock, even if the door dies. If eu-west was
 * only electing a leader, its next acknowledgement lets the output go on. Otherwise the door closes
 * the connection just before the timeout. The same holds for the home while it owes a response to a
 * ping.
 */
export class Branches {
  readonly #options: BranchOptions;
  readonly #byCluster = new Map<string, Branch>();
  readonly #seen = new Map<string, IPosition>();
  #stopChecks: (() => void) | undefined;
  /** When the latest ping to the home cluster was sent, and whether it is still unanswered. */
  #askedAtMs: number;
  #isAsking = false;
  /** When the latest ping that the home cluster has acknowledged was sent. */
  #confirmedAtMs: number;
  #isMuted = false;
  /** Whether the client gets responses from a mirror, which say nothing of its session. */
  #isReadingElsewhere = false;
  #isOver = false;

  constructor(options: BranchOptions) {
    this.#options = options;
    this.#askedAtMs = options.clock.nowMs();
    this.#confirmedAtMs = this.#askedAtMs;
  }

  /** The positions that the client has seen in other clusters. */
  get seen(): readonly IPosition[] | undefined {
    return this.#seen.size === 0 ? undefined : [...this.#seen.values()];
  }

  /** Whether every vital branch is open. */
  get isWhole(): boolean {
    return [...this.#byCluster.values()].every(({ isVital, stream }) => !isVital || stream.welcome);
  }

  /** Whether the session may own ephemeral nodes in a cluster. */
  isVital(cluster: string): boolean {
    return this.#byCluster.get(cluster)?.isVital === true;
  }

  /** The open streams. If `isVital` is set, yields only those that may own ephemeral nodes. */
  *streams(isVital: boolean = false): Generator<ClusterStream, undefined> {
    for (const branch of this.#byCluster.values()) {
      if (branch.stream.welcome && (branch.isVital || !isVital)) yield branch.stream;
    }
    return undefined;
  }

  /**
   * The stream to a cluster. Returns undefined while the stream is being prepared; `onReady` or
   * `onLost` follows. If `isOwning` is set, the stream may create ephemeral nodes.
   */
  to(cluster: string, isOwning: boolean): ClusterStream | undefined {
    const branch = this.#byCluster.get(cluster) ?? this.#begin(cluster, false);
    if (isOwning) this.#note(cluster, branch);
    const isReady = branch.stream.welcome !== undefined && (!isOwning || branch.note === "kept");
    return isReady ? branch.stream : undefined;
  }

  /** Records that the client has seen an index in a cluster's log, and returns that position. */
  see(cluster: string, index: number): IPosition {
    const { incarnation = 0 } = this.#byCluster.get(cluster)?.stream.welcome ?? {};
    const position = { cluster, incarnation, index };
    if (index > (this.#seen.get(cluster)?.index ?? 0)) this.#seen.set(cluster, position);
    return position;
  }

  /**
   * Resumes the branches that a cluster reports. A zone move can add branches, on which the client
   * has depended since `sinceMs`.
   */
  learn(named: IBranches | undefined, sinceMs: number = Infinity): void {
    if (named === undefined || this.#isOver) return;
    for (const cluster of [...named.clusters, ...named.coming]) {
      if (cluster === this.#options.home) continue;
      const isVital = named.clusters.includes(cluster);
      const branch = this.#byCluster.get(cluster) ?? this.#begin(cluster, isVital);
      if (isVital && !branch.stream.welcome) {
        branch.confirmedAtMs = Math.min(branch.confirmedAtMs, sinceMs);
      }
      branch.isVital ||= isVital;
      this.#note(cluster, branch);
    }
  }

  /** Pings the home cluster, whose response lists the branches. */
  ping(settle: Settle): void {
    const nowMs = this.#options.clock.nowMs();
    // A later ping must not mask an earlier one that is still unanswered.
    if (!this.#isAsking) this.#askedAtMs = nowMs;
    this.#isAsking = true;
    this.#options.stream.submit({ ping: { withBranches: true } }, (answer) => {
      this.#isAsking = false;
      if (answer.error === undefined) this.#confirmedAtMs = nowMs;
      this.learn(answer.branches, this.#askedAtMs);
      if (this.#isMuted) this.#muteIfUnconfirmed();
      settle(answer);
    });
  }

  /** Watches the home cluster from now on, as if there were branches. */
  onMirror(): void {
    this.#isReadingElsewhere = true;
    this.#startChecks();
  }

  /** Handles client activity, since a busy client may not send pings. */
  onActive(): void {
    const isDue = this.#options.clock.nowMs() - this.#askedAtMs > this.#options.hello.timeoutMs / 4;
    if (!isDue) return;
    if (!this.#isAsking) this.ping(() => undefined);
    // After a pause of the client, the last confirmation may be too old for a mirror's response.
    if (this.#stopChecks !== undefined) this.#muteIfUnconfirmed();
  }

  /** Ends the branch sessions, and then calls `done`. */
  leave(done: () => void): void {
    const streams = this.#stop();
    let left = streams.length;
    if (left === 0) done();
    for (const stream of streams) {
      stream.leave(() => {
        left -= 1;
        if (left === 0) done();
      });
    }
  }

  /** Closes the streams. The sessions remain until they expire. */
  close(): void {
    for (const stream of this.#stop()) stream.close();
  }

  #stop(): readonly ClusterStream[] {
    const streams = [...this.#byCluster.values()].map(({ stream }) => stream);
    this.#isOver = true;
    this.#byCluster.clear();
    this.#stopChecks?.();
    return streams;
  }

  /**
   * Opens a branch. A vital branch must already exist; if it does not, its ephemeral nodes have
   * been deleted.
   */
  #begin(cluster: string, isVital: boolean): Branch {
    const { connect, hello } = this.#options;
    const secret = hello.secret && secretAbroad({ secret: hello.secret });
    const opening: Opening = {
      welcome: ({ index, branches }) => {
        branch.confirmedAtMs = this.#options.clock.nowMs();
        // An earlier connection may have written to that cluster.
        if (hello.create !== true) this.see(cluster, index);
        if (branch.note === "wanted") this.#note(cluster, branch);
        this.learn(branches);
        this.#options.onReady();
      },
      ended: (reason) => this.#lose(cluster, branch, reason),
    };
    const stream = connect(cluster, { ...hello, secret, store: "", create: !isVital }, opening);
    const unconfirmed = { confirmedAtMs: Infinity, isPinged: false };
    const branch: Branch = { stream, isVital, note: "none", ...unconfirmed };
    this.#byCluster.set(cluster, branch);
    this.#startChecks();
    return branch;
  }

  #startChecks(): void {
    const periodMs = this.#options.hello.timeoutMs / pingsPerTimeout;
    if (!this.#isOver)
      this.#stopChecks ??= every(this.#options.clock, periodMs, () => this.#check());
  }

  /** Registers a branch with the home cluster once the branch is open. */
  #note(cluster: string, branch: Branch): void {
    if (branch.note === "none") branch.note = "wanted";
    if (branch.note !== "wanted" || branch.stream.welcome === undefined) return;
    branch.note = "sent";
    branch.isVital = true;
    const { stream, onReady } = this.#options;
    stream.submit({ addBranch: { cluster } }, ({ error }) => {
      if (error !== undefined) return this.#lose(cluster, branch, error);
      branch.note = "kept";
      onReady();
    });
    stream.flush();
  }

  #check(): void {
    const { hello, home, onLost } = this.#options;
    const nowMs = this.#options.clock.nowMs();
    const lateMs = nowMs - hello.timeoutMs * answeringShare;
    const lostMs = nowMs - hello.timeoutMs * connectedShare;
    // After a long silence of the client, the last confirmation is old although the home is well.
    if (this.#isAsking && this.#askedAtMs < lateMs && this.#confirmedAtMs < lostMs) {
      return onLost(home, { reason: silence(home), isVital: true, wasOpen: true });
    }
    for (const [cluster, branch] of this.#byCluster) {
      const isOpen = branch.stream.welcome !== undefined;
      // No lock depends on other branches, so their requests wait only for an election.
      const oldestMs = branch.isVital || branch.stream.isReachable ? lostMs : lateMs;
      if (branch.confirmedAtMs < oldestMs) this.#lose(cluster, branch, silence(cluster));
      else if (isOpen && !branch.isPinged) this.#ping(branch, nowMs);
    }
    this.#muteIfUnconfirmed();
    if (this.#byCluster.size > 0 || this.#isReadingElsewhere) return;
    this.#stopChecks?.();
    this.#stopChecks = undefined;
  }

  /** Keeps the responses of one cluster, or of a mirror, from masking the silence of another. */
  #muteIfUnconfirmed(): void {
    const { clock, hello, onMuted } = this.#options;
    const lateMs = clock.nowMs() - hello.timeoutMs * answeringShare;
    const isMuted =
      (this.#isAsking && this.#confirmedAtMs < lateMs) ||
      [...this.#byCluster.values()].some((it) => it.isVital && it.confirmedAtMs < lateMs);
    if (isMuted === this.#isMuted || this.#isOver) return;
    this.#isMuted = isMuted;
    onMuted(isMuted);
  }

  #ping(branch: Branch, nowMs: number): void {
    branch.isPinged = true;
    branch.stream.submit({ ping: { withBranches: true } }, ({ error, branches }) => {
      branch.isPinged = false;
      if (error === undefined) branch.confirmedAtMs = nowMs;
      this.learn(branches, nowMs);
      if (this.#isMuted) this.#muteIfUnconfirmed();
    });
    branch.stream.flush();
  }

  #lose(cluster: string, branch: Branch, reason: IError | undefined): void {
    if (this.#byCluster.get(cluster) !== branch) return;
    this.#byCluster.delete(cluster);
    branch.stream.close();
    const wasOpen = branch.stream.welcome !== undefined;
    this.#options.onLost(cluster, { reason, isVital: branch.isVital, wasOpen });
  }
}

function silence(cluster: string): IError {
  return new MeridianError("NOT_LEADER", `${cluster} did not confirm the session`).toWire();
}
