import { invariant, type SnapshotMark } from "@meridian/consensus";
import type { Medium } from "../medium.ts";
import type { StorageOptions } from "../options.ts";
import type { FreshSnapshot } from "../storage.ts";
import { reasonOf, StorageError } from "../storage-error.ts";
import type { ValueCensus } from "../values/value-census.ts";
import type { FileOwner, ValueFiles } from "../values/value-files.ts";
import type { SnapshotDescription } from "./snapshot-description.ts";
import { type SnapshotFile, snapshotFilePrefix, writeSnapshotFile } from "./snapshot-file.ts";
import { SnapshotSource } from "./snapshot-source.ts";

/** A snapshot that is on the disk, but not current yet. */
export interface WrittenSnapshot extends SnapshotDescription {
  readonly census: ValueCensus;
  /** Whether it shows this member's own state. */
  readonly isOwn: boolean;
}

/** Maximum number of staged snapshots. One may arrive while another is waiting to be adopted. */
const stagedMax = 2;

/** Writes the files of snapshots, and deletes those that are replaced. */
export class SnapshotShelf {
  current: SnapshotDescription | undefined;
  /** Size of the snapshots that are being written. */
  unfinishedBytes = 0;
  readonly #medium: Medium;
  readonly #values: ValueFiles;
  readonly #owner: FileOwner;
  readonly #options: StorageOptions;
  /** Staged snapshots that have not been adopted yet, in order of completion. */
  #staged: readonly WrittenSnapshot[] = [];
  #made = 0;

  constructor(medium: Medium, values: ValueFiles, owner: FileOwner, options: StorageOptions) {
    this.#medium = medium;
    this.#values = values;
    this.#owner = values.owner = owner;
    this.#options = options;
  }

  /** The index of the current snapshot, or 0. */
  get index(): number {
    return this.current?.mark.index ?? 0;
  }

  /** The records of the current snapshot. @throws {StorageError} NO_SNAPSHOT. */
  file(): SnapshotFile {
    const file = this.current?.file;
    if (file === undefined) throw new StorageError("NO_SNAPSHOT", "there is no snapshot yet");
    return file;
  }

  /** Makes a snapshot durable. `sequence` is that of the storage's last batch. */
  async write(fresh: FreshSnapshot, sequence: number, isOwn: boolean): Promise<WrittenSnapshot> {
    const { index, term, configuration } = fresh.mark;
    const census = (fresh.values as ValueCensus | undefined) ?? this.#values.list();
    this.#values.unfinished.add(census);
    this.#made += 1;
    const name = `${snapshotFilePrefix}${index}-${term}-${sequence}-${this.#made}`;
    let writtenBytes = 0;
    const source = new SnapshotSource(fresh.records, async (bytes) => {
      await this.#owner.checkRoom(bytes);
      writtenBytes += bytes;
      this.unfinishedBytes += bytes;
    });
    try {
      const { files } = this.#medium;
      const file = await writeSnapshotFile(files, name, source.read(), this.#options.cipher);
      const values = await this.#values.settle(census, isOwn).catch((cause: unknown) => {
        this.#remove({ file });
        if (!isFull(cause)) throw cause;
        throw new StorageError("FULL", reasonOf(cause), { cause, retryable: true });
      });
      return { mark: { index, term, configuration }, file, values, census, isOwn };
    } catch (error) {
      // After a failed fsync, later fsyncs cannot be trusted, even for other files.
      const isHarmless = isFull(error) || (error instanceof StorageError && error.retryable);
      if (!source.failed && !isHarmless) this.#owner.onFailure(error);
      await this.#values.abandon(census, isOwn);
      throw error;
    } finally {
      this.unfinishedBytes -= writtenBytes;
    }
  }

  /** Keeps a snapshot from the leader until it is adopted. */
  stage(snapshot: WrittenSnapshot): void {
    const staged = [...this.#staged, snapshot];
    this.#staged = staged.slice(-stagedMax);
    for (const older of staged.slice(0, -stagedMax)) this.discard(older);
  }

  /** The staged snapshot with a mark. A witness needs none. */
  staged(mark: SnapshotMark): WrittenSnapshot {
    const { index, term } = mark;
    const staged = this.#staged.findLast((it) => it.mark.index === index && it.mark.term === term);
    if (staged !== undefined) return staged;
    invariant(this.#options.witness === true, `the snapshot at ${index} is staged`);
    return { mark, file: undefined, census: this.#values.list(), isOwn: false };
  }

  /** Makes a snapshot current. The result deletes what it replaces, once the change is durable. */
  show(snapshot: WrittenSnapshot): () => void {
    const { census, isOwn, ...description } = snapshot;
    const before = this.current;
    this.current = description;
    this.#values.listed = census.values;
    return () => {
      this.#remove(before);
      this.#values.adopt(census, isOwn);
      for (const staged of this.#staged)
        if (staged !== snapshot && staged.mark.index <= this.index) this.discard(staged);
      this.#staged = this.#staged.filter(({ mark }) => mark.index > this.index);
    };
  }

  /** Deletes a snapshot that will not become current. */
  discard(snapshot: WrittenSnapshot): void {
    this.#remove(snapshot);
    void this.#values.abandon(snapshot.census, snapshot.isOwn);
  }

  #remove(snapshot: Omit<SnapshotDescription, "mark"> | undefined): void {
    for (const file of [snapshot?.file, snapshot?.values])
      if (file) this.#owner.inBackground(this.#medium.files.remove(file.name));
  }
}

function isFull(error: unknown): error is StorageError & { readonly code: "FULL" } {
  return error instanceof StorageError && error.code === "FULL";
}
