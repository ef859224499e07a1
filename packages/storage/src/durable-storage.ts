import {
  type Entry,
  type HardState,
  invariant,
  type Log,
  type NodeId,
  type SnapshotMark,
} from "@meridian/consensus";
import { EarlierPages } from "./earlier/earlier-pages.ts";
import { acquaintancesFile, acquaintancesMax, encodeBirths } from "./member/acquaintances.ts";
import { encodeChecked } from "./member/checked-lines.ts";
import { acquaintancesKey, identityKey, recordKey, snapshotKey, stateKey } from "./keys.ts";
import type { Medium, OpenFile, Table, TableOperation } from "./medium.ts";
import { type Member, writeMember } from "./member/member.ts";
import type { StorageOptions } from "./options.ts";
import type { PackedRecords } from "./log/packed-records.ts";
import type { Pages } from "./pages/pages.ts";
import { ReferringPages } from "./pages/referring-pages.ts";
import { copyLog, lastDispensable } from "./recovery/log-copy.ts";
import type { Recovered } from "./recovery/recovery.ts";
import { readBytesMin, verifyPages, verifyRecords, verifyState } from "./recovery/verification.ts";
import { encodeDescription, type SnapshotDescription } from "./snapshot/snapshot-description.ts";
import { damagedPlace } from "./member/retirement.ts";
import { readOpenSnapshot, readSnapshotFile, type SnapshotFile } from "./snapshot/snapshot-file.ts";
import { SnapshotShelf, type WrittenSnapshot } from "./snapshot/snapshot-shelf.ts";
import { type DurableState, encodeState, type LogExtent } from "./state.ts";
import type {
  Acquaintance,
  FreshSnapshot,
  Identity,
  MemberRecord,
  OpenSnapshot,
  SnapshotRecords,
  Space,
  Storage,
  Write,
} from "./storage.ts";
import { isDamage, reasonOf, StorageError } from "./storage-error.ts";
import type { LargeData } from "./log/large-data.ts";
import type { LogChange, StoredLog } from "./log/stored-log.ts";
import { checkWrite } from "./log/write-check.ts";
import { SerialTasks } from "./turns.ts";
import { Watermark } from "./log/watermark.ts";
import type { FileOwner, ValueFiles } from "./values/value-files.ts";
import type { ValueList } from "./values/values.ts";

/** A change to any of these fields, written as one batch. */
interface Change {
  readonly hardState?: HardState | undefined;
  readonly entries?: readonly Entry[];
  readonly snapshot?: WrittenSnapshot | undefined;
  /** Another description of the current snapshot. */
  readonly description?: SnapshotDescription;
  readonly reset?: SnapshotMark | undefined;
  readonly compactTo?: number;
  /** Additional table operations, besides those that the other fields produce. */
  readonly more?: readonly TableOperation[];
}

/** The `Storage` implementation for any medium. Each write is one atomic batch. */
export class DurableStorage implements Storage {
  readonly identity: Identity;
  readonly values: ValueFiles;
  readonly #snapshots: SnapshotShelf;
  readonly pages: Pages | undefined;
  readonly earlierPages: EarlierPages;
  readonly #medium: Medium;
  #table: Table;
  readonly #options: StorageOptions;
  readonly #log: StoredLog;
  readonly #large: LargeData;
  readonly #turns = new SerialTasks();
  #watermark: Watermark;
  readonly #births: Map<NodeId, string>;
  #member: Member;
  #state: DurableState;
  /**
   * The commit index on disk. It is written only along with other data and on close, which saves
   * syncs.
   */
  #durableCommitIndex: number;
  readonly #deletions = new Set<Promise<void>>();
  /** The first failure. After it, the disk's contents are unknown, so nothing more is written. */
  #failure: unknown;
  #damage: string | undefined;
  #closed: Promise<void> | undefined;

