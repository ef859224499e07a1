import type { Clock, Log, OfferedWrite } from "@meridian/serving";
import { type Applied, type Lacking, lackingFor, type Operation, type Tree } from "@meridian/tree";
import { adopt, type Adopted, recordLosses } from "./adoption.ts";
import {
  type Backend,
  type BackendConnection,
  type BackendNode,
  type BackendNote,
  type BackendWrite,
  RefusedNodesError,
  SupersededError,
} from "./backend.ts";
import { Comparison, type Progress } from "./comparison.ts";
import { KeptNodes } from "./kept-nodes.ts";
import { concerns, isSame, ownNode, writeOf } from "./own-nodes.ts";
import { seenMax, type SeenNode, SeenNodes } from "./seen-nodes.ts";

/** Options for `BackendLink`. */
export interface BackendLinkOptions {
  readonly backend: Backend;
  /**
   * Whether every write must reach this backend before it is acknowledged. If not, both sides may
   * acknowledge writes while disconnected; the local write then wins, and the backend's value goes
   * to the conflict journal.
   */
  readonly isFinal: boolean;
  readonly cluster: string;
  readonly incarnation: number;
  readonly term: number;
  readonly tree: () => Tree;
  readonly submit: (write: OfferedWrite) => boolean;
  /** Features that some members of the region do not support yet. */
  readonly lacking: () => Lacking;
  readonly clock: Clock;
  readonly random: () => number;
  readonly log: Log;
  /** Called when the backend makes progress or becomes unreachable. */
  readonly onNews: () => void;
}

/** State of a link, for status pages. */
export interface BackendState {
  readonly state: "connecting" | "comparing" | "connected" | "away";
  /** Why the backend is unavailable, or "" once it is connected. */
  readonly reason: string;
  /** Number of nodes not yet written to the backend. */
  readonly waiting: number;
  /** Paths that cannot be synced, with the reason. Limited in size. */
  readonly kept: ReadonlyMap<string, string>;
}

const retryMs = 1_000;
/** The kinds of command that the link proposes to the region's log. */
const commands: readonly Operation[] = [
  { kind: "values", operations: [] },
  { kind: "settle", settlements: [], losses: [] },
];
/** Batch size for reading changed nodes from the backend. */
const readMax = 100;
/**
 * Maximum entries by which the note may lag behind the log. Local deletes since the note can be
 * found only while the history reaches back to it.
 */
const unnotedMax = 1_000;
/** Delay before retrying a write that conflicted in the backend. */
const raceMs = 10;

/**
 * Syncs a subtree with an external system in both directions. Runs on a region's leader, for one
 * term. Local writes are sent to the backend in log order, and external writes to the backend are
 * proposed to the log.
 *
 * One loop handles both directions, so the link never reads a backend node while writing it.
 */
export class BackendLink {
  readonly #options: BackendLinkOptions;
  /** Paths changed locally and not yet written to the backend. */
  #ours = new Set<string>();
  /** Paths changed in the backend and not yet read. */
  #theirs = new Set<string>();
  readonly #kept: KeptNodes;
  #state: BackendState["state"] = "connecting";
  #reason = "";
  /** How far the backend has caught up with the log. */
  #progress: Progress = { index: 0, seen: SeenNodes.named(), refused: [] };
  /** Whether a write to the backend is in flight. */
  #isWriting = false;
  #isCompared = false;
  #isStopped = false;
  /** Wakes the loop from `#sleep`. */
  #wake: () => void = () => {};
  /** Interrupts the current `#pause`. */
  #endPause: () => void = () => {};

  constructor(options: BackendLinkOptions) {
    this.#options = options;
    this.#kept = new KeptNodes(options.log);
    void this.#run();
  }

