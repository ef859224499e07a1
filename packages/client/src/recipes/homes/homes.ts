import { hasCode, unlessMissing } from "@meridian/wire";
import { listed } from "../../operations/child-list.ts";
import { draftRequest } from "../../operations/request.ts";
import type { Listed } from "../../operations/result.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { type HomeEntry, type Lookup, parseEntry } from "./home-entry.ts";
import {
  checkedId,
  type CreateHomeOptions,
  type HomeRecord,
  type ListHomesOptions,
  HomeRegistry,
} from "./home-registry.ts";
import { type HomeDirectory, HomedEntity } from "./homed-entity.ts";
import type { HomesContext } from "./homes-context.ts";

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
  readonly #registry: HomeRegistry;
  readonly #known = new Map<string, HomeEntry>();

  /** Use `Meridian.homes` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    const countBound: HomesContext["countBound"] = async (below, options) => {
      const draft = () => ({ ...draftRequest(), descendants: { path: below, withBound: true } });
      const how = { ...options, consistency: "strict", maxStalenessMs: undefined } as const;
      return (await context.router.read({ ...how, path: below, draft })).response.count;
    };
    const { client, router, runtime } = context;
    const remember = (id: string, entry: HomeEntry): void => this.#remember(id, entry);
    this.#registry = new HomeRegistry({ client, router, runtime, countBound }, path, remember);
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
    await this.#registry.create(id, options);
    return this.at(id);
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
    const page = await this.#registry.list(options);
    return listed(page, page.records);
  }

  /**
   * Reads an entity's current location from the directory.
   * @throws {MeridianError} NO_NODE if the entity does not exist.
   */
  async show(id: string, options: OperationOptions = {}): Promise<HomeRecord> {
    return await this.#registry.show(id, options);
  }

  /** Returns a handle for an entity's data, without checking that it exists. */
  at(id: string): HomedEntity {
    return new HomedEntity(this.#context, this, checkedId(id));
  }

  /**
   * Moves an entity with its data. Writes block during the move. An interrupted move is completed
   * by the next call, or by the next client that writes to the entity.
   * @throws {MeridianError} NO_NODE if the entity does not exist; BAD_ARGUMENTS for an unknown
   * region, or for znodes with an ACL, a TTL or a session; RESIDENCY_DENIED if the new home would
   * lift a residency.
   */
  async move(id: string, region: string, options: OperationOptions = {}): Promise<void> {
    await this.#registry.move(id, region, options);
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

  #remember(id: string, entry: HomeEntry): void {
    this.#known.delete(id);
    this.#known.set(id, entry);
    const [oldest] = this.#known.keys();
    if (this.#known.size > rememberedMax && oldest !== undefined) this.#known.delete(oldest);
  }
}