  private constructor(
    medium: Medium,
    table: Table,
    member: Member,
    { state, log, large, values, snapshot, acquaintances }: Recovered,
    watermark: Watermark,
    options: StorageOptions,
  ) {
    this.identity = member.identity;
    this.#medium = medium;
    this.#table = table;
    this.#member = member;
    this.#state = state;
    this.#log = log;
    this.#large = large;
    this.#births = new Map(acquaintances.births);
    this.values = values;
    this.pages = medium.pages && new ReferringPages(medium.pages, values);
    this.earlierPages = new EarlierPages(medium.pageFolder, options.cipher);
    const owner: FileOwner = {
      checkRoom: (bytes) => this.#checkRoom(bytes),
      onFailure: (error) => this.#fail(error),
      inBackground: (deletion) => this.#inBackground(deletion),
    };
    this.#snapshots = new SnapshotShelf(medium, values, owner, options);
    this.#snapshots.current = snapshot;
    this.#watermark = watermark;
    this.#options = options;
    this.#durableCommitIndex = state.commitIndex;
    log.onDamage = (error) => this.#found(error);
  }

  /** Creates a storage on top of a recovered table. */
  static async begin(
    medium: Medium,
    table: Table,
    member: Member,
    recovered: Recovered,
    options: StorageOptions,
  ): Promise<DurableStorage> {
    const state = { ...recovered.state, memberRevision: member.revision };
    // The recovered data may have been written by a process that died before syncing it.
    await table.batch([
      { type: "put", key: identityKey, value: encodeChecked(member.identity) },
      { type: "put", key: stateKey, value: encodeState(state) },
      recovered.acquaintances.operation,
    ]);
    const watermark = await Watermark.begin(medium.files, state);
    const storage = new DurableStorage(
      medium,
      table,
      member,
      { ...recovered, state },
      watermark,
      options,
    );
    watermark.onFailure = (error) => storage.#fail(error);
    return storage;
  }

  get member(): MemberRecord {
    return this.#member;
  }

  get acquaintances(): ReadonlyMap<NodeId, string> {
    return this.#births;
  }

  get keys(): readonly string[] {
    return this.#options.cipher?.ids ?? [];
  }

  get log(): Log {
    return this.#log;
  }

  get storedFrom(): number {
    return this.#log.extent.recordsFrom;
  }

  get largeBytes(): number {
    return this.#large.bytes;
  }

  get damage(): string | undefined {
    return this.#damage;
  }

  space(): Space | undefined {
    const space = this.#medium.space();
    return (
      space && {
        ...space,
        roomBytes: space.roomBytes + this.#snapshots.unfinishedBytes + this.values.transientBytes,
      }
    );
  }

  hardState(): HardState {
    const { term, vote } = this.#member;
    return { term, vote, commitIndex: this.#state.commitIndex };
  }

  write(write: Write): Promise<void> {
    const { hardState, entries, reset } = write;
    const room = entries.length === 0 ? undefined : entryBytes(entries);
    return this.#change(async () => {
      checkWrite(write, this.#member, this.#state.commitIndex, this.#snapshots.index);
      // Votes are still recorded when the disk is full. This call makes room for them.
      if (room === undefined) await this.#medium.hasRoom(0);
      const promised = hardState !== undefined && this.#isNews(hardState);
      // The term and vote must be durable before the rest of the write.
      if (promised) await this.#writeMember({ term: hardState.term, vote: hardState.vote });
      if (!promised && reset === undefined && entries.length === 0) {
        this.#noteCommitIndex(hardState);
        return;
      }
      const before = this.#log.extent;
      const snapshot = reset === undefined ? undefined : this.#snapshots.staged(reset);
      // The open file of large entries could not be deleted with the log.
      if (reset !== undefined) await this.#large.close();
      await this.#commit({ hardState, entries, snapshot, reset });
      if (reset !== undefined) this.#clearRecords(before);
    }, room);
  }

