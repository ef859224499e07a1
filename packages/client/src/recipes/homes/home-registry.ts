import { blocked, hasCode, MeridianError, missing, unlessMissing } from "@meridian/wire";
import { failUnsent } from "../../connection/request-error.ts";
import { readable } from "../../operations/child-list.ts";
import { deleteSubtree } from "../../operations/recursive-delete.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import { needsAcks } from "../waiting/acknowledged.ts";
import { entryIn, type HomeEntry, parseEntry, type Place, whereabouts } from "./home-entry.ts";
import { checkMovable, transfer } from "./home-transfer.ts";
import type { HomesContext } from "./homes-context.ts";

/** An entity in a directory, and its home region. */
export interface HomeRecord {
  readonly id: string;
  /** The entity's home region. */
  readonly home: string;
  /** Destination of a move that is in progress or was abandoned. */
  readonly movingTo: string | undefined;
  /** Path of the entity's data in its home region. It changes with each move. */
  readonly path: string;
}

/** Options for creating an entity. */
export interface CreateHomeOptions extends OperationOptions {
  /** The entity's home region. Defaults to the caller's region. */
  readonly region?: string | undefined;
}

/** Options that select the entities to list. */
export interface ListHomesOptions extends OperationOptions {
  /** Lists only entities whose home is this region. */
  readonly home?: string | undefined;
  /** Maximum number of entities to scan. By default, there is no limit. */
  readonly limit?: number | undefined;
  /** Lists only ids that sort after this one. */
  readonly startAfter?: string | undefined;
}

/** The result of scanning a directory. */
export interface HomePage {
  readonly records: readonly HomeRecord[];
  /** The last id that was scanned, if more follow. */
  readonly next: string | undefined;
  /** See `ChildList`. */
  readonly isMixed: boolean;
}

/**
 * Creates, lists and moves the entities of one directory, for `Homes` and for the admin API.
 * `Homes` documents the errors of each method.
 */
export class HomeRegistry {
  readonly path: string;
  readonly #context: HomesContext;
  readonly #remember: (id: string, entry: HomeEntry) => void;

  /** `onEntry` receives the entries that `create` and `move` see. */
  constructor(
    context: HomesContext,
    path: string,
    onEntry: (id: string, entry: HomeEntry) => void = () => undefined,
  ) {
    const { consistency, prefix } = context.router.policyOf(path);
    if (path === "/") throw blocked("the homes directory must not be /", "UNSUPPORTED");
    if (consistency !== "strict") {
      const message = `the homes directory must be in a strict zone, but ${path} is in ${prefix}`;
      throw blocked(`${message}, which is ${consistency}`, "UNSUPPORTED");
    }
    this.#context = context;
    this.path = path;
    this.#remember = onEntry;
  }

