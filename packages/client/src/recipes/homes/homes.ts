import { hasCode, MeridianError, unlessMissing } from "@meridian/wire";
import { failUnsent } from "../../connection/request-error.ts";
import { listed, readable } from "../../operations/child-list.ts";
import type { Listed } from "../../operations/result.ts";
import { deleteSubtree } from "../../operations/recursive-delete.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { needsAcks } from "../waiting/acknowledged.ts";
import { type HomeEntry, type Lookup, parseEntry, type Place, whereabouts } from "./home-entry.ts";
import { checkMovable, transfer } from "./home-transfer.ts";
import { type HomeDirectory, HomedEntity } from "./homed-entity.ts";

/** Options for creating an entity. */
export interface CreateHomeOptions extends OperationOptions {
  /** The entity's home region. Defaults to the caller's region. */
  readonly region?: string | undefined;
}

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

/** Options that select the entities to list. */
export interface ListHomesOptions extends OperationOptions {
  /** Lists only entities whose home is this region. */
  readonly home?: string | undefined;
  /** Maximum number of entities to scan. By default, there is no limit. */
  readonly limit?: number | undefined;
  /** Lists only ids that sort after this one. */
  readonly startAfter?: string | undefined;
}

/** Maximum number of cached homes. A stale entry costs only a second attempt. */
const rememberedMax = 10_000;

/**
 * A directory of entities, such as users, that each have their own home region. The directory is in
 * a strict zone, has one znode per entity, and is mirrored by every region. The data is stored in
 * the home region, under `/regions/REGION`.
 */
export class Homes implements HomeDirectory {
  readonly path: string;
  readonly #context: RecipeContext;
  readonly #known = new Map<string, HomeEntry>();

  /** Use `Meridian.homes` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    const { consistency, prefix } = context.router.policyOf(path);
    if (consistency !== "strict" || path === "/") {
      const message = `the homes directory must be in a strict zone, but ${path} is in ${prefix}`;
      throw new MeridianError("UNSUPPORTED", `${message}, which is ${consistency}`);
    }
    this.#context = context;
    this.path = path;
  }

  /**
   * Creates an entity with `region` as its home.
   * @throws {MeridianError} NODE_EXISTS if the entity exists; BAD_ARGUMENTS for an unknown region
   * or an invalid id.
   */
  async create(id: string, options: CreateHomeOptions = {}): Promise<HomedEntity> {
    checkOptions(options, optionNames.createHome);
    const { region = this.#context.router.region, ...how } = options;
    const entity = this.at(id);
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
    return entity;
  }

  /** Returns an entity's home region, or undefined if the entity does not exist. */
  async find(id: string, options: OperationOptions = {}): Promise<string | undefined> {
    return (await this.entryOf(this.at(id).id, "near", options).catch(unlessMissing))?.home;
  }

  /**
   * Lists entities sorted by id, from the mirror in the caller's region.
   * @throws {MeridianError} NO_NODE when the directory does not exist.
   */
  async list(options: ListHomesOptions = {}): Promise<Listed<HomeRecord>> {
    checkOptions(options, optionNames.listHomes);
    const { home, ...how } = options;
    if (home !== undefined) this.#checkRegion(home);
    const paging = { ...how, withData: true, consistency: "regional" } as const;
    const list = await this.#context.client.children(this.path, paging);
    const records = readable(this.path, list).map(({ name, data }) => {
      return this.#recordOf(name, Buffer.from(data ?? "").toString());
    });
    return listed(list, home === undefined ? records : records.filter((it) => it.home === home));
  }

  /**
   * Reads an entity's current location from the directory.
   * @throws {MeridianError} NO_NODE if the entity does not exist.
   */
  async show(id: string, options: OperationOptions = {}): Promise<HomeRecord> {
    const path = `${this.path}/${this.at(id).id}`;
    const { text } = await this.#context.client.get(path, { ...options, consistency: "strict" });
    return this.#recordOf(id, text);
  }

  /** Returns a handle for an entity's data, without checking that it exists. */
  at(id: string): HomedEntity {
    if (typeof id === "string" && /^[^/{}]+$/.test(id)) {
      return new HomedEntity(this.#context, this, id);
    }
    throw new MeridianError(
      "BAD_ARGUMENTS",
      `an id must be a single path component, found "${id}"`,
    );
  }

  /**
   * Moves an entity with its data. Writes block during the move. An interrupted move is completed
   * by the next call, or by the next client that writes to the entity.
   * @throws {MeridianError} NO_NODE if the entity does not exist; BAD_ARGUMENTS for an unknown
   * region, or for znodes with an ACL, a TTL or a session; RESIDENCY_DENIED if the new home would
   * lift a residency; UNSUPPORTED during an upgrade that is not finalized.
   */
  async move(id: string, region: string, options: OperationOptions = {}): Promise<void> {
    this.#checkRegion(region);
    const { client } = this.#context;
    const path = `${this.path}/${this.at(id).id}`;
    const at = (place: Place) => whereabouts(this.path, id, place);
    let refusal: Error | undefined;
    for (;;) {
      const { text, stat } = await client.get(path, { ...options, consistency: "strict" });
      const entry = parseEntry(path, text);
      const { next } = entry;
      this.#remember(id, entry);
      if (next === undefined && entry.home === region) return;
      const replace = (after: HomeEntry) => this.#replace(path, after, stat.version, options);
      if (next === undefined) {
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
      // The obsolete copy must be deleted even if the caller cancels.
      if (await replace(after)) await this.#clear(id, failure ? next : entry);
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

  /** See `HomeDirectory`. */
  async entryOf(id: string, lookup: Lookup, options: OperationOptions): Promise<HomeEntry> {
    const known = lookup === "remembered" ? this.#known.get(id) : undefined;
    if (known !== undefined) return known;
    const path = `${this.path}/${id}`;
    const consistency = lookup === "strict" ? "strict" : "regional";
    const next = sharedDeadline(this.#context.runtime, options);
    try {
      const { text } = await this.#context.client.get(path, { ...next(), consistency });
      const entry = parseEntry(path, text);
      this.#remember(id, entry);
      return entry;
    } catch (error) {
      // The mirror may not have a new entity yet.
      if (consistency === "strict" || !hasCode(error, "NO_NODE")) throw error;
      return await this.entryOf(id, "strict", next());
    }
  }

  #recordOf(id: string, text: string): HomeRecord {
    const entry = parseEntry(`${this.path}/${id}`, text);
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

  /** Deletes an obsolete copy. A failure is harmless. */
  async #clear(id: string, place: Place): Promise<void> {
    const { root } = whereabouts(this.path, id, place);
    try {
      await deleteSubtree(this.#context.client, root, {}, "strict");
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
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
    throw new MeridianError("BAD_ARGUMENTS", message);
  }

  #remember(id: string, entry: HomeEntry): void {
    this.#known.delete(id);
    this.#known.set(id, entry);
    const [oldest] = this.#known.keys();
    if (this.#known.size > rememberedMax && oldest !== undefined) this.#known.delete(oldest);
  }
}
