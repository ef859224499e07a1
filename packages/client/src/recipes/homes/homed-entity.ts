import { hasCode, MeridianError } from "@meridian/wire";
import { failUnsent } from "../../connection/request-error.ts";
import { dataBytes } from "../../operations/draft.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { MultiOperation, ReadOptions, VersionOptions } from "../../options.ts";
import type { Receipt, Stat } from "../../operations/receipt.ts";
import { type ChildList, MultiError, type NodeValue } from "../../operations/result.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { Backoff } from "../waiting/backoff.ts";
import { WaitLimit } from "../waiting/wait-limit.ts";
import { type HomeEntry, type Lookup, type Whereabouts, whereabouts } from "./home-entry.ts";

/** Looks up entities, and completes abandoned moves. */
export interface HomeDirectory {
  readonly path: string;
  /** Looks up an entity's location. */
  entryOf(id: string, lookup: Lookup, options: OperationOptions): Promise<HomeEntry>;
  move(id: string, home: string, options: OperationOptions): Promise<unknown>;
}

/** The result of writing one of an entity's znodes. */
export interface HomedWrite {
  readonly stat: Stat | undefined;
  readonly receipt: Receipt;
}

/** Number of attempts after which a client itself completes a move that is blocking its write. */
const attemptsBeforeTakeover = 6;

/**
 * The data of one entity, wherever it is currently stored. Reads come from the nearest replica, as
 * in any regional zone, and writes go to the home region. Paths are relative to the entity; ""
 * refers to the entity's root znode.
 */
export class HomedEntity {
  readonly id: string;
  readonly #context: RecipeContext;
  readonly #directory: HomeDirectory;

  /** Use `Homes.at` instead of calling this constructor. */
  constructor(context: RecipeContext, directory: HomeDirectory, id: string) {
    this.#context = context;
    this.#directory = directory;
    this.id = id;
  }

  /** Reads one of the entity's znodes. Rejects with the same errors as `Meridian.get`. */
  get(path: string = "", options: ReadOptions = {}): Promise<NodeValue> {
    const { client } = this.#context;
    return this.#read(options, ({ data }, how) => client.get(data + below(path), how));
  }

  /**
   * Lists the children of one of the entity's znodes. Rejects with the same errors as
   * `Meridian.children`.
   */
  children(path: string = "", options: ReadOptions = {}): Promise<ChildList> {
    const { client } = this.#context;
    return this.#read(options, ({ data }, how) => client.children(data + below(path), how));
  }

  /** Creates a znode within the entity, along with any missing parents. */
  async create(
    path: string,
    data: string | Uint8Array = "",
    options: OperationOptions = {},
  ): Promise<HomedWrite> {
    checkOptions(options, optionNames.operation);
    const created = { kind: "create", data: dataBytes(data), parents: true } as const;
    return await this.#write(options, (root) => ({ ...created, path: root + below(path) }));
  }

  /** Replaces the data of one of the entity's znodes. Versions go on when the entity moves. */
  async set(
    path: string,
    data: string | Uint8Array,
    options: VersionOptions = {},
  ): Promise<HomedWrite> {
    checkOptions(options, optionNames.version);
    const { version } = options;
    const set = { kind: "set", data: dataBytes(data), version } as const;
    return await this.#write(options, (root) => ({ ...set, path: root + below(path) }));
  }

  /** Deletes one of the entity's znodes. The znode must have no children. */
  async delete(path: string, options: VersionOptions = {}): Promise<HomedWrite> {
    checkOptions(options, optionNames.version);
    const { version } = options;
    return await this.#write(options, (root) => ({
      kind: "delete",
      path: root + below(path),
      version,
    }));
  }

  async #read<T>(
    options: ReadOptions,
    read: (at: Whereabouts, options: ReadOptions) => Promise<T>,
  ): Promise<T> {
    checkOptions(options, optionNames.read);
    const next = sharedDeadline(this.#context.runtime, options);
    const entryOf = (lookup: Lookup): Promise<HomeEntry> => {
      const { signal, deadlineMs } = next();
      return this.#directory.entryOf(this.id, lookup, { signal, deadlineMs });
    };
    const strictly = (): ReadOptions => ({ ...next(), consistency: "strict" });
    const { client, consistency } = this.#context;
    try {
      const at = this.#at(await entryOf("near"));
      const found = await read(at, next());
      if ((options.consistency ?? consistency) !== "strict") return found;
      // A stale directory entry may lead to a copy that a move has closed but not yet deleted.
      if ((await client.exists(at.open, strictly())).exists) return found;
    } catch (error) {
      // After a move, a mirror may receive the directory entry before the data, or vice versa.
      if (!hasCode(error, "NO_NODE")) throw error;
    }
    for (let at = this.#at(await entryOf("strict")); ;) {
      try {
        return await read(at, strictly());
      } catch (error) {
        if (!hasCode(error, "NO_NODE")) throw error;
        // A move that has ended since the lookup has deleted this copy.
        const tried = at;
        at = this.#at(await entryOf("strict"));
        if (at.root === tried.root) throw error;
      }
    }
  }

  /**
   * Writes in the home region. During a move the write waits, and eventually completes the move
   * itself.
   */
  async #write(
    { signal, deadlineMs = this.#context.deadlineMs }: OperationOptions,
    partAt: (root: string) => MultiOperation,
  ): Promise<HomedWrite> {
    const { client, runtime } = this.#context;
    using limit = new WaitLimit(runtime, `${this.#directory.path}/${this.id}`, {
      signal,
      deadlineMs,
    });
    const how = { signal: limit.signal };
    const backoff = new Backoff(runtime);
    for (let attempt = 0; ; attempt += 1) {
      const lookup = attempt === 0 ? "remembered" : "strict";
      const entry = await this.#directory.entryOf(this.id, lookup, how);
      const { data, open } = this.#at(entry);
      try {
        const parts = [{ kind: "check", path: open } as const, partAt(data)];
        const done = await client.multi(parts, how);
        return { stat: done.parts[1]?.stat, receipt: done.receipt };
      } catch (error) {
        if (!(error instanceof MultiError) || error.failedAt !== 0) throw error;
        if (attempt === 0) continue;
        await backoff.wait(error, limit.signal);
        const isLeft = attempt >= attemptsBeforeTakeover && entry.next !== undefined;
        if (isLeft) await this.#directory.move(this.id, entry.next.home, how).catch(failUnsent);
      }
    }
  }

  #at(entry: HomeEntry): Whereabouts {
    return whereabouts(this.#directory.path, this.id, entry);
  }
}

/** Converts an entity-relative path to a suffix to append to the entity's data path. */
function below(path: string): string {
  if (path === "") return "";
  if (!path.startsWith("/")) return `/${path}`;
  throw new MeridianError("BAD_PATH", `"${path}" must be relative to the entity`);
}
