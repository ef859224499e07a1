import { type AccessList, isNullDataMark, isSameAccess } from "@meridian/tree";
import {
  type BackendChange,
  type BackendConnection,
  type BackendNode,
  type BackendNote,
  type BackendTransaction,
  type Committed,
  SupersededError,
} from "../backend.ts";
import type { KeptNodes } from "../kept-nodes.ts";
import { sealed } from "../own-nodes.ts";
import type { LinkContext } from "./link-context.ts";

/** The state that a leader found when it claimed a backend. */
export interface Claim {
  /** The note as it was found, with this leader's identity and all defaults filled in. */
  readonly note: BackendNote & Required<Pick<BackendNote, "store" | "revision" | "written">>;
  /** Whether an earlier release wrote the note. */
  readonly isEarlier: boolean;
  /** Revision of the claim. */
  readonly revision: number;
}

/**
 * Claims a backend, fencing off earlier leaders.
 * @throws {SupersededError} if the backend belongs to another region, or to a later leader of this
 * region.
 */
export async function claim(context: LinkContext, connection: BackendConnection): Promise<Claim> {
  const { regionLog, backend, guard, random } = context;
  const { cluster, incarnation, term } = regionLog.member;
  const stored = await guard(connection.readNote());
  refuseOthers(stored?.note, regionLog.member, backend.notePlace);
  const { note: found, revision: noted = 0 } = stored ?? {};
  // Log indexes from another incarnation are meaningless for this tree.
  const known = found?.incarnation === incarnation ? found : undefined;
  const note = {
    index: 0,
    revision: 0,
    written: 0,
    ...(known && { revision: noted, written: noted, ...known }),
    ...(found !== known && { isInherited: true }),
    cluster,
    incarnation,
    term,
    store: found?.store ?? Math.floor(random() * 2 ** 52).toString(36),
  };
  const isEarlier = known !== undefined && known.store === undefined;
  return { note, isEarlier, revision: await guard(connection.claim(note)) };
}

/** A connection to a backend that this leader has claimed. Each write also updates the note. */
export class FencedBackend {
  /** See `BackendNote`. */
  index: number;
  /**
   * The epoch in which the backend is the authority. Undefined while it is catching up or is a
   * standby.
   */
  epoch: number | undefined;
  /** Whether the tree has imported backend changes that are newer than the last numbered note. */
  isNoteOld = false;
  readonly #context: LinkContext;
  readonly #connection: BackendConnection;
  readonly #kept: KeptNodes;
  readonly #store: string;
  /** The refusals of earlier connections. They stand until the backlog has been tried again. */
  #refusedBefore: readonly string[];

  constructor(context: LinkContext, connection: BackendConnection, kept: KeptNodes, found: Claim) {
    this.#context = context;
    this.#connection = connection;
    this.#kept = kept;
    this.#store = found.note.store;
    this.#refusedBefore = found.note.refused ?? [];
    this.index = found.note.index;
  }

  get position(): number {
    return this.#connection.position;
  }

  /** Number of nodes in the backend. */
  get size(): number {
    return this.#connection.size;
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    const pages = this.#connection.readAll()[Symbol.asyncIterator]();
    for (;;) {
      const page = await this.#context.guard(pages.next());
      if (page.done === true) break;
      this.#observe([{ gone: [], nodes: page.value }]);
      yield page.value;
    }
    const { incomplete } = this.#connection;
    if (incomplete !== undefined)
      this.#kept.doubt(this.#context.backend.top, `is in doubt: ${incomplete}`);
    return undefined;
  }

  /** See `BackendConnection`. */
  get changedAt(): number {
    return this.#connection.changedAt ?? Infinity;
  }

  /** See `BackendConnection`. */
  get flagged(): readonly string[] {
    return this.#connection.flagged ?? [];
  }

