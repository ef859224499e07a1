import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { ReadOptions } from "../../options.ts";
import type { WriterContext } from "../exactly-once/shared-writers.ts";
import { Recipe } from "../recipe.ts";
import type { Update, UpdateOptions, WithReceipt } from "./update.ts";
import { type JsonValue, Parts, textOf } from "./parts.ts";

/**
 * A set of JSON values that all regions may change concurrently. Changes of different elements
 * never conflict. In an eventual zone with the policy `set`, a removal affects only the additions
 * that its region has seen. Under `lww` the later change of an element wins, and a provisional
 * change takes effect when it settles.
 */
export class ReplicatedSet extends Recipe {
  readonly #parts: Parts;

  /** Use `Meridian.replicatedSet` instead of calling this constructor. */
  constructor(context: WriterContext, path: string) {
    super(context, path);
    this.#parts = new Parts(context, path, {
      kind: "set",
      parse: (value) =>
        Array.isArray(value)
          ? new Map((value as readonly JsonValue[]).map((item) => [textOf(item), item]))
          : undefined,
      memberOf: (key) => (key.startsWith('"') ? (JSON.parse(key) as string) : undefined),
      format: (parts) => [...parts.values()],
    });
  }

  /** Returns all elements, in no particular order. Accepts the same options as other reads. */
  async values(options: ReadOptions = {}): Promise<JsonValue[]> {
    return [...(await this.#parts.read(options)).values()];
  }

  /** Whether the set contains an element. */
  async has(value: JsonValue, options: ReadOptions = {}): Promise<boolean> {
    return (await this.#parts.get(textOf(value), options)) !== undefined;
  }

  /** With `withReceipt`, the result says how the update was applied. */
  add(value: JsonValue, options: WithReceipt): Promise<Update>;
  /** Adds an element. Does nothing if it is already present. */
  add(value: JsonValue, options?: UpdateOptions): Promise<void>;
  async add(value: JsonValue, options: UpdateOptions = {}): Promise<Update | void> {
    checkOptions(options, optionNames.update);
    return await this.#parts.put(textOf(value), value, options);
  }

  /** With `withReceipt`, the result says how the update was applied. */
  delete(value: JsonValue, options: WithReceipt): Promise<Update>;
  /** Removes an element. Does nothing if it is absent. */
  delete(value: JsonValue, options?: UpdateOptions): Promise<void>;
  async delete(value: JsonValue, options: UpdateOptions = {}): Promise<Update | void> {
    checkOptions(options, optionNames.update);
    return await this.#parts.remove(textOf(value), options);
  }
}
