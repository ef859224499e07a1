import { InputError, OperatorError } from "@meridian/input";
import {
  comparePaths,
  formerStoresPath,
  isWithin,
  type Jumps,
  parseStores,
  parseZones,
  shell,
  shownAt,
  type StoreRecord,
  storesPath,
  zonesPath,
  sourceOf,
} from "@meridian/tree";
import type { Manifest, NodeRecord, Transaction } from "../archive/format.ts";
import {
  beginsMs,
  type Damage,
  listBackups,
  lostManifest,
  type Moment,
  replay,
} from "../archive/reader.ts";
import { lackInWords, subtreeOf } from "../lacks.ts";
import {
  alternativeTo,
  type Backup,
  type Choice,
  chooseBackup,
  readBackups,
} from "../moments/choice.ts";
import { momentsOf } from "../moments/moments.ts";
import { coveredUntil, tableKnownUntil } from "../moments/spans.ts";
import type { BackupStore } from "../store/store.ts";
import { type Content, type ContentOptions, revisionMargin } from "./content.ts";
import {
  hasContent,
  type KnownStore,
  remainsIn,
  storesIn,
  tableIn,
  tablePaths,
} from "./known-stores.ts";
import { StoreReplay } from "./store-replay.ts";

/** A store's content in a backup. */
interface SavedContent extends Content {
  /** The store as it was then. Its id tells it from a later store of its name. */
  readonly store: KnownStore;
  /** The time as of which the content is the store's. */
  readonly atMs: number;
}

interface SavedOptions extends ContentOptions {
  /** Number of histories that went on from the backup, and that the target does not know. */
  readonly margins?: number;
}

/**
 * Reads the store that had a name at a moment, from the backups of one or several locations.
 * @throws {OperatorError} unless the backup has exactly that state.
 */
export async function contentOfBackup(
  locations: BackupStore | readonly BackupStore[],
  name: string,
  moment: Moment = Infinity,
  options: SavedOptions = {},
): Promise<SavedContent> {
  const backups = await readBackups([locations].flat());
  const backup = await BackupMoment.find(backups, { name }, moment);
  return await backup.contentOf(backup.storeNamed(name), options);
}

/** The tables of a backup at one moment, from which its stores are read one at a time. */
export class BackupMoment {
  readonly manifest: Manifest;
  readonly location: BackupStore;
  /** The choice that led to this backup, if one did. */
  choice: Choice | undefined;
  readonly #moment: Moment;
  readonly #damages: Damage[];
  readonly #tables = new Map<string, NodeRecord>();
  /** The tables as the snapshot has them. */
  readonly #firstTables = new Map<string, NodeRecord>();
  /** When the table first had each store, by id; 0 if the snapshot has it. */
  readonly #createdMs = new Map<string, number>();
  /** The first and the last path in each file of the snapshot, by the file's digest. */
  readonly #spans = new Map<string, readonly [string, string]>();
  #lastMs = 0;
  /** After this time, the backup's changes are not the store's true history. */
  #endMs = Infinity;
  /** Whether the moment only ends the search for the latest state. */
  #isLatest = false;
  /** The backups of all locations that the restore knows. */
  #others: readonly Backup[] = [];
  /** For a damaged backup, the sentence that names an intact one. */
  #alternative = "";

  private constructor(location: BackupStore, manifest: Manifest, moment: Moment) {
    this.manifest = manifest;
    this.location = location;
    this.#moment = moment;
    this.#damages = lostManifest(manifest);
  }

  /**
   * Reads the backup that has a store at a moment. `root` is where the store is now.
   * @throws {InputError} if no backup is old enough.
   */
  static async find(
    backups: readonly Backup[],
    { name, root }: { readonly name: string; readonly root?: string },
    moment: Moment,
  ): Promise<BackupMoment> {
    const named = { store: name, path: root };
    const { spans } = momentsOf(backups, named);
    const isNamed = spans.some(({ fromMs }) => typeof moment === "string" || fromMs <= moment);
    // The root may have had its data before it became this store.
    const target = isNamed || root === undefined ? named : { path: root };
    const choice = await chooseBackup(backups, target, moment);
    if (choice !== undefined) {
      const backup = await BackupMoment.of(choice, backups);
      if (backup.fault) backup.#alternative = await alternativeTo(choice, backups, target);
      return backup;
    }
    const isLater = spans.length > 0 || backups.some(({ manifest }) => manifest.path === "/");
    const which = isLater ? `that begins before --at${datesOf(moment, spans)}` : `of store ${name}`;
    throw new InputError(`there is no backup ${which}; see \`meridian backup ls\``);
  }

