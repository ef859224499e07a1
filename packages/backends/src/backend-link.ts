import { sleep } from "@meridian/serving";
import { Delays } from "@meridian/transport";
import {
  type Applied,
  areNested,
  compactionIn,
  hasValueIn,
  isWithin,
  tablesPath,
} from "@meridian/tree";
import type { Backend, BackendConnection } from "./backend.ts";
import { KeptNodes } from "./kept-nodes.ts";
import { OwnNodes } from "./own-nodes.ts";
import type { FailoverPolicy } from "./root-plan.ts";
import { admit, isExposed } from "./sync/admission.ts";
import { PathBacklog } from "./sync/backlog.ts";
import { absorb, type ConnectedBackend } from "./sync/connected-backend.ts";
import { Decider } from "./sync/decider.ts";
import { claim, FencedBackend } from "./sync/fenced-backend.ts";
import { Importer } from "./sync/importer.ts";
import { Interruption } from "./sync/interruption.ts";
import { LeaseLoss } from "./sync/lease-loss.ts";
import type { LinkContext } from "./sync/link-context.ts";
import { LinkHealth } from "./sync/link-health.ts";
import { doubtOutside } from "./sync/outside-nodes.ts";
import { reconcile } from "./sync/reconciliation.ts";
import { writeBehind } from "./sync/write-behind.ts";

/** Options for `BackendLink`. */
export interface BackendLinkOptions extends Pick<
  LinkContext,
  "backend" | "root" | "regionLog" | "gate" | "log" | "random"
> {
  readonly policy: FailoverPolicy;
  /** Whether the link may open a connection now. */
  readonly mayConnect: () => boolean;
}

const reconnections = { minMs: 100, maxMs: 1_000, growth: 2 };
const renewMs = 1_000;
/**
 * Minimum interval between updates of the authority's note when only its native clients have
 * written.
 */
const noteMs = 100;

/** Thrown to close a connection that has not failed. */
class Reconnect extends Error {}

/**
 * Keeps a backend and the tree in sync. Runs on the region's leader for one term. An authoritative
 * backend orders the writes, and the tree follows it. A standby receives each change after the tree
 * has applied it.
 *
 * A single loop makes all calls, so a connection never delivers a change while the link is writing.
 */
export class BackendLink {
  readonly backend: Backend;
  readonly health: LinkHealth;
  state: "connecting" | "comparing" | "connected" | "away" = "connecting";
  /** The reason the backend is unreachable, or "" once it is connected. */
  reason = "";
  /** See `BackendNote.store`; undefined while disconnected. */
  store: string | undefined;
  kept: KeptNodes;
  /** From log index `index` on, the tree has all that the authority had committed at `asOfMs`. */
  proof: { readonly index: number; readonly asOfMs: number } = { index: 0, asOfMs: -Infinity };
  readonly #context: LinkContext;
  readonly #mayConnect: () => boolean;
  #interruption = new Interruption();
  /** Resolves when the current connection has been closed. */
  #ended: Promise<void> = Promise.resolve();
  #fenced: FencedBackend | undefined;
  /** Set while the root waits for the authority's last changes. */
  #onDrained: (() => void) | undefined;
  #notedAtMs = -Infinity;
  #cancelNote: (() => void) | undefined;
  /** The log index up to which a client has compacted at a door of this backend, or 0. */
  #compacted = 0;
  #isProofDue = true;
  #isWoken = false;
  #onWoken: () => void = () => {};
  #isStopped = false;

