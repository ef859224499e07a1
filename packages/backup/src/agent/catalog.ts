import type { Manifest } from "../archive/format.ts";
import { listBackups } from "../archive/reader.ts";
import type { BackupStore } from "../store/store.ts";

/** What one location is known to hold durably. It keeps that while the location is absent. */
export class Catalog {
  /** The agent's newest whole backup, as of its last flush. */
  latest: Manifest | undefined;
  #listed: readonly Manifest[] = [];
  #reading: Promise<string | undefined> | undefined;

  /** The whole backups of which no file is missing. */
  get manifests(): readonly Manifest[] {
    const { latest } = this;
    const others = this.#listed.filter(({ id }) => id !== latest?.id);
    return latest === undefined ? others : [...others, latest];
  }

  /** Forgets all backups, because the location has lost files. */
  clear(): void {
    this.latest = undefined;
    this.#listed = [];
  }

  /**
   * Reads the location, or joins the reading that is under way. Returns a file that `latest` has
   * lost, if any, and then forgets that backup.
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
    const missingOf = ({ id, segments }: Manifest): string | undefined =>
      segments.map(({ name }) => `${id}/${name}`).find((name) => !files.has(name));
    // An earlier release wrote no layout. Its backups are older than this agent's anyway.
    this.#listed = manifests.filter((it) => it.isWhole && it.layout && !missingOf(it));
    const missing = latest && missingOf(latest);
    // Some S3-compatible servers list a new file only after a while.
    if (missing === undefined || (await store.read(missing)) !== undefined) return undefined;
    if (latest?.id !== this.latest?.id) return undefined;
    this.latest = undefined;
    return missing;
  }
}
