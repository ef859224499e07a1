import { type IListLosses, type ILostValue, MeridianError } from "@meridian/wire";
import { lossesDraft } from "../../operations/draft.ts";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import {
  askRegions,
  type Gathered,
  gathered,
  type GatherOptions,
} from "../../routing/ask-regions.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { editValue } from "./edit-value.ts";
import { type Restorer, restoreLoss } from "./restore-loss.ts";

/** A value that lost a conflict with a concurrent write. */
export interface LostValue {
  /** Identifier that is the same in all regions. */
  readonly id: string;
  /** Path of the znode that the value was written to. */
  readonly path: string;
  readonly data: Uint8Array;
  /** Region that wrote the value. */
  readonly region: string;
  /** Time of the write, in milliseconds since 1970. */
  readonly timeMs: number;
  /** Why the value lost. */
  readonly reason: string;
  /** Region of the winning write. */
  readonly lostTo: string;
  /** Time of the winning write, in milliseconds since 1970. */
  readonly lostToTimeMs: number;
  /** Whether the losing write was a deletion, in which case `data` is empty. */
  readonly isDeletion: boolean;
}

/** Options that select the values to list. */
export interface JournalOptions extends GatherOptions {
  /** Lists only values at or below this path. */
  readonly path?: string | undefined;
  /** Maximum number of entries to list. The newest are kept. By default, there is no limit. */
  readonly limit?: number | undefined;
  /** Region whose journal to read. Defaults to all reachable regions. */
  readonly region?: string | undefined;
}

const pageMax = 1_000;

/**
 * The divergence journal, which keeps values that lost a conflict so that nothing is lost silently.
 * Each region records the most recent losses that it observes; most are recorded by all regions.
 */
export class DivergenceJournal {
  readonly #context: RecipeContext;

  /** Use `Meridian.journal` instead of calling this constructor. */
  constructor(context: RecipeContext) {
    this.#context = context;
  }

  /** Lists the values that lost, newest first. Rejects if the caller's region does not respond. */
  async list(options: JournalOptions = {}): Promise<Gathered<LostValue>> {
    checkOptions(options, optionNames.journal);
    return await gathered(options, (noting) => this.#listAll(noting));
  }

  async #listAll(options: JournalOptions): Promise<LostValue[]> {
    const { limit = Infinity } = options;
    const found = await askRegions(this.#context.router, options, (region, some) =>
      this.#list(region, some),
    );
    const losses = new Map(found.flat().map((loss) => [loss.id, loss]));
    return [...losses.values()].toSorted((a, b) => b.timeMs - a.timeMs).slice(0, limit);
  }

  async #list(region: string, options: JournalOptions): Promise<readonly LostValue[]> {
    const { path = "", limit = Infinity } = options;
    const next = sharedDeadline(this.#context.runtime, options);
    const losses: LostValue[] = [];
    for (let after = ""; ;) {
      const wanted = Math.min(limit - losses.length, pageMax);
      const page = await this.#ask({ path, id: "", limit: wanted, after }, region, next());
      losses.push(...page.losses);
      after = losses.at(-1)?.id ?? "";
      if (!page.more || after === "" || losses.length >= limit) return losses;
    }
  }

  /**
   * Returns one entry.
   * @throws {MeridianError} NO_NODE if the journal has no such entry.
   */
  async get(id: string, options: JournalOptions = {}): Promise<LostValue> {
    checkOptions(options, optionNames.journal);
    const asked = { path: "", id, limit: 1, after: "" };
    const found = await askRegions(this.#context.router, options, (region, some) =>
      this.#ask(asked, region, some),
    );
    const [loss] = found.flatMap(({ losses }) => losses);
    if (loss !== undefined) return loss;
    throw new MeridianError("NO_NODE", `entry ${id} not found in any reachable journal`);
  }

  /**
   * Writes a losing value back to its znode, making it the latest value. Restoring a map field puts
   * it back into the map, and restoring a deletion deletes the znode. Returns the restored entry.
   * Rejects with the same errors as `get` and `Meridian.set`.
   */
  async restore(id: string, options: JournalOptions = {}): Promise<LostValue> {
    const { client, router, runtime } = this.#context;
    const next = sharedDeadline(runtime, options);
    const loss = await this.get(id, next());
    const editText: Restorer["editText"] = (path, edit) => {
      return editValue(this.#context, { path, use: "strict-read", edit }, next());
    };
    await restoreLoss({ client, router, editText }, loss, next);
    return loss;
  }

  async #ask(
    asked: IListLosses,
    region: string,
    { deadlineMs, signal, onOmitted }: JournalOptions,
  ): Promise<{ readonly losses: readonly LostValue[]; readonly more: boolean }> {
    this.#context.assertOpen();
    const { response } = await this.#context.router.askCluster(region, {
      path: "/",
      consistency: "regional",
      maxStalenessMs: undefined,
      deadlineMs,
      signal,
      draft: () => lossesDraft(asked),
    });
    const { losses = [], more = false, omitted = [] } = response.losses ?? {};
    for (const cause of omitted) onOmitted?.(region, cause);
    return { losses: losses.map(lostValue), more };
  }
}

function lostValue(loss: ILostValue): LostValue {
  return { ...loss, data: new Uint8Array(loss.data) };
}
