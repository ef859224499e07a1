import type {
  BackupMoment,
  Content,
  ContentOptions,
  Difference,
  KnownStore,
  RestoreResult,
} from "@meridian/backup";
import { type Meridian, MeridianError } from "@meridian/client";
import { hasCode, InputError, OperatorError } from "@meridian/input";
import { isWithin, parentOf, shell, type StoreRecord, storesPath } from "@meridian/tree";
import type { Unrestored } from "./table.ts";
import { homeToName, restoreStoreZone } from "./store-zone.ts";

/** What `backup restore` did to one store. */
export interface RestoredStore {
  readonly name: string;
  readonly outcome: "created" | "restored" | "unchanged";
  readonly difference: Difference;
  readonly skipped: number;
  readonly warnings: readonly string[];
}

/** The dependencies of `StoreRestores.run`. */
interface RunOptions extends ContentOptions {
  /** Number of restores since the backup, including this one. */
  readonly margins: number;
  /** Makes content that of a store. With `creation`, the store is new. */
  readonly send: (name: string, content: Content, creation?: Creation) => Promise<unknown>;
  /** Keeps the servers from choosing the port of a store that they never had. */
  readonly retire: (store: StoreRecord) => Promise<unknown>;
}

/** The options of `sendContent` for a new store. */
interface Creation {
  readonly create: KnownStore;
  readonly prepare: () => Promise<void>;
}

interface RestoredStores extends Unrestored, Pick<RestoreResult, "refused"> {
  readonly stores: readonly RestoredStore[];
}

const seeHelp = "; see `meridian store restore --help`";

/** The stores at or below a path of a backup. Each is restored as a whole, or not at all. */
export class StoreRestores {
  readonly #backup: BackupMoment;
  /** If the backup does not name its stores, its data counts as that of the present ones. */
  readonly #saved: readonly KnownStore[];
  /** The saved records that have a port, which the programs of their stores may still dial. */
  readonly #dialed: readonly StoreRecord[];
  readonly #byRoot: ReadonlyMap<string, KnownStore>;
  /** The stores below whose roots the backup has nodes. */
  readonly #met = new Set<KnownStore>();

  /** `isOwn` tells the roots that are restored from this backup, if there are several. */
  constructor(
    backup: BackupMoment,
    present: readonly KnownStore[],
    path: string,
    isOwn: (root: string) => boolean = () => true,
  ) {
    const isChosen = ({ root }: StoreRecord): boolean =>
      isWithin(root, path) && isWithin(root, backup.manifest.path) && isOwn(root);
    this.#backup = backup;
    this.#saved = backup.stores?.filter(isChosen) ?? [];
    this.#dialed = backup.table.filter((it) => it.port !== 0 && isChosen(it));
    this.#byRoot = new Map(
      [...present.filter(isChosen), ...this.#saved].map((it) => [it.root, it]),
    );
  }

  get isEmpty(): boolean {
    return this.#saved.length + this.#met.size === 0;
  }

  /** Whether a path of the backup is a store's, and so no plain write. Call it before `run`. */
  claims(path: string): boolean {
    for (let root = path; root !== "/" && this.#byRoot.size > 0; root = parentOf(root)) {
      const store = this.#byRoot.get(root);
      if (store === undefined) continue;
      if (root !== path) this.#met.add(store);
      return true;
    }
    return false;
  }

