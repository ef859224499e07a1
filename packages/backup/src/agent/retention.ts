import type { Meridian } from "@meridian/client";
import { deleteBackup, keptVersionsInWords } from "../archive/deletion.ts";
import type { Manifest } from "../archive/format.ts";
import { storedBackups } from "../archive/reader.ts";
import { completed } from "../earlier/completion.ts";
import { forkInWords } from "../moments/forks.ts";
import { planPrune } from "../prune.ts";
import type { BackupStore } from "../store/store.ts";
import type { Faults } from "./faults.ts";
import { reasonOf } from "./refusal.ts";
import type { BackupWorld } from "./world.ts";

/** The backups that a retention governs, and the cluster whose clock measures it. */
export interface Series {
  readonly store: BackupStore;
  readonly client: Meridian;
  readonly path: string;
  readonly cluster: string | undefined;
  /** See `PruneRules.elsewhere`. */
  readonly elsewhere: () => readonly Manifest[] | undefined;
}

/** Shortest interval between two prunes. */
const restMs = 5_000;
/** The same after a prune that found damage, since the next one reads all backups again. */
const damagedRestMs = 3_600_000;
/** How long the cluster has to tell its time. */
const silenceMsMax = 5_000;

/** Deletes the backups of an agent's own series that ended longer ago than its retention. */
export class Retention {
  readonly #world: BackupWorld;
  readonly #keepMs: number;
  readonly #faults: Faults;
  readonly #note: (text: string) => void;
  /** The manifests of earlier releases, by id, each with what only its files tell. */
  #completed: ReadonlyMap<string, Manifest> = new Map();
  #running: Promise<void> | undefined;
  #restsUntilMs = -Infinity;

  constructor(world: BackupWorld, keepMs: number, faults: Faults, note: (text: string) => void) {
    this.#world = world;
    this.#keepMs = keepMs;
    this.#faults = faults;
    this.#note = note;
  }

  /** Prunes, or joins the prune that is running. A failure becomes a fault. */
  prune(series: Series): Promise<void> {
    if (this.#world.runtime.nowMs() < this.#restsUntilMs) return Promise.resolve();
    this.#running ??= this.#prune(series)
      .catch((error: unknown) => {
        this.#faults.raise("retention", `cannot delete old backups: ${reasonOf(error)}`);
        return restMs;
      })
      .then((forMs) => {
        this.#restsUntilMs = this.#world.runtime.nowMs() + forMs;
        this.#running = undefined;
      });
    return this.#running;
  }

  /** Returns the time until the next prune may start. */
  async #prune(series: Series): Promise<number> {
    const { store, client, path, cluster } = series;
    const nowMs = await this.#platformMs(series);
    // While the cluster is away, its backups may be all that is left of it.
    if (nowMs === undefined) return restMs;
    const region = cluster ?? client.region;
    const stored = (await storedBackups(store)).filter(
      (it) => it.path === path && it.region === region,
    );
    const elsewhere = series.elsewhere()?.map((manifest) => ({ manifest }));
    const rules = { endedBeforeMs: nowMs - this.#keepMs, nowMs, elsewhere };
    const manifests = await this.#complete(store, stored);
    const { going, damages, forks } = await planPrune(store, manifests, rules);
    for (const manifest of going) {
      const keepsVersions = await deleteBackup(store, manifest);
      this.#note(`deleted ${manifest.id}, which is older than --keep`);
      if (keepsVersions) this.#note(keptVersionsInWords(store.location));
    }
    if (forks[0] !== undefined) {
      this.#faults.raise("retention", `keeping all backups: ${forkInWords(forks[0])}`);
      return restMs;
    }
    const [damage] = damages;
    if (damage === undefined) {
      this.#faults.clear("retention");
      return restMs;
    }
    const text = `${store.location}/${damage.file} is ${damage.reason}`;
    this.#faults.raise("retention", `${text}; keeping an earlier backup in its place`);
    return damagedRestMs;
  }

  /** Completes the manifests of earlier releases, without reading their backups every minute. */
  async #complete(store: BackupStore, stored: readonly Manifest[]): Promise<readonly Manifest[]> {
    const found = new Map<string, Manifest>();
    for (const manifest of stored.filter(({ layout }) => layout === undefined)) {
      const known = this.#completed.get(manifest.id);
      const isSame = known?.openUntilMs === manifest.openUntilMs && manifest.isDeleted !== true;
      found.set(manifest.id, known && isSame ? known : await completed(store, manifest));
    }
    this.#completed = found;
    return stored.map((manifest) => found.get(manifest.id) ?? manifest);
  }

  /**
   * Asks the cluster for its time, or returns undefined if it is silent. By the clock of a machine
   * that is a month ahead, every backup but the last would be due.
   */
  async #platformMs({ client, path, cluster }: Series): Promise<number | undefined> {
    let timeMs: number | undefined;
    await using stream = client.changes({
      cluster,
      prefix: path === "/" ? undefined : path,
      onInventory: ({ opened }) => {
        timeMs ??= opened?.timeMs;
        stream.close();
      },
      onSilence: (silentMs) => {
        if (silentMs >= silenceMsMax) stream.close();
      },
    });
    await stream.next();
    return timeMs;
  }
}
