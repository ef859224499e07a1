import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { ReadOptions } from "../../options.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { Recipe } from "../recipe.ts";
import type { WaitOptions } from "../waiting/wait-limit.ts";
import { type JsonValue, Parts, textOf } from "./parts.ts";

/**
 * A set of JSON values that all regions may change concurrently. Additions are never lost, and a
 * removal affects only the additions that its region has seen. Works in all zones.
 */
export class ReplicatedSet extends Recipe {
  readonly #parts: Parts;

  /** Use `Meridian.replicatedSet` instead of calling this constructor. */
  constructor(context: RecipeContext, path: string) {
    super(context, path);
    this.#parts = new Parts(context, path, {
      kind: "set",
      parse: (value) =>
        Array.isArray(value)
          ? new Map((value as readonly JsonValue[]).map((item) => [textOf(item), item]))
          : undefined,
      format: (parts) => [...parts.values()],
    });
  }

  /** Returns all elements, in no particular order. Accepts the same options as other reads. */
  async values(options: ReadOptions = {}): Promise<JsonValue[]> {
    return [...(await this.#parts.read(options)).values()];
  }

  /** Whether the set contains an element. */
  async has(value: JsonValue, options: ReadOptions = {}): Promise<boolean> {
    return (await this.#parts.read(options)).has(textOf(value));
  }

  /** Adds an element. Does nothing if it is already present. */
  async add(value: JsonValue, options: WaitOptions = {}): Promise<void> {
    checkOptions(options, optionNames.operation);
    await this.#parts.put(textOf(value), value, options);
  }

  /** Removes an element. Does nothing if it is absent. */
  async delete(value: JsonValue, options: WaitOptions = {}): Promise<void> {
    checkOptions(options, optionNames.operation);
    await this.#parts.remove(textOf(value), options);
  }
}
