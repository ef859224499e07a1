import type { IHello, IWelcome } from "@meridian/wire";
import type { PendingRequest } from "../connection/pending-request.ts";
import { isEphemeral, makesEphemeral, parentsOfEphemerals } from "../operations/request.ts";
import type { Runtime } from "../runtime.ts";
import { Holds } from "./holds.ts";
import { OwnedNodes } from "./owned-nodes.ts";

const secretBytes = 16;
/**
 * Safety margin: the client declares its session expired when this fraction of the timeout remains.
 */
const marginShare = 0.1;
const marginMinMs = 100;
/** Maximum number of directories that a session tracks. */
const directoriesMax = 10_000;

/** A session that a closing client could not end. */
export interface UnreleasedSession {
  /** The session's cluster: a group or a region. */
  readonly cluster: string;
  readonly sessionId: number;
  /**
   * The ephemeral znodes that the session may own, such as those of locks. A sequential znode whose
   * creation was not answered lacks its number. Undefined if there were more than 10,000.
   */
  readonly paths: readonly string[] | undefined;
  /** The cluster deletes the znodes once it has not heard from the client for this long. */
  readonly timeoutMs: number;
}

/**
 * One session with one cluster: its identity, its lease, and the sequence numbers of its writes. A
 * write is numbered when it is first sent, so an unnumbered write cannot have been applied.
 */
export class ClusterSession {
  readonly id: number;
  /** Whether the session may have owned an ephemeral node at some time. */
  ownsEphemerals = false;
  /**
   * Directories in which the session has created ephemeral nodes. When the zone of a directory
   * moves, the session continues at its new home as well.
   */
  readonly directories: Set<string>;
  /** The session's ephemeral nodes in all clusters. */
  readonly owned: OwnedNodes;
  readonly holds: Holds;
  readonly #secret: Uint8Array;
  readonly #region: string;
  #timeoutMs: number;
  #isOpen = false;
  #leaseFromMs = Infinity;
  #lastSequence = 0;
  /**
   * Number of streams that have carried the session, across all clusters. A zone may move back to a
   * cluster that still has the session, and that cluster refuses a stream whose number is lower
   * than the last one it saw.
   */
  readonly #attachments: { count: number };
  /** Numbered writes in order. Those before `#firstOpen` are answered. */
  #numbered: PendingRequest[] = [];
  #firstOpen = 0;

  /** If the session continues from another cluster, `moved` is the session at that cluster. */
  constructor(runtime: Runtime, region: string, timeoutMs: number, moved?: ClusterSession) {
    this.id = moved?.id ?? drawSessionId(runtime);
    this.#secret = moved === undefined ? runtime.randomBytes(secretBytes) : moved.#secret;
    this.#region = region;
    this.#timeoutMs = moved?.timeoutMs ?? timeoutMs;
    this.directories = moved?.directories ?? new Set();
    this.owned = moved?.owned ?? new OwnedNodes();
    this.holds = moved?.holds ?? new Holds();
    this.#attachments = moved === undefined ? { count: 0 } : moved.#attachments;
    if (moved === undefined) return;
    this.ownsEphemerals = true;
    this.#isOpen = true;
    this.#leaseFromMs = moved.leaseFromMs;
  }

  /** The granted timeout, or the requested one until a server has responded. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** Whether the cluster has created the session. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether a hello was sent for the session. */
  get wasOffered(): boolean {
    return this.#leaseFromMs !== Infinity;
  }

  /**
   * Returns the hello for the next stream. The hello may create the session only until the cluster
   * has accepted it.
   */
  hello(nowMs: number): IHello {
    if (!this.wasOffered) this.#leaseFromMs = nowMs;
    this.#attachments.count += 1;
    return {
      sessionId: this.id,
      secret: this.#secret,
      timeoutMs: this.#timeoutMs,
      create: !this.#isOpen,
      region: this.#region,
      attachment: this.#attachments.count,
      visitor: undefined,
      store: "",
      storeId: "",
      doorRoot: "",
      cluster: "",
      awaitsAttachment: false,
      takesOver: false,
      knowsGroups: true,
    };
  }

