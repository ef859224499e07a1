import { digestOf, type Manifest, type Segment } from "../archive/format.ts";
import { listBackups } from "../archive/reader.ts";
import { SealedError } from "../store/sealed-store.ts";
import type { BackupStore } from "../store/store.ts";

/** A refresh reads files of the running backup back until it has read this much. */
const checkedBytes = 256 * 1024;

/** What one location is known to hold durably. It keeps that while the location is absent. */
export class Catalog {
  /** The agent's newest whole backup, as of its last flush. */
  latest: Manifest | undefined;
  #listed: readonly Manifest[] = [];
  /** The ids of the listed backups in which a damaged file was found. */
  #damaged: readonly string[] = [];
  /** Counts the files that were read back, so that each has its turn. */
  #checks = 0;
  #reading: Promise<string | undefined> | undefined;

  /** The whole backups of which no file is known to be missing or damaged. */
  get manifests(): readonly Manifest[] {
    const { latest } = this;
    const others = this.#listed.filter(({ id }) => id !== latest?.id);
    if (latest === undefined) return others;
    const { recordedIncarnation } = this.#listed.find(({ id }) => id === latest.id) ?? {};
    return [...others, { ...latest, recordedIncarnation }];
  }

  /** Forgets all backups, because the location has lost files. */
  clear(): void {
    this.latest = undefined;
    this.#listed = [];
  }

  /**
   * Reads the location, or joins the reading that is under way. Returns a file of `latest` that
   * is missing or damaged, if it finds one, and then forgets that backup.
   */
  refresh(store: BackupStore): Promise<string | undefined> {
    this.#reading ??= this.#read(store).finally(() => (this.#reading = undefined));
    return this.#reading;
  }

  async #read(store: BackupStore): Promise<string | undefined> {
    // Manifests come first, since a backup in progress adds files all the time.
    const { latest } = this;
    const manifests = await listBackups(store);
    const files = new Set(await store.list());
    const hasFiles = ({ id, segments }: Manifest): boolean =>
      segments.every(({ name }) => files.has(`${id}/${name}`));
    // An earlier release wrote no layout. Its backups are older than this agent's anyway.
    const whole = manifests.filter((it) => it.isWhole && it.layout && hasFiles(it));
    this.#damaged = this.#damaged.filter((id) => files.has(`${id}/manifest.json`));
    this.#listed = whole.filter(({ id }) => !this.#damaged.includes(id));
    if (latest === undefined) return undefined;
    // Some S3-compatible servers list a new file only after a while, so a read decides.
    const unlisted = latest.segments.find(({ name }) => !files.has(`${latest.id}/${name}`));
    for (const segment of unlisted ? [unlisted] : this.#nextSegments(latest)) {
      const file = `${latest.id}/${segment.name}`;
      if (await isIntact(store, file, segment)) continue;
      this.#damaged = [...this.#damaged, latest.id];
      this.#listed = this.#listed.filter(({ id }) => id !== latest.id);
      if (latest.id !== this.latest?.id) return undefined;
      this.latest = undefined;
      return file;
    }
    return undefined;
  }

  #nextSegments({ segments }: Manifest): readonly Segment[] {
    const next: Segment[] = [];
    for (let bytes = 0; bytes < checkedBytes; this.#checks += 1) {
      const segment = segments[this.#checks % segments.length];
      if (segment === undefined || next.includes(segment)) break;
      next.push(segment);
      bytes += segment.bytes ?? checkedBytes;
    }
    return next;
  }
}

/** Whether a file begins with what its manifest describes. The writer may have appended since. */
async function isIntact(
  store: BackupStore,
  file: string,
  { sha256, bytes }: Segment,
): Promise<boolean> {
  try {
    const content = await store.read(file);
    return content !== undefined && digestOf(content.subarray(0, bytes)) === sha256;
  } catch (error) {
    // This agent wrote the file with its own key.
    if ((error as Error).cause instanceof SealedError) return false;
    throw error;
  }
}