  /** Whether `claims` has met a node of a store at or below a path. */
  hasMet(path: string): boolean {
    return [...this.#met].some(({ root }) => isWithin(root, path));
  }

  /** Restores the stores in turn. A store that fails does not stop the others. */
  async run(meridian: Meridian, options: RunOptions): Promise<RestoredStores> {
    const stores: RestoredStore[] = [];
    const refused: { path: string; reason: string }[] = [];
    const unrestored: { path: string; reason: string }[] = [];
    for (const store of new Set([...this.#saved, ...this.#met])) {
      const { name, root: path, state } = store;
      try {
        if (state === "serving" || state === "restoring" || !this.#saved.includes(store))
          stores.push(await this.#restore(meridian, store, options));
        else
          (state === "removed" ? refused : unrestored).push({
            path,
            reason: `left out store ${name}, then ${state}${seeHelp}`,
          });
      } catch (error) {
        if (!(error instanceof MeridianError || error instanceof OperatorError)) throw error;
        if (hasCode(error, "INTERRUPTED")) throw error;
        const advice = error.message.includes("`meridian store") ? "" : seeHelp;
        refused.push({ path, reason: error.message + advice });
      }
    }
    await this.#retirePorts(meridian, options).catch((error: unknown) => {
      if (!(error instanceof MeridianError)) throw error;
      const risk = "a new store may get the port of a former one, unless it names its --port";
      refused.push({ path: storesPath, reason: `${risk}: ${error.message}` });
    });
    return { stores, refused, unrestored };
  }

  async #retirePorts(meridian: Meridian, { retire }: RunOptions): Promise<void> {
    if (this.#dialed.length === 0) return;
    const { presentTable } = await import("@meridian/backup");
    const known = new Set((await presentTable(meridian)).map(({ port }) => port));
    for (const store of this.#dialed) if (!known.has(store.port)) await retire(store);
  }

  async #restore(
    meridian: Meridian,
    saved: KnownStore,
    options: RunOptions,
  ): Promise<RestoredStore> {
    const { alterationsOf, contentOfStore, differenceOf, lossesOf, presentStores } =
      await import("@meridian/backup");
    const { name } = saved;
    const present = (await presentStores(meridian)).find((it) => it.name === name);
    refuseRemoved(present);
    const margins = present && isSameStore(saved, present) ? 0 : options.margins;
    const content = await this.#backup.contentOf(saved, { ...options, margins });
    if (this.#backup.stores !== undefined && !this.#saved.includes(saved)) throw anotherStore(name);
    const difference = differenceOf(
      content,
      present && (await contentOfStore(meridian, name, options)),
    );
    const told = { name, difference, skipped: content.skipped, warnings: content.warnings };
    if (present && !mayReplace(saved, present, difference)) {
      // An earlier run of this restore may have created it.
      if (isNothing(difference)) return { ...told, outcome: "unchanged" };
      throw anotherStore(name);
    }
    // A switch would end the store's sessions and watches for nothing.
    if (margins === 0 && isNothing(difference)) return { ...told, outcome: "unchanged" };
    const losses = present ? await lossesOf(meridian, present, content) : [];
    const warnings = [...content.warnings, ...alterationsOf(content), ...losses];
    if (present) {
      await options.send(name, { ...content, warnings });
      return { ...told, outcome: "restored" };
    }
    await createSaved(meridian, { ...content, warnings }, options);
    return { ...told, outcome: "created" };
  }
}

/**
 * The zone gets its policy before the commit, so that no interruption leaves a store without it. A
 * refused policy does not keep the data from coming back, except for `edge: none`.
 */
async function createSaved(
  meridian: Meridian,
  content: Awaited<ReturnType<BackupMoment["contentOf"]>>,
  { send }: RunOptions,
): Promise<void> {
  const { store: saved } = content;
  const create = { ...saved, home: await homeToName(meridian, saved) };
  let refusal: MeridianError | undefined;
  const prepare = async (): Promise<void> => {
    if (saved.zone.edge === "none") await meridian.zones.put(saved.root, { edge: "none" });
    refusal = await restoreStoreZone(meridian, saved);
  };
  const source = content.source && { ...content.source, isKeptFromEdges: false };
  await send(saved.name, { ...content, source }, { create, prepare });
  if (refusal !== undefined) throw refusal;
}

/** The stores that the caller's region knows. A caller that may not list them can restore none. */
export async function visibleStores(
  meridian: Meridian,
): Promise<readonly KnownStore[] | undefined> {
  const { presentStores } = await import("@meridian/backup");
  return await presentStores(meridian, "eventual").catch((error: unknown) => {
    if (!hasCode(error, "PERMISSION_DENIED")) throw error;
    return undefined;
  });
}

/** Whether two records are of one store, and not only of one name. */
export function isSameStore(one: KnownStore, other: KnownStore): boolean {
  return one.id === other.id && one.platform === other.platform;
}

/** The refusal to give a store the data of a namesake, which may be another team's. */
export function anotherStore(name: string): InputError {
  return new InputError(
    `the backup's data is not that of the present store ${name}, but of an earlier one: ` +
      "to replace all that the store has, run " +
      shell`\`meridian store restore ${name} --from LOCATION --from-store ${name}\``,
  );
}

function refuseRemoved(store: KnownStore | undefined): void {
  if (store?.state !== "removed") return;
  const { name, protocol, root } = store;
  const command = shell`meridian store create ${name} --protocol ${protocol} --root ${root}`;
  throw new InputError(`store ${name} is removed: run \`${command}\` first`);
}

/**
 * Whether a store may get a saved namesake's content. A new platform creates the stores of its
 * fleet file empty, before any restore. Without `difference`, the store is taken to be empty.
 */
export function mayReplace(
  saved: KnownStore,
  present: KnownStore,
  difference?: Difference,
): boolean {
  if (saved.platform === present.platform) return saved.id === present.id;
  return difference === undefined || difference.changed.length + difference.deleted.length === 0;
}

function isNothing({ created, changed, deleted, ...others }: Difference): boolean {
  const leases = others.leasesGranted + others.leasesRevoked;
  return created.length + changed.length + deleted.length + leases === 0 && !others.changesUsers;
}