  /** Records that the cluster has accepted the session. */
  welcomed(welcome: IWelcome): void {
    this.#isOpen = true;
    if (welcome.timeoutMs > 0) this.#timeoutMs = welcome.timeoutMs;
  }

  /** Records that the servers received a heartbeat that was sent at this time. */
  confirmed(sentAtMs: number): void {
    if (sentAtMs > this.#leaseFromMs) this.#leaseFromMs = sentAtMs;
  }

  /** Send time, on the runtime clock, of the last heartbeat that reached the servers. */
  get leaseFromMs(): number {
    return this.#leaseFromMs;
  }

  /**
   * When the client declares the session expired. This precedes the earliest server-side expiry by
   * a safety margin.
   */
  get expiresAtMs(): number {
    const marginMs = Math.max(marginMinMs, this.#timeoutMs * marginShare);
    return this.#leaseFromMs + Math.max(this.#timeoutMs - marginMs, this.#timeoutMs / 2);
  }

  /** Assigns a write its sequence number before it is first sent. */
  number(pending: PendingRequest): void {
    this.#lastSequence += 1;
    pending.sequence = this.#lastSequence;
    this.#numbered.push(pending);
    if (makesEphemeral(pending.request)) this.ownsEphemerals = true;
  }

  /**
   * Records that a numbered write succeeded. Returns the directories in which it created ephemeral
   * nodes.
   */
  done({ request }: PendingRequest): readonly string[] | undefined {
    if (!this.ownsEphemerals || !makesEphemeral(request)) return undefined;
    const directories = parentsOfEphemerals(request);
    for (const directory of directories) {
      this.directories.delete(directory);
      this.directories.add(directory);
    }
    for (const oldest of this.directories) {
      if (this.directories.size <= directoriesMax) break;
      this.directories.delete(oldest);
    }
    return directories;
  }

  /** Records that a numbered write was answered. */
  answered(pending: PendingRequest): void {
    pending.isAnswered = true;
    while (this.#numbered[this.#firstOpen]?.isAnswered === true) this.#firstOpen += 1;
    if (this.#firstOpen < 1_024 || this.#firstOpen * 2 < this.#numbered.length) return;
    this.#numbered = this.#numbered.slice(this.#firstOpen);
    this.#firstOpen = 0;
  }

  /** Records that the session has no node at a path. */
  noteAbsent(path: string): void {
    this.owned.delete(path);
    this.holds.created.delete(path);
  }

  /** Whether an unanswered write may have created an ephemeral node. */
  get isCreating(): boolean {
    return this.#numbered.some(({ isAnswered, request }) => !isAnswered && makesEphemeral(request));
  }

  /** The ephemeral nodes that the session may own or be creating; see `UnreleasedSession.paths`. */
  get ephemerals(): readonly string[] | undefined {
    const { paths } = this.owned;
    const open = this.#numbered.filter(({ isAnswered }) => !isAnswered);
    const coming = open
      .flatMap(({ request }) => request.multi?.operations.map((it) => it.create) ?? request.create)
      .flatMap((create) => (create && isEphemeral(create.mode) ? [create.path] : []));
    return paths && [...new Set([...paths, ...coming])];
  }

  /** Highest sequence number up to which all responses have arrived. */
  get acknowledged(): number {
    const open = this.#numbered[this.#firstOpen];
    return open === undefined ? this.#lastSequence : open.sequence - 1;
  }
}

/** Generates a random session id in [1, 2^52]. */
function drawSessionId(runtime: Runtime): number {
  const bytes = runtime.randomBytes(7);
  // 4 + 6 * 8 = 52 bits. With one more byte the id would not be a safe integer.
  let id = (bytes[0] ?? 0) % 16;
  for (const byte of bytes.subarray(1)) id = id * 256 + byte;
  return id + 1;
}