  /** Creates an entity's data in its home region, and then its entry. */
  async create(id: string, options: CreateHomeOptions): Promise<HomeRecord> {
    const { region = this.#context.router.region, ...how } = options;
    checkedId(id);
    this.#checkRegion(region);
    const place = this.#newPlace(region);
    const { data, open } = whereabouts(this.path, id, place);
    const { client } = this.#context;
    const parts = [data, open].map((path) => ({ kind: "create", path, parents: true }) as const);
    const next = sharedDeadline(this.#context.runtime, how);
    await client.multi(parts, next()).catch(failUnsent);
    try {
      const entry = JSON.stringify(place);
      await client.create(`${this.path}/${id}`, entry, { ...next(), parents: true });
    } catch (error) {
      const cleared = hasCode(error, "UNKNOWN") ? undefined : this.#clear(id, place);
      // Otherwise skip waiting for the cleanup, since the region may be unreachable.
      if (hasCode(error, "NODE_EXISTS")) await cleared;
      throw error;
    }
    this.#remember(id, place);
    return this.#recordOf(id, place);
  }

  /** Scans the directory in the nearest mirror, and passes over znodes that are no entities. */
  async list({ home, ...how }: ListHomesOptions): Promise<HomePage> {
    if (home !== undefined) this.#checkRegion(home);
    const paging = { ...how, withData: true, consistency: "regional" } as const;
    const list = await this.#context.client.children(this.path, paging);
    const all = readable(this.path, list).flatMap(({ name, data }) => {
      const entry = entryIn(Buffer.from(data ?? "").toString());
      return entry === undefined ? [] : [this.#recordOf(name, entry)];
    });
    const records = home === undefined ? all : all.filter((it) => it.home === home);
    const next = list.more ? list.children.at(-1)?.name : undefined;
    return { records, next, isMixed: list.isMixed };
  }

  /** Reads an entity's entry strictly. */
  async show(id: string, options: OperationOptions = {}): Promise<HomeRecord> {
    const path = `${this.path}/${checkedId(id)}`;
    const { text } = await this.#context.client.get(path, { ...options, consistency: "strict" });
    return this.#recordOf(id, parseEntry(path, text));
  }

  /** Moves an entity with its data, after finishing a move that was interrupted. */
  async move(id: string, region: string, options: OperationOptions = {}): Promise<HomeRecord> {
    this.#checkRegion(region);
    const { client } = this.#context;
    const path = `${this.path}/${checkedId(id)}`;
    const at = (place: Place) => whereabouts(this.path, id, place);
    let refusal: Error | undefined;
    const tried = new Map<string, boolean>();
    for (;;) {
      const { text, stat } = await client.get(path, { ...options, consistency: "strict" });
      const entry = parseEntry(path, text);
      const { next, former = [] } = entry;
      this.#remember(id, entry);
      const replace = (after: HomeEntry) => this.#replace(path, after, stat.version, options);
      if (next === undefined) {
        const left = await this.#clearAll(id, former, tried);
        if (left.length < former.length) {
          await replace(withFormer(entry, left));
          continue;
        }
        if (entry.home === region) return this.#recordOf(id, entry);
        if (refusal !== undefined) throw refusal;
        const place = this.#newPlace(region);
        await checkMovable(this.#context, at(entry), at(place), options);
        await replace({ ...entry, next: place });
        continue;
      }
      let failure: Error | undefined;
      try {
        failure = await this.#fill(id, entry, next, options);
      } catch (error) {
        if (!hasCode(error, "NO_NODE")) throw error;
        // Another mover may have finished, and deleted the old copy while this one was reading it.
        const now = await client.get(path, { ...options, consistency: "strict" });
        if (now.stat.version === stat.version) throw error;
        continue;
      }
      refusal ??= failure;
      // Another mover may close the old copy at any time, so the way back is a move too.
      const after = failure ? { ...entry, next: this.#newPlace(entry.home) } : next;
      const { home, key } = failure ? next : entry;
      // The obsolete copy must be deleted even if the caller cancels.
      if (await replace(withFormer(after, [...former, { home, key }])))
        await this.#clearAll(id, [{ home, key }], tried);
    }
  }

  /** Writes a directory entry. Returns false if it must be read again. */
  async #replace(
    path: string,
    entry: HomeEntry,
    version: number,
    options: OperationOptions,
  ): Promise<boolean> {
    try {
      await this.#context.client.set(path, JSON.stringify(entry), { ...options, version });
      return true;
    } catch (error) {
      // Another client is also moving the entity, or this write's response was lost.
      if (!hasCode(error, "BAD_VERSION", "UNKNOWN")) throw error;
      if (hasCode(error, "UNKNOWN") && needsAcks(this.#context, path)) throw error;
      return false;
    }
  }

  #recordOf(id: string, entry: HomeEntry): HomeRecord {
    const { data } = whereabouts(this.path, id, entry);
    return { id, home: entry.home, movingTo: entry.next?.home, path: data };
  }

  /**
   * Closes the entity for writes at its old home, and copies it to the new home. Returns the error
   * with which another region has refused the copy.
   */
  async #fill(
    id: string,
    from: Place,
    to: Place,
    options: OperationOptions,
  ): Promise<Error | undefined> {
    const { client } = this.#context;
    const old = whereabouts(this.path, id, from);
    await client.delete(old.open, options).catch(unlessMissing);
    try {
      await transfer(this.#context, old, whereabouts(this.path, id, to), options);
      return undefined;
    } catch (error) {
      const isRefused = hasCode(error, "QUOTA_EXCEEDED", "PERMISSION_DENIED", "RESIDENCY_DENIED");
      if (!isRefused || to.home === from.home) throw error;
      return error as MeridianError;
    }
  }

  /**
   * Deletes obsolete copies, and returns those that may remain. `tried` has, by key, whether this
   * move has deleted a copy, so that it waits for an unreachable region only once.
   */
  async #clearAll(
    id: string,
    places: readonly Place[],
    tried: Map<string, boolean>,
  ): Promise<readonly Place[]> {
    const untried = places.filter(({ key }) => !tried.has(key));
    await Promise.all(untried.map(async (it) => tried.set(it.key, await this.#clear(id, it))));
    return places.filter(({ key }) => tried.get(key) !== true);
  }

  /** Deletes an obsolete copy. Returns whether it is known to be gone. */
  async #clear(id: string, place: Place): Promise<boolean> {
    if (!this.#context.router.regions.includes(place.home)) return true;
    const { root } = whereabouts(this.path, id, place);
    try {
      await deleteSubtree(this.#context.client, root, {}, "strict");
      return true;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      return error.code === "NO_NODE";
    }
  }

  #newPlace(home: string): Place {
    const key = Buffer.from(this.#context.runtime.randomBytes(6)).toString("hex");
    return { home, key };
  }

  #checkRegion(region: string): void {
    const { regions } = this.#context.router;
    if (regions.includes(region)) return;
    const message = `there is no region ${region}; the regions are ${regions.join(", ")}`;
    throw missing(message);
  }
}

function withFormer(entry: HomeEntry, former: readonly Place[]): HomeEntry {
  return { ...entry, former: former.length > 0 ? former : undefined };
}

/** @throws {MeridianError} BAD_ARGUMENTS unless `id` can name an entity. */
export function checkedId(id: string): string {
  if (typeof id === "string" && /^[^/{}]+$/.test(id)) return id;
  throw new MeridianError("BAD_ARGUMENTS", `an id must be a single path component, found "${id}"`);
}