  constructor({ mayConnect, policy, ...options }: BackendLinkOptions) {
    const guard: LinkContext["guard"] = (work) => this.#interruption.guard(work);
    this.backend = options.backend;
    this.health = new LinkHealth(policy.errors * ((options.backend.servers ?? 1) - 1));
    this.kept = new KeptNodes(options.log);
    this.#mayConnect = mayConnect;
    this.#context = {
      ...options,
      backlog: new PathBacklog(),
      memory: { number: 0, lost: 0, isOffering: false },
      guard,
      timed: (request) => this.health.time(guard(request)),
    };
  }

  /** Number of nodes not yet written to the backend. */
  get waiting(): number {
    return this.#context.backlog.size;
  }

  /** See `BackendConnection`. */
  get flagged(): readonly string[] {
    return this.#fenced?.flagged ?? [];
  }

  /** Whether the tree shows the backend's protected data to every client. */
  get isOpen(): boolean {
    return this.store !== undefined && isExposed(this.#context);
  }

  get memory(): Readonly<LinkContext["memory"]> {
    return this.#context.memory;
  }

  /** Whether the backend is the authority and has caught up, so that it can order writes. */
  get isInOffice(): boolean {
    return this.state === "connected" && this.#fenced?.epoch === this.#context.root.record.epoch;
  }

  start(): void {
    void this.#run();
  }

  /** Queues the changes of an applied entry for the backend, unless they originated there. */
  onApplied({ transactions }: Applied, author: object | undefined): void {
    if (author === this.#context) return;
    const { backend, backlog } = this.#context;
    for (const change of transactions.flatMap(({ changes }) => changes)) {
      const compaction = compactionIn(change);
      if (compaction !== undefined && areNested(compaction.root, backend.top)) {
        this.#compacted = compaction.index;
        this.wake();
      }
      if (!backend.holds(change.path)) doubtOutside(this.#context, this.kept, change.path);
      // A node that loses its value is reported as "changed".
      const isSeen = backend.isTree || change.kind === "changed" || hasValueIn(change);
      if (!isSeen || !backend.holds(change.path)) continue;
      backlog.add(change.path, change.kind === "changed");
      this.wake();
    }
  }

  wake(): void {
    this.#isWoken = true;
    this.#onWoken();
  }

  /**
   * Resolves when the tree has imported all of the authority's changes. No writes may be sent to
   * the authority in the meantime.
   * @throws {Error} if the connection ends first.
   */
  drain(): Promise<void> {
    const drained = new Promise<void>((resolve) => (this.#onDrained = resolve));
    this.wake();
    return this.#interruption.guard(drained).finally(() => (this.#onDrained = undefined));
  }

  /**
   * Closes the connection, and marks it as failed if `reason` is given. The next connection
   * compares all nodes.
   */
  interrupt(reason?: string): Promise<void> {
    if (reason === undefined && this.state !== "away") this.state = "connecting";
    this.#fail(this.#interruption, reason === undefined ? new Reconnect() : new Error(reason));
    return this.#ended;
  }

  /** Stops the link. A write in flight may still reach the backend. */
  stop(): void {
    this.#isStopped = true;
    void this.interrupt();
  }

  async #run(): Promise<void> {
    const { clock } = this.#context.regionLog.member;
    const delays = new Delays(reconnections);
    for (; !this.#isStopped; await sleep(clock, delays.ceilingMs)) {
      if (!this.#mayConnect()) continue;
      this.#interruption = new Interruption();
      this.#ended = this.#attend().catch((error: unknown) => {
        const hasWorked = this.state === "connected" || error instanceof Reconnect;
        delays.attempts = hasWorked ? 0 : delays.attempts + 1;
        this.#onEnded(error as Error);
      });
      await this.#ended;
    }
  }

  #onEnded(error: Error): void {
    this.#fail(this.#interruption, error);
    this.#fenced = undefined;
    this.store = undefined;
    if (error instanceof Reconnect || this.#isStopped) return;
    if (error.message !== this.reason) {
      const message = `backend ${this.backend.name} is unavailable; retrying`;
      this.#context.log.warn({ error: error.message }, message);
    }
    this.state = "away";
    this.reason = error.message;
  }

  /** Serves one connection until it ends. */
  async #attend(): Promise<void> {
    const interruption = this.#interruption;
    this.#refuseRegion();
    const connecting = this.backend.connect({
      onChanged: () => this.wake(),
      onLost: (error) => this.#fail(interruption, error),
    });
    try {
      await this.#serve(await interruption.guard(connecting));
    } finally {
      // Also close a connection that is established too late.
      connecting.then((connection) => connection.close()).catch(() => undefined);
    }
  }

  #refuseRegion(): void {
    const { tree, member } = this.#context.regionLog;
    const { root, top } = this.backend;
    const { cluster: owner } = tree.ownership(root);
    if (isWithin(top, tablesPath)) {
      throw new Error(`no backend can store ${tablesPath}: choose another root or prefix`);
    }
    if (owner !== member.cluster) {
      throw new Error(`${root} belongs to ${owner ?? "all regions"}, not to ${member.cluster}`);
    }
  }

  async #serve(connection: BackendConnection): Promise<void> {
    const context = this.#context;
    const { backend, root, regionLog, log } = context;
    await admit(context, connection);
    const found = await claim(context, connection);
    const { store } = found.note;
    const kept = new KeptNodes(log);
    const own = new OwnNodes(() => regionLog.tree, backend, { root: root.plan.name, store });
    const fenced = new FencedBackend(context, connection, kept, found);
    const leases = new LeaseLoss(context, own, fenced, found);
    const importer = new Importer(context, own, kept, leases);
    const connected = { context, fenced, own, kept, importer };
    this.state = "comparing";
    this.store = store;
    this.kept = kept;
    this.#fenced = fenced;
    this.health.onUp();
    void this.#renew(connection, this.#interruption);
    const nodes = await reconcile(connected, found);
    leases.isWatching = true;
    const decider = new Decider(connected);
    // A standby is up to date once it has received the differences found by the comparison,
    // regardless of later changes.
    for (let left = this.waiting; left > 0 && this.waiting > 0; left -= backend.nodesMax / 4) {
      await writeBehind(connected);
    }
    await this.#step(connected, undefined);
    this.state = "connected";
    this.reason = "";
    log.info({ backend: backend.name, nodes }, "connected to the backend");
    for (;;) {
      this.#isWoken = false;
      if ((await this.#step(connected, decider)) || this.#isWoken) continue;
      await context.guard(new Promise<void>((resolve) => (this.#onWoken = resolve)));
    }
  }

  /**
   * Performs any pending work, and returns true if there may be more. Without a `decider`, it
   * writes a note.
   */
  async #step(connected: ConnectedBackend, decider: Decider | undefined): Promise<boolean> {
    const { fenced, context } = connected;
    const { root, backend, backlog } = context;
    const { authority, epoch } = root.record;
    const isAuthority = authority === backend.name;
    if (isAuthority && root.isChanging) return await this.#drain(connected);
    if (fenced.epoch !== epoch) fenced.epoch = undefined;
    await this.#exchange(connected, decider === undefined);
    if (!isAuthority || root.isChanging)
      return backlog.size > 0 || (!isAuthority && fenced.isNoteOld);
    if (fenced.epoch === undefined) {
      if (backlog.size === 0) await claimAuthority(connected, epoch);
      return true;
    }
    await this.#prove(connected);
    return (await decider?.decide()) === true || backlog.size > 0;
  }

  /** Bounds the tree's lag once for each renewal. The absence of events proves nothing. */
  async #prove(connected: ConnectedBackend): Promise<void> {
    if (!this.#isProofDue) return;
    this.#isProofDue = false;
    const { regionLog } = this.#context;
    const asOfMs = regionLog.member.clock.nowMs();
    await absorb(connected, await connected.fenced.sync());
    this.proof = { index: regionLog.tree.appliedIndex, asOfMs };
  }

  /** Imports the backend's changes, and sends it the next part of the backlog or a new note. */
  async #exchange(connected: ConnectedBackend, isFirst: boolean): Promise<void> {
    const { fenced, context } = connected;
    const { clock } = context.regionLog.member;
    await fenced.compact(this.#compacted);
    await absorb(connected, await fenced.take());
    const leftMs = fenced.epoch === undefined ? 0 : this.#notedAtMs + noteMs - clock.nowMs();
    this.#cancelNote?.();
    if (isFirst || (fenced.isNoteOld && leftMs <= 0)) {
      this.#notedAtMs = clock.nowMs();
      return await leaveNote(connected);
    }
    if (fenced.isNoteOld) this.#cancelNote = clock.after(leftMs, () => this.wake());
    if (context.backlog.size > 0) await writeBehind(connected);
  }

  async #drain(connected: ConnectedBackend): Promise<boolean> {
    const { fenced, context } = connected;
    const done = this.#onDrained;
    if (done === undefined) return false;
    this.#onDrained = undefined;
    await absorb(connected, await fenced.sync());
    if (context.backlog.size === 0) fenced.index = context.regionLog.tree.appliedIndex;
    done();
    return false;
  }

  async #renew(connection: BackendConnection, interruption: Interruption): Promise<void> {
    const { clock } = this.#context.regionLog.member;
    try {
      while (interruption.error === undefined) {
        const sentAtMs = clock.nowMs();
        await this.health.time(interruption.guard(connection.renew()));
        this.health.unrenewedMs = 0;
        this.health.renewedAtMs = sentAtMs;
        this.#isProofDue = true;
        if (this.isInOffice) this.wake();
        await sleep(clock, renewMs);
      }
    } catch (error) {
      this.#fail(interruption, error as Error);
    }
  }

  /** Closes a connection. The age of its outstanding requests keeps increasing. */
  #fail(interruption: Interruption, error: Error): void {
    if (interruption.error === undefined) this.health.onDown(!(error instanceof Reconnect));
    interruption.raise(error);
  }
}