  async replay(after: number): Promise<readonly BackendChange[] | undefined> {
    const changes = this.#connection.replay?.(after);
    return changes && (await this.#context.guard(changes));
  }

  async compact(index: number): Promise<void> {
    const { backend, log, guard } = this.#context;
    const compacted = this.#connection.compact?.(index);
    const error = compacted && (await guard(compacted));
    if (error === undefined) return;
    log.warn({ error }, `cannot compact ${backend.name}: it needs automatic compaction`);
  }

  async take(): Promise<readonly BackendChange[]> {
    return this.#observe(await this.#context.guard(this.#connection.take()));
  }

  async sync(): Promise<readonly BackendChange[]> {
    return this.#observe(await this.#context.timed(this.#connection.sync(this.#note(0))));
  }

  renew(): Promise<void> {
    return this.#context.timed(this.#connection.renew());
  }

  /** Commits a transaction. `copied` is the number of its writes that come from the backlog. */
  async commit(
    transaction: BackendTransaction,
    copied: number,
    decided: Pick<BackendNote, "number" | "pending" | "released"> = {},
  ): Promise<Committed | undefined> {
    const note = { ...this.#note(copied), ...decided };
    const committed = await this.#context.timed(this.#connection.commit(transaction, note));
    if (committed === undefined) return undefined;
    this.#observe(committed.before);
    for (const write of transaction.writes) {
      // A write does not reveal an ACL that the backend masks.
      if (write.kind === "delete") this.#kept.doubt(write.path, undefined);
      else if (!this.#context.backend.isTree) this.#kept.doubt(write.path, unstored(write.access));
    }
    if (note.index !== this.index) this.#refusedBefore = [];
    this.index = note.index;
    if (this.epoch === undefined || decided.number !== undefined) this.isNoteOld = false;
    return committed;
  }

  async raiseSequence(path: string, next: number): Promise<void> {
    const raised = this.#connection.raiseSequence?.(path, next);
    if (raised !== undefined) await this.#context.guard(raised);
  }

  async confirmGone(paths: readonly string[]): Promise<void> {
    const confirmed = this.#connection.confirmGone?.(paths);
    if (confirmed !== undefined) await this.#context.guard(confirmed);
  }

  /** Records the delivered nodes whose ACLs the backend masks or lacks. */
  #observe<Change extends Pick<BackendChange, "gone" | "nodes">>(
    changes: readonly Change[],
  ): readonly Change[] {
    const { backend, regionLog } = this.#context;
    for (const { gone, nodes } of changes) {
      for (const path of gone) this.#kept.doubt(path, undefined);
      for (const { path, refusal } of nodes.filter((node) => backend.holds(node.path))) {
        this.#kept.doubt(path, backend.isTree ? refusal : unstored(regionLog.tree.accessOf(path)));
      }
    }
    return changes;
  }

  #note(copied: number): BackendNote {
    const { regionLog, backlog, memory } = this.#context;
    const { cluster, incarnation, term } = regionLog.member;
    const index = backlog.size === copied ? regionLog.tree.appliedIndex : this.index;
    const before = backlog.size === copied ? [] : this.#refusedBefore;
    const refused = [...new Set([...before, ...this.#kept.refused])];
    return {
      cluster,
      incarnation,
      term,
      store: this.#store,
      index,
      revision: this.position,
      ...(this.epoch !== undefined && { epoch: this.epoch, number: memory.number }),
      ...(refused.length > 0 && { refused }),
    };
  }
}

function unstored(access: AccessList | undefined): string | undefined {
  const isOpen =
    access === undefined || access.every(isNullDataMark) || isSameAccess(access, sealed);
  return isOpen ? undefined : "has an ACL, which the backend cannot store";
}

function refuseOthers(
  note: BackendNote | undefined,
  { cluster, incarnation, term }: Pick<BackendNote, "cluster" | "incarnation" | "term">,
  place: string,
): void {
  if (note === undefined) return;
  if (note.cluster !== cluster) {
    throw new SupersededError(`it is already the backend of region ${note.cluster}`);
  }
  const isSame = note.incarnation === incarnation;
  if (isSame ? note.term > term : note.incarnation > incarnation) {
    const remedy =
      "if the region has lost its data, " +
      `delete ${place} in the backend to import the data from there`;
    throw new SupersededError(
      `a newer leader of this region has written to the backend; ${remedy}`,
    );
  }
}