  /** Reads the backup that was chosen among `backups`. A store is never taken from before --at. */
  static async of(choice: Choice, backups: readonly Backup[]): Promise<BackupMoment> {
    const { store, manifest, asked, moment } = choice;
    const backup = await BackupMoment.read(store, manifest, asked === Infinity ? moment : asked);
    if (typeof moment === "number") backup.#endMs = moment;
    backup.#isLatest = asked === Infinity;
    backup.#others = backups;
    backup.choice = choice;
    return backup;
  }

  static async read(
    location: BackupStore,
    manifest: Manifest,
    moment: Moment,
  ): Promise<BackupMoment> {
    const backup = new BackupMoment(location, manifest, moment);
    for await (const { transactions, damage, sha256 } of replay(location, manifest, moment)) {
      if (damage !== undefined) backup.#damages.push(damage);
      for (const transaction of transactions) backup.#survey(transaction, sha256);
    }
    return backup;
  }

  /** Why only a part of the backup can be read; undefined if it is sound. */
  get fault(): string | undefined {
    const faults = this.#damages.map(({ file, reason }) => `${file} is ${reason}`).join("; ");
    return faults || (this.manifest.isWhole ? undefined : "its snapshot was interrupted");
  }

  /** The stores at the moment. Undefined for the backup of a subtree that does not name them. */
  get stores(): readonly KnownStore[] | undefined {
    return this.manifest.path === "/" ? storesOf(this.#tables) : this.manifest.stores;
  }

  /** The table of stores at the moment, with what remains of deleted ones. */
  get table(): readonly StoreRecord[] {
    const remains = remainsIn(textOf(this.#tables.get(formerStoresPath)));
    return [...tableIn(textOf(this.#tables.get(storesPath))), ...remains];
  }

  /** @throws {OperatorError} if no store had the name. */
  storeNamed(name: string): KnownStore {
    this.#refuseDamage();
    const { stores = [], manifest } = this;
    const store = stores.find((it) => it.name === name);
    if (store !== undefined) return store;
    const others = stores.map((it) => it.name).join(", ") || "none";
    throw new InputError(`${manifest.id} has no store ${name} at that moment; it names ${others}`);
  }

  /** @throws {OperatorError} INCOMPLETE unless the backup has all of the store at the moment. */
  async contentOf(store: KnownStore, options: SavedOptions = {}): Promise<SavedContent> {
    const { name, root, state } = store;
    const { margins = 1 } = options;
    this.#refuseDamage();
    if (!hasContent(store))
      throw this.#refusal(`has store ${name} while it was ${state}: choose another --at`);
    await this.#refuseLacks(root);
    const { nodes, coveredMs, endsInCopy } = await this.#replay(store);
    if (!nodes.hasRoot) throw this.#refusal(`has nothing at ${root}: choose another backup`);
    if (nodes.isSwitching)
      throw this.#refusal(`has store ${name} in the middle of a restore: choose an earlier --at`);
    const content = await nodes.finish(options);
    const others = this.#others.map(({ manifest }) => manifest);
    const known = others.length > 0 ? others : await listBackups(this.location);
    const revision = highestRevision([this.manifest, ...known]);
    const atMs = this.#timeWithin(store, coveredMs);
    return {
      ...content,
      store,
      source: sourceOf(store, atMs),
      atMs,
      revision: margins === 0 ? 0 : revision + margins * revisionMargin,
      sequenceGaps: margins,
      warnings: [...content.warnings, ...this.#doubts(store, endsInCopy)],
    };
  }

  #survey({ position, timeMs, nodes }: Transaction, file: string): void {
    this.#lastMs = Math.max(this.#lastMs, timeMs);
    for (const node of nodes) {
      const { path } = node;
      // A snapshot is in tree order, except that its zone table comes first.
      if (position === "" && path !== zonesPath)
        this.#spans.set(file, [this.#spans.get(file)?.[0] ?? path, path]);
      if (!tablePaths.includes(path) && path !== formerStoresPath) continue;
      this.#tables.set(path, node);
      if (position === "") this.#firstTables.set(path, node);
      if (path === storesPath) this.#noteStores(node, position === "" ? 0 : timeMs);
    }
  }

  #noteStores(table: NodeRecord, timeMs: number): void {
    const records = parseStores(textOf(table) ?? "[]");
    for (const { id } of typeof records === "string" ? [] : records)
      if (!this.#createdMs.has(id)) this.#createdMs.set(id, timeMs);
  }

  /**
   * Applies a store's transactions up to the first one after the moment. Their times come from
   * several clocks, and a mirror gets them late, so a filter by time could leave holes.
   */
  async #replay(store: KnownStore) {
    const snapshot = this.#snapshotOrigin(store);
    const nodes = new StoreReplay(store);
    let coveredMs = coveredUntil(this.manifest, store.home);
    let isPast = false;
    let endsInCopy = false;
    for await (const { position, timeMs, nodes: all } of this.#transactions(store)) {
      const own = all.filter(({ path }) => isWithin(path, store.root));
      const [origin = "", index] = position.split("@");
      const isChange = position !== "" && index !== "0";
      const isInStep = isChange && (origin === store.home || own.length > 0);
      if (isInStep) coveredMs = Math.max(coveredMs, timeMs);
      isPast ||= isInStep && timeMs > this.#limitMs;
      if (own.length === 0) continue;
      if (position !== "" && timeMs > this.#limitMs) {
        nodes.takeLateRoot(own, snapshot, isChange);
        if (isPast || this.#resyncsLater(origin)) break;
        throw this.#refusal(
          `had lost track of ${origin} at that moment: use the backup of ${origin}`,
        );
      }
      endsInCopy = index === "0";
      nodes.apply(own, origin === "" ? snapshot : { jumps: this.#jumpsOf(origin) });
    }
    const homeMs = this.#homeKnownUntil(store);
    return { nodes, coveredMs: Math.min(coveredMs, homeMs, this.#endMs), endsInCopy };
  }

  /** Until when a store is known to have kept its home. The table that created it has named one. */
  #homeKnownUntil({ id, home, root }: KnownStore): number {
    // A snapshot that does not know its age has the time at which it was read.
    const tableMs = tableKnownUntil(this.manifest, home, root) ?? beginsMs(this.manifest);
    return Math.max(tableMs, this.#createdMs.get(id) ?? 0);
  }

  #snapshotOrigin(store: KnownStore) {
    const first = this.#firstHome(store);
    const snapshotOf = first === this.manifest.region ? "home" : "mirror";
    return { jumps: this.#jumpsOf(first), snapshotOf } as const;
  }

  #jumpsOf(cluster: string): Jumps {
    return this.manifest.jumps?.[cluster] ?? [];
  }

  /** Whether the manifest shows that a mirror was still in step at the moment. */
  #resyncsLater(origin: string): boolean {
    const resyncs = this.manifest.layout?.resyncs.filter(({ cluster }) => cluster === origin);
    const next = resyncs?.find(({ untilMs }) => untilMs > this.#limitMs);
    return next !== undefined && next.fromMs > this.#limitMs;
  }

  /** Damage does no harm once the home is past the moment. */
  async *#transactions({ root, home }: KnownStore): AsyncGenerator<Transaction> {
    const segments = this.manifest.segments.filter(({ sha256 }) => {
      const [first = root, last = root] = this.#spans.get(sha256) ?? [];
      return (
        comparePaths(root, last) <= 0 && (comparePaths(first, root) < 0 || isWithin(first, root))
      );
    });
    let isPast = false;
    const end = typeof this.#moment === "string" ? this.#moment : Infinity;
    for await (const { transactions, damage } of replay(
      this.location,
      { ...this.manifest, segments },
      end,
    )) {
      yield* transactions;
      isPast ||= transactions.some(
        (it) => it.timeMs > this.#limitMs && it.position.startsWith(`${home}@`),
      );
      if (damage && isPast) return;
      if (damage) throw this.#refusal(`is incomplete: ${damage.file} is ${damage.reason}`);
    }
  }

  get #limitMs(): number {
    return typeof this.#moment === "number" ? this.#moment : Infinity;
  }

  #firstHome({ root, home }: KnownStore): string {
    const table = parseZones(textOf(this.#firstTables.get(zonesPath)) ?? "");
    return typeof table === "string" ? home : (table.ownership(root).cluster ?? home);
  }

  #timeWithin({ id, name, home }: KnownStore, coveredMs: number): number {
    // A mirror that lags behind the table may still have an earlier store at this root.
    if (coveredMs < (this.#createdMs.get(id) ?? 0))
      throw this.#refusal(`has nothing of ${home} since store ${name} was created: use its backup`);
    if (this.#limitMs === Infinity || this.#isLatest) return coveredMs;
    if (this.#limitMs <= coveredMs) return this.#limitMs;
    // The time under which `backup ls` lists a single backup stands for its one moment.
    const { untilMs, segments } = this.manifest;
    if (this.#limitMs === untilMs && segments.at(-1)?.kind === "snapshot") return coveredMs;
    const end = new Date(coveredMs).toISOString();
    throw this.#refusal(
      "does not cover that moment: try again if its agent still runs, or, for its last state of " +
        shell`store ${name}, give --at ${end}`,
    );
  }

  async #refuseLacks(root: string): Promise<void> {
    const { path, region } = this.manifest;
    if (!isWithin(root, path)) throw this.#refusal(`has only ${path}: choose another backup`);
    const atMs = typeof this.#moment === "number" ? this.#moment : this.#lastMs;
    const all = this.manifest.lacks ?? [];
    // Without a table, a lacking zone above the root would seem to contain the store's zone.
    const near = all.filter((lack) => path === "/" || isWithin(lack.path, root));
    const [lack] = subtreeOf(this.#tables, near, root, atMs).lacks;
    if (lack !== undefined) throw this.#refusal(`lacks ${lackInWords(lack, region)}`);
  }

  #refuseDamage(): void {
    if (this.fault === undefined) return;
    throw this.#refusal(`is incomplete: ${this.fault}; choose an earlier --at${this.#alternative}`);
  }

  #doubts({ name, home, move }: KnownStore, endsInCopy: boolean): readonly string[] {
    const { id, jumps = {} } = this.manifest;
    const doubts: string[] = [];
    if (this.stores === undefined && move && Object.values(jumps).some((it) => it.length > 0))
      doubts.push(
        `${id} does not name the home of store ${name}: revisions may differ if it was not ${home}`,
      );
    if (endsInCopy)
      doubts.push(
        `${id} ends with a resync of store ${name}, which may be partial: ` +
          `prefer the backup of ${home}`,
      );
    return doubts;
  }

  #refusal(text: string): OperatorError {
    return new OperatorError("INCOMPLETE", `${this.manifest.id} ${text}`);
  }
}

/** A store may have moved to any cluster after the moment. */
function highestRevision(manifests: readonly Manifest[]): number {
  const revisions = manifests.flatMap(({ indexes = {}, jumps = {} }) =>
    Object.entries(indexes).map(([cluster, index]) => {
      const own = jumps[cluster] ?? [];
      return shownAt(own, Math.max(index, own.at(-1)?.index ?? 0));
    }),
  );
  return revisions.reduce((most, revision) => Math.max(most, revision), 0);
}

function storesOf(tables: ReadonlyMap<string, NodeRecord>): readonly KnownStore[] {
  return storesIn(tablePaths.map((path) => textOf(tables.get(path))));
}

function textOf(node: NodeRecord | undefined): string | undefined {
  return node?.data === undefined ? undefined : Buffer.from(node.data, "base64").toString();
}

/** Shows how a moment was understood, beside the earliest that a restore can take. */
function datesOf(moment: Moment, spans: readonly { readonly fromMs: number }[]): string {
  if (typeof moment === "string" || moment === Infinity) return "";
  const firstMs = spans.reduce((least, { fromMs }) => Math.min(least, fromMs), Infinity);
  const first = spans.length > 0 ? `; the first begins at ${new Date(firstMs).toISOString()}` : "";
  return `, which is ${new Date(moment).toISOString()}${first}`;
}