/**
 * Marks the backend as the authority in its note. The backend must have all of the tree's changes.
 */
async function claimAuthority(connected: ConnectedBackend, epoch: number): Promise<void> {
  const { memory, regionLog, root } = connected.context;
  // A failover cannot wait for the last writes. If the backend has refused one, its clients would
  // build on an older value.
  const [node] = connected.kept.listed;
  if (root.record.forcedAtMs !== undefined && connected.kept.refused.length > 0) {
    throw new Error(`it is not faithful: ${node?.path} ${node?.reason}`);
  }
  const { number = 0 } = regionLog.tree.authorities.get(root.plan.name) ?? {};
  memory.number = Math.max(memory.number, number);
  connected.fenced.epoch = epoch;
  await leaveNote(connected);
}

/**
 * Writes the note. On the authority, this increments a number that is also recorded in the log, so
 * that a restore of the backend from an older backup can be detected.
 */
async function leaveNote(connected: ConnectedBackend): Promise<void> {
  const { fenced, importer, context } = connected;
  if (fenced.epoch === undefined) return await writeBehind(connected);
  const number = context.memory.number + 1;
  const { before = [] } = (await fenced.commit({ writes: [] }, 0, { number })) ?? {};
  context.memory.number = number;
  await importer.follow(before);
  await importer.mark(fenced.position, []);
}