  async saveSnapshot(
    mark: SnapshotMark,
    records: SnapshotRecords,
    values?: ValueList,
  ): Promise<void> {
    this.#checkUsable(false);
    invariant(mark.index <= this.#log.lastIndex(), "a snapshot ends inside the log");
    if (mark.index <= this.#snapshots.index) return;
    const snapshot = await this.#writeSnapshot({ mark, records, values }, true);
    await this.#change(async () => {
      // The leader's snapshot may have replaced this one in the meantime.
      if (mark.index > this.#snapshots.index) await this.#commit({ snapshot });
      else this.#snapshots.discard(snapshot);
    });
  }

  async stageSnapshot(
    mark: SnapshotMark,
    records: SnapshotRecords,
    values?: ValueList,
  ): Promise<void> {
    this.#checkUsable(false);
    this.#snapshots.stage(await this.#writeSnapshot({ mark, records, values }, false));
  }

  readSnapshot(): AsyncIterable<PackedRecords> {
    return this.#readSnapshot(this.#snapshots.file());
  }

  openSnapshot(): OpenSnapshot {
    const file = this.#snapshots.file();
    const opening = this.#medium.files.open(file.name);
    // A reader meets the error, if there is one.
    const opened = opening.catch(() => undefined);
    return {
      read: () => this.#readSnapshot(file, opening),
      close: () => this.#inBackground(opened.then((it) => it?.close())),
    };
  }

  async *verify(): AsyncGenerator<number, void> {
    const table = this.#table;
    // A finding says nothing about files that have been replaced or closed meanwhile.
    const isCurrent = (): boolean => table === this.#table && this.#closed === undefined;
    try {
      for await (const bytes of this.#verify(table)) {
        yield bytes;
        if (!isCurrent()) return;
      }
    } catch (error) {
      if (!isCurrent() || (error instanceof StorageError && error.code === "NO_SNAPSHOT")) return;
      if (!isDamage(error)) throw error;
      this.#found(error);
    }
  }

  async rewrite(fresh: FreshSnapshot | undefined): Promise<void> {
    this.#checkUsable(false);
    invariant((fresh?.mark.index ?? 0) <= this.#log.lastIndex(), "a snapshot ends inside the log");
    const snapshot = fresh && (await this.#writeSnapshot(fresh, true));
    const refusal = await this.#change(async () => {
      // The leader's snapshot may have replaced this one in the meantime.
      const isNewest = snapshot !== undefined && snapshot.mark.index >= this.#snapshots.index;
      await this.#rewriteFiles();
      const refused = await this.#rewriteTable(isNewest ? snapshot : undefined);
      if (refused === undefined) this.#damage = undefined;
      if (snapshot && (refused !== undefined || !isNewest)) this.#snapshots.discard(snapshot);
      return refused;
    });
    if (refusal !== undefined) throw retryable(refusal);
    await Promise.all(this.#deletions);
  }

  async compact(index: number, erases: boolean = false): Promise<void> {
    const refusal = await this.#change(async () => {
      const covered = this.#options.witness === true ? Infinity : this.#snapshots.index;
      const to = Math.min(index, covered, this.#log.lastIndex());
      if (to < this.#log.firstIndex()) return undefined;
      // A file of large entries is deleted only whole, so the entries that stay must leave it.
      if (erases && this.#large.hasFiles) return await this.#rewriteTable(undefined, to);
      const before = this.#log.extent;
      await this.#commit({ compactTo: to });
      this.#clearRecords(before);
      return undefined;
    });
    if (refusal !== undefined) throw retryable(refusal);
  }

  async admit(as: Pick<MemberRecord, "isJoiner"> = {}): Promise<void> {
    if (!this.#member.admitted) await this.amend({ ...as, admitted: true });
  }

  async recovered(): Promise<void> {
    if (!this.#member.recovering) return;
    await this.amend({ recovering: false, divergedIndex: undefined });
    this.#inBackground(this.#medium.files.discard(damagedPlace));
  }

  async settleForced(): Promise<void> {
    if (this.#member.forced !== undefined) await this.amend({ forced: undefined });
  }

  markStale(): Promise<void> {
    return this.amend({ isStale: true });
  }

  recordFinding(finding: Pick<MemberRecord, "divergedIndex" | "isDisputed">): Promise<void> {
    return this.amend(finding);
  }

  recordPromise(promiseMs: number): Promise<void> {
    return this.amend({ promiseMs });
  }

  recordSmallestMemory(smallestMemory: MemberRecord["smallestMemory"]): Promise<void> {
    return this.amend({ smallestMemory });
  }

  async acquaint(node: NodeId, birth: string): Promise<Acquaintance> {
    if (this.#births.size >= acquaintancesMax && !this.#births.has(node)) {
      throw new StorageError(
        "FULL",
        `cannot record member ${node}: ` +
          `the limit of ${acquaintancesMax} known members has been reached`,
      );
    }
    return await this.#change(async () => {
      const known = this.#births.get(node);
      if (known !== undefined) return known === birth ? "same" : "other";
      const value = encodeBirths(new Map([...this.#births, [node, birth]]), this.#member);
      await this.#medium.files.replace(acquaintancesFile, value);
      await this.#commit({ more: [{ type: "put", key: acquaintancesKey, value }] });
      this.#births.set(node, birth);
      return "new";
    });
  }

  /** Updates the member file, and then records its new revision in the table. */
  amend(change: Partial<Member>): Promise<void> {
    return this.#change(async () => {
      // On a full disk, this call makes room, as it does for a vote.
      await this.#medium.hasRoom(0);
      await this.#writeMember(change);
      await this.#commit({});
    });
  }

  close(): Promise<void> {
    this.#closed ??= this.#turns.take(() => this.#close());
    return this.#closed;
  }

  /**
   * Runs a change after all earlier changes. Any failure makes this storage unusable, except a
   * refusal for lack of space, which happens before the change starts.
   */
  #change<T>(task: () => Promise<T>, roomBytes?: number): Promise<T> {
    if (this.#closed !== undefined) return Promise.reject(closedError());
    return this.#turns.take(async () => {
      this.#checkUsable(true);
      const hasRoom = roomBytes === undefined || this.#medium.hasRoom(roomBytes);
      // Do not await a synchronous result, so that the batch starts before this call returns.
      if (hasRoom !== true && !(await hasRoom)) await this.#makeRoom(roomBytes ?? 0);
      try {
        return await task();
      } catch (error) {
        return await this.#repeat(task, error);
      }
    });
  }

  /**
   * Repeats a change on a new table if the old one refused it as damaged. LevelDB does so, without
   * writing anything, once one of its compactions has met a damaged file.
   */
  async #repeat<T>(task: () => Promise<T>, error: unknown): Promise<T> {
    try {
      if (!isDamage(error)) throw error;
      this.#found(error);
      if ((await this.#rewriteTable(undefined)) !== undefined) throw error;
      return await task();
    } catch (last) {
      this.#fail(last);
      throw last;
    }
  }

  #found(error: StorageError): void {
    this.#damage ??= reasonOf(error);
  }

  async *#readSnapshot(
    file: SnapshotFile,
    opening?: Promise<OpenFile | undefined>,
  ): AsyncGenerator<PackedRecords> {
    const { cipher } = this.#options;
    try {
      if (opening) yield* readOpenSnapshot(await opening, file, cipher);
      else yield* readSnapshotFile(this.#medium.files, file, cipher);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      const isLost = isDamage(error) || error.code === "NO_SNAPSHOT";
      const { current } = this.#snapshots;
      if (isLost && (file === current?.file || file === current?.values)) this.#found(error);
      throw error;
    }
  }

  /** LevelDB's files come first, since reading a damaged one through LevelDB is not safe. */
  async *#verify(table: Table): AsyncGenerator<number> {
    this.#medium.files.release?.();
    yield* table.verify();
    await this.#turns.take(async () => {
      this.#checkUsable(false);
      const member = this.#member;
      const state = this.#state;
      const written = { member, state, births: this.#encodeBirths(), codec: this.#options.codec };
      await verifyState(this.#medium.files, table, written);
    });
    yield readBytesMin;
    for (let from = 0, end = this.#log.lastIndex(); from <= end;) {
      const { bytes, next } = await this.#turns.take(async () => verifyRecords(this.#log, from));
      from = next;
      yield bytes;
    }
    for (const part of ["file", "values"] as const) {
      const file = this.#snapshots.current?.[part];
      if (file) for await (const { bytes } of this.#readSnapshot(file)) yield bytes.length;
    }
    yield* this.values.verify();
    if (this.pages !== undefined) yield* verifyPages(this.pages);
  }

  #encodeBirths(): Buffer {
    return encodeBirths(this.#births, this.#member);
  }

  /** Writes the files beside the table again, with the same content. */
  async #rewriteFiles(): Promise<void> {
    const { files } = this.#medium;
    await writeMember(files, this.#options.codec, this.#member);
    await files.replace(acquaintancesFile, this.#encodeBirths());
    const former = this.#watermark;
    this.#watermark = await Watermark.begin(files, this.#state);
    this.#watermark.onFailure = former.onFailure;
    await former.close();
  }

  /**
   * Replaces the table and the files of large entries with new ones. If the disk is full or a
   * needed entry is damaged, nothing changes, and the error is returned. If `after` is given, the
   * log keeps exactly the entries after it.
   */
  async #rewriteTable(
    fresh: WrittenSnapshot | undefined,
    after?: number,
  ): Promise<StorageError | undefined> {
    const snapshot = fresh ?? this.#snapshots.current;
    await Promise.all(this.#deletions);
    await this.#large.close();
    const next = await this.#medium.nextTable();
    let filled: { readonly log: StoredLog; readonly state: DurableState };
    try {
      filled = await this.#fill(next.table, snapshot, after);
    } catch (error) {
      await next.abandon();
      if (!isDamage(error) && !(error instanceof StorageError && error.retryable)) throw error;
      await this.#large.close();
      this.#inBackground(this.#large.keepOnly(this.#log.largeFiles));
      return error;
    }
    // Readers move before the former table closes. Its files stay until the change is durable.
    const former = this.#table;
    this.#table = next.table;
    this.#log.adopt(filled.log);
    const finishAdoption = fresh && this.#snapshots.show(fresh);
    this.#log.setSnapshot(snapshot?.mark);
    await former.close();
    await next.adopt();
    await this.#watermark.advance(filled.state);
    this.#state = filled.state;
    this.#durableCommitIndex = filled.state.commitIndex;
    finishAdoption?.();
    this.#inBackground(this.#large.keepOnly(this.#log.largeFiles));
    return undefined;
  }

  /** Fills a new table. The state record is written last, so an unfinished table never opens. */
  async #fill(
    table: Table,
    snapshot: SnapshotDescription | undefined,
    after: number = lastDispensable(this.#log, snapshot?.mark.index ?? 0),
  ): Promise<{ readonly log: StoredLog; readonly state: DurableState }> {
    const described = snapshot && encodeDescription(snapshot, this.#options.codec);
    const stateWith = (extent: LogExtent): DurableState => {
      return this.#nextState(extent, undefined, described?.checksum);
    };
    const log = await copyLog(this.#log, after, {
      table,
      large: this.#large,
      encode: (extent) => encodeState(stateWith(extent)),
      checkRoom: (bytes) => this.#checkRoom(bytes),
    });
    const state = stateWith(log.extent);
    const records: TableOperation[] = [
      { type: "put", key: identityKey, value: encodeChecked(this.identity) },
      { type: "put", key: acquaintancesKey, value: this.#encodeBirths() },
      { type: "put", key: stateKey, value: encodeState(state) },
    ];
    if (described) records.push({ type: "put", key: snapshotKey, value: described.value });
    await table.batch(records);
    return { log, state };
  }

  /** The state of the next batch. */
  #nextState(
    log: LogExtent,
    commitIndex: number | undefined,
    snapshotChecksum: number | undefined,
  ): DurableState {
    return {
      sequence: this.#state.sequence + 1,
      log,
      commitIndex: commitIndex ?? this.#state.commitIndex,
      term: this.#member.term,
      vote: this.#member.vote,
      memberRevision: this.#member.revision,
      snapshotChecksum: snapshotChecksum ?? this.#state.snapshotChecksum,
    };
  }

  /** Throws if the storage is unusable. Changes requested before `close` are still performed. */
  #checkUsable(inTurn: boolean): void {
    if (this.#failure !== undefined) throw this.#failure as Error;
    if (!inTurn && this.#closed !== undefined) throw closedError();
  }

  async #checkRoom(bytes: number): Promise<void> {
    if (!(await this.#medium.hasRoom(bytes))) await this.#makeRoom(bytes);
  }

  async #makeRoom(bytes: number): Promise<void> {
    // Drop the pages, so that their space is free by the time the caller retries.
    this.pages?.clear();
    this.values.makeRoom();
    // Make room by first deleting the data that a rebuild set aside.
    if (this.#member.recovering) {
      await this.#medium.files.discard(damagedPlace);
      if (await this.#medium.hasRoom(bytes)) return;
    }
    const what = "not enough disk space for writes";
    throw new StorageError("FULL", what, { retryable: true });
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
  }

  /** Whether the term or vote differs from the member file. */
  #isNews({ term, vote }: HardState): boolean {
    return term !== this.#member.term || vote !== this.#member.vote;
  }

  async #writeMember(change: Partial<Member>): Promise<void> {
    const revision = this.#member.revision + 1;
    const { sequence } = this.#state;
    const member: Member = { ...this.#member, ...change, revision, sequence };
    await writeMember(this.#medium.files, this.#options.codec, member);
    this.#member = member;
  }

  #noteCommitIndex(hardState: HardState | undefined): void {
    if (hardState === undefined) return;
    this.#state = { ...this.#state, commitIndex: hardState.commitIndex };
  }

  /** Writes one batch and then makes its effect visible to readers. */
  async #commit(change: Change): Promise<void> {
    const { entries = [], snapshot, description = snapshot, more = [] } = change;
    const described = description && encodeDescription(description, this.#options.codec);
    const stateWith = (extent: LogExtent): DurableState => {
      return this.#nextState(extent, change.hardState?.commitIndex, described?.checksum);
    };
    const log = this.#prepareLog(change, (extent) => encodeState(stateWith(extent)));
    const state = stateWith(log.extent);
    const operations = [...log.operations, ...more];
    if (described !== undefined) {
      operations.push({ type: "put", key: snapshotKey, value: described.value });
    }
    if (entries.length === 0) {
      operations.push({ type: "put", key: stateKey, value: encodeState(state) });
    }
    if (log.large !== undefined) await this.#large.write(log.large);
    await this.#table.batch(operations);
    const vouched = this.#watermark.advance(state);
    if (vouched !== undefined) await vouched;
    this.#state = state;
    this.#durableCommitIndex = state.commitIndex;
    this.#log.apply(log);
    if (snapshot !== undefined) this.#showSnapshot(snapshot);
  }

  #prepareLog(
    { reset, entries = [], compactTo }: Change,
    encode: (extent: LogExtent) => Buffer,
  ): LogChange {
    if (compactTo !== undefined) return this.#log.prepareCompaction(compactTo);
    return this.#log.prepare(reset, entries, encode);
  }

  #writeSnapshot(fresh: FreshSnapshot, isOwn: boolean): Promise<WrittenSnapshot> {
    return this.#snapshots.write(fresh, this.#state.sequence, isOwn);
  }

  #showSnapshot(snapshot: WrittenSnapshot): void {
    this.#snapshots.show(snapshot)();
    this.#log.setSnapshot(snapshot.mark);
  }

  /**
   * Deletes the records that the log no longer needs. If this fails, they are deleted when the
   * storage is next opened.
   */
  #clearRecords(before: LogExtent): void {
    const { generation, recordsFrom } = this.#log.extent;
    const from = recordKey(before.generation, before.recordsFrom);
    this.#inBackground(this.#table.clear(from, recordKey(generation, recordsFrom)));
    this.#inBackground(this.#large.keepOnly(this.#log.largeFiles));
  }

  /**
   * Runs a deletion in the background. Only `close` waits for it. A disk failure surfaces in the
   * next write.
   */
  #inBackground(deletion: Promise<void>): void {
    const ended = deletion.catch(() => undefined);
    this.#deletions.add(ended);
    void ended.then(() => this.#deletions.delete(ended));
  }

  async #close(): Promise<void> {
    try {
      const isSettled = this.#durableCommitIndex === this.#state.commitIndex;
      if (this.#failure === undefined && !isSettled) await this.#commit({});
      await Promise.all(this.#deletions);
      await this.#watermark.close();
      await this.#large.close();
    } finally {
      await this.values.close();
      await this.#table.close();
      await this.#medium.release();
    }
  }
}

function entryBytes(entries: readonly Entry[]): number {
  return entries.reduce((bytes, { data }) => bytes + data.byteLength, 0);
}

function closedError(): StorageError {
  return new StorageError("IO", "the storage is closed");
}

/** The error for a change that has left everything as it was. */
function retryable(cause: StorageError): StorageError {
  return new StorageError(cause.code, reasonOf(cause), { cause, retryable: true });
}
