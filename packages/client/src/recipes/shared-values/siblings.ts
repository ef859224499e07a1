import type { Sibling, Written } from "../../operations/result.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import { underFreshPolicy } from "../waiting/fresh-policy.ts";
import { readOwnNode } from "../waiting/own-node.ts";

/**
 * The values that regions wrote to a znode concurrently, in zones with the `siblings` or
 * `application` policy. In other zones a znode has a single value.
 */
export class Siblings extends Recipe {
  /** The node's version when the values were last read. */
  #version: number | undefined;

  /** Use `Meridian.siblings` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    super(context, path);
  }

  /**
   * Returns all values known to the caller's region, starting with the one that readers see.
   * @throws {MeridianError} NO_NODE if the znode does not exist.
   */
  get(options: OperationOptions = {}): Promise<readonly Sibling[]> {
    return underFreshPolicy(this.context, this.path, () => this.#get(options));
  }

  /**
   * Replaces the concurrent values with a single value. The write is conditional on the values that
   * `get` last returned or, if `get` was not called, on the current values.
   * @throws {MeridianError} BAD_VERSION if new values have arrived since then; call `get` again
   * first.
   */
  async resolve(value: string | Uint8Array, options: OperationOptions = {}): Promise<Written> {
    const next = sharedDeadline(this.context.runtime, options);
    if (this.#version === undefined) await this.get(next());
    const version = this.#version;
    this.#version = undefined;
    return await this.client.set(this.path, value, { ...next(), version, atHomeOnly: false });
  }

  async #get(options: OperationOptions): Promise<readonly Sibling[]> {
    const node = await readOwnNode(this.context, this.path, options);
    const { data, text, stat, siblings } = node;
    this.#version = stat.version;
    const { origin: region, mtimeMs: timeMs } = stat;
    return siblings.length > 0 ? siblings : [{ data, text, region, timeMs }];
  }
}