  get state(): BackendState {
    const [state, reason, kept] = [this.#state, this.#reason, this.#kept.reasons];
    return { state, reason, kept, waiting: this.#ours.size };
  }

  /** Log index that the backend has caught up to, or 0 while it is unreachable. */
  get writtenIndex(): number {
    if (this.#state === "away") return 0;
    const isCurrent = this.#isCompared && this.#ours.size === 0 && !this.#isWriting;
    return isCurrent ? this.#options.tree().appliedIndex : Math.max(1, this.#progress.index);
  }

  /** Fingerprints of the paths whose change the backend lacks although `writtenIndex` covers it. */
  get refused(): readonly string[] {
    return this.#kept.refusedWith(this.#progress.refused);
  }

  /** Queues the changes of an applied entry for the backend. */
  onApplied({ transactions }: Applied): void {
    const { backend } = this.#options;
    if (this.#isNoteOld) this.#wake();
    for (const { changes } of transactions) {
      for (const change of changes) {
        if (!concerns(backend, change)) continue;
        this.#ours.add(change.path);
        this.#wake();
      }
    }
  }

  /** Stops the link. A write in flight may still reach the backend. */
  stop(): void {
    this.#isStopped = true;
    this.#wake();
    this.#endPause();
  }

  async #run(): Promise<void> {
    const { backend, log } = this.#options;
    while (!this.#isStopped) {
      try {
        await this.#attend();
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        if (reason !== this.#reason) {
          const message = `${backend.name} cannot be used as a backend: trying again`;
          log.warn({ error: reason }, message);
        }
        this.#reason = reason;
        this.#state = "away";
        this.#isCompared = false;
        this.#options.onNews();
      }
      await this.#pause(retryMs);
    }
  }

  /** Serves one connection until it ends. */
  async #attend(): Promise<void> {
    const end: { error?: Error } = {};
    const connection = await this.#options.backend.connect({
      onChanged: (path) => {
        this.#theirs.add(path);
        this.#wake();
      },
      onLost: (error) => {
        end.error = error;
        this.#wake();
      },
    });
    try {
      await this.#compare(connection);
      while (!this.#isStopped) {
        if (end.error !== undefined) throw end.error;
        if (this.#theirs.size > 0) await this.#take(connection);
        if (this.#ours.size > 0) await this.#write(connection);
        else if (this.#isNoteOld) await this.#write(connection);
        if (!this.#isBusy && end.error === undefined) await this.#sleep();
      }
    } finally {
      connection.close();
    }
  }

  /** Reconciles the changes made on either side while the link was down. */
  async #compare(connection: BackendConnection): Promise<void> {
    const { backend, cluster, incarnation, term, tree, clock, log, isFinal } = this.#options;
    const { cluster: owner } = tree().ownership(backend.root);
    if (commands.some((kind) => lackingFor(kind, this.#options.lacking()) !== undefined)) {
      throw new Error("some members of the region run an earlier release: upgrade them first");
    }
    if (owner !== cluster) {
      throw new Error(`${backend.root} belongs to ${owner ?? "all regions"}, not to ${cluster}`);
    }
    this.#ours = new Set();
    this.#kept.clear();
    const stored = await connection.readNote();
    refuseOthers(stored?.note, { cluster, incarnation, term }, backend.notePlace);
    const compared = { tree: tree(), clock, changed: this.#ours, isFinal };
    const comparison = new Comparison(backend, compared, stored);
    this.#progress = comparison.known;
    await connection.write([], this.#noteOf(this.#progress));
    this.#state = "comparing";
    let count = 0;
    for await (const nodes of connection.readAll()) {
      if (this.#isStopped) return;
      const { ours, theirs, lost } = comparison.compare(nodes);
      for (const path of ours) this.#ours.add(path);
      await recordLosses({ ...this.#options, tree: tree() }, lost);
      for (const path of theirs) this.#theirs.add(path);
      this.#kept.keepUnreadable(nodes);
      count += nodes.length;
    }
    const { ours, gone } = await comparison.rest();
    for (const path of ours) this.#ours.add(path);
    for (const path of gone) this.#theirs.add(path);
    // Flush local changes first. After that the backend wins every remaining difference, so if this
    // leader fails, the next one imports the rest.
    while ((await this.#write(connection)) !== "all") if (this.#isStopped) return;
    for (let left = this.#theirs.size; left > 0; left -= seenMax) {
      if (this.#isStopped) return;
      await this.#take(connection);
    }
    this.#isCompared = true;
    this.#reason = "";
    this.#state = "connected";
    const { size: waiting } = this.#ours;
    log.info({ backend: backend.name, nodes: count, waiting }, "the backend is connected");
    this.#options.onNews();
  }

  /** Imports a batch of external changes from the backend. */
  async #take(connection: BackendConnection): Promise<void> {
    const { backend, tree } = this.#options;
    const paths = [...this.#theirs].slice(0, seenMax);
    for (const path of paths) this.#theirs.delete(path);
    const nodes: (BackendNode | undefined)[] = [];
    for (let from = 0; from < paths.length; from += readMax) {
      nodes.push(...(await connection.read(paths.slice(from, from + readMax))));
    }
    this.#kept.keepUnreadable(nodes);
    const adopted: Adopted[] = [];
    for (const [place, path] of paths.entries()) {
      const node = nodes[place];
      const own = ownNode(tree(), backend, path);
      // A newer local write wins, and is sent to the backend next.
      if (node?.unreadable !== undefined || this.#ours.has(path)) continue;
      if (isSame(own, node)) this.#kept.forget(path);
      else adopted.push({ path, data: node?.data, own });
    }
    if (adopted.length === 0) return;
    // List them in the note first, so that a later leader does not mistake them for client writes.
    if ((await this.#write(connection, adopted)) !== "none") return await this.#adopt(adopted);
    for (const { path } of adopted) this.#theirs.add(path);
  }

  async #adopt(nodes: readonly Adopted[]): Promise<void> {
    const { clock, random, submit, lacking, tree, backend } = this.#options;
    // Delete leaves first. Create parents first, so that each gets its data before its children.
    const gone = nodes.filter(({ data }) => data === undefined).sort(byPath);
    const present = nodes.filter(({ data }) => data !== undefined).sort(byPath);
    const ordered = [...gone.toReversed(), ...present];
    await adopt({ clock, random, submit, lacking }, ordered, (path, reason) =>
      this.#kept.keep(path, reason),
    );
    for (const { path, data } of nodes) {
      const theirs = data === undefined ? undefined : { path, data, revision: 0 };
      if (!isSame(ownNode(tree(), backend, path), theirs)) continue;
      this.#ours.delete(path);
      this.#kept.forget(path);
    }
  }

  /**
   * Writes a batch of local changes to the backend, with a note that records the progress and the
   * nodes about to be imported (`taken`). Returns how many of the pending changes were written.
   */
  async #write(
    connection: BackendConnection,
    taken: readonly Adopted[] = [],
  ): Promise<"all" | "some" | "none"> {
    const { appliedIndex } = this.#options.tree();
    const writes = this.#nextWrites();
    const isWhole = this.#ours.size === 0;
    const progress = isWhole
      ? { index: appliedIndex, seen: SeenNodes.named().with(taken, []), refused: [] }
      : { ...this.#progress, seen: this.#progress.seen.with(taken, writes.map(seenOf)) };
    this.#isWriting = true;
    try {
      if (!(await this.#send(connection, writes, progress))) return "none";
      this.#progress = progress;
      return isWhole ? "all" : "some";
    } catch (error) {
      // Without this, the failed changes would count as written until the connection has closed.
      this.#isCompared = false;
      throw error;
    } finally {
      this.#isWriting = false;
      this.#options.onNews();
    }
  }

  /** Returns false, with the writes queued again, if the backend takes none of them. */
  async #send(
    connection: BackendConnection,
    writes: readonly BackendWrite[],
    progress: Progress,
  ): Promise<boolean> {
    let refused: ReadonlySet<string> = new Set();
    try {
      if (await connection.write(writes, this.#noteOf(progress, writes))) {
        for (const { path } of writes) this.#kept.forget(path);
        return true;
      }
    } catch (error) {
      if (!(error instanceof RefusedNodesError)) throw error;
      for (const path of error.paths) this.#kept.refuse(path, error.message);
      refused = new Set(error.paths);
    }
    for (const { path } of writes) if (!refused.has(path)) this.#ours.add(path);
    if (refused.size === 0) await this.#pause(raceMs);
    return false;
  }

  /** Takes as many pending local changes as fit into one write. */
  #nextWrites(): readonly BackendWrite[] {
    const { backend, tree } = this.#options;
    const writes: BackendWrite[] = [];
    let bytes = 0;
    for (const path of this.#ours) {
      const write = writeOf(path, ownNode(tree(), backend, path));
      const size = path.length + (write.kind === "put" ? write.data.byteLength : 0);
      if (writes.length === backend.nodesMax || (bytes > 0 && bytes + size > backend.bytesMax)) {
        break;
      }
      this.#ours.delete(path);
      if (write.kind === "put" && write.data.byteLength > backend.dataBytesMax) {
        const most = `${backend.dataBytesMax} are the most there`;
        this.#kept.refuse(path, `has ${write.data.byteLength} bytes, ${most}`);
        continue;
      }
      // The node could not be imported, so leave the backend's version alone.
      if (write.kind === "folder" && this.#kept.isForeign(path)) continue;
      writes.push(write);
      bytes += size;
    }
    return writes;
  }

  /** Whether changes are pending in either direction. */
  get #isBusy(): boolean {
    return this.#ours.size > 0 || this.#theirs.size > 0;
  }

  get #isNoteOld(): boolean {
    return this.#options.tree().appliedIndex - this.#progress.index >= unnotedMax;
  }

  #noteOf(
    { seen, refused: earlier, ...position }: Progress,
    writes: readonly BackendWrite[] = [],
  ): BackendNote {
    const { cluster, incarnation, term } = this.#options;
    const { fingerprints } = seen;
    const refused = this.#kept.refusedWith(earlier, writes);
    const named = {
      ...(fingerprints.length > 0 && { seen: fingerprints }),
      ...(refused.length > 0 && { refused }),
    };
    return { cluster, incarnation, term, ...position, ...named };
  }

  /** Waits until there is something to do. */
  async #sleep(): Promise<void> {
    if (this.#isStopped) return;
    await new Promise<void>((resolve) => (this.#wake = resolve));
  }

  /** Waits for `ms`, or until the link stops. */
  async #pause(ms: number): Promise<void> {
    if (this.#isStopped) return;
    await new Promise<void>((resolve) => {
      const cancel = this.#options.clock.after(ms, resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }
}

/** The state of a backend node after a write. */
function seenOf(write: BackendWrite): SeenNode {
  const { kind, path } = write;
  if (kind === "delete") return { path, data: undefined };
  return { path, data: kind === "put" ? write.data : new Uint8Array(0) };
}

function byPath(one: Adopted, other: Adopted): number {
  return one.path < other.path ? -1 : 1;
}

/** Refuses a backend that belongs to another cluster, or to a later leader of this one. */
function refuseOthers(
  note: BackendNote | undefined,
  { cluster, incarnation, term }: Pick<BackendNote, "cluster" | "incarnation" | "term">,
  place: string,
): void {
  if (note === undefined) return;
  if (note.cluster !== cluster) {
    throw new SupersededError(`it is the backend of region ${note.cluster} already`);
  }
  const isSame = note.incarnation === incarnation;
  if (isSame ? note.term > term : note.incarnation > incarnation) {
    const remedy = `if the region has lost its data instead, delete ${place} there to import it`;
    throw new SupersededError(`a later leader of this region writes there; ${remedy}`);
  }
}
