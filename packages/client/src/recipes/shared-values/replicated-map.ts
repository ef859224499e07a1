import { invalidArgument } from "@meridian/wire";
import { checkOptions } from "../../option-check.ts";
import { optionNames } from "../../option-names.ts";
import type { ReadOptions } from "../../options.ts";
import type { WriterContext } from "../exactly-once/shared-writers.ts";
import { Recipe } from "../recipe.ts";
import type { Update, UpdateOptions, WithReceipt } from "./update.ts";
import { type JsonValue, Parts } from "./parts.ts";

/**
 * A map of JSON values that all regions may change concurrently. Fields are merged independently,
 * and the latest value of each wins. Works in all zones.
 */
export class ReplicatedMap extends Recipe {
  readonly #parts: Parts;

  /** Use `Meridian.replicatedMap` instead of calling this constructor. */
  constructor(context: WriterContext, path: string) {
    super(context, path);
    this.#parts = new Parts(context, path, {
      kind: "map",
      parse: (value) => {
        const isMap = typeof value === "object" && value !== null && !Array.isArray(value);
        return isMap ? new Map(Object.entries(value)) : undefined;
      },
      memberOf: (key) => key,
      format: (parts) => Object.fromEntries(parts),
    });
  }

  /** Returns all fields. Accepts the same options as other reads. */
  entries(options: ReadOptions = {}): Promise<ReadonlyMap<string, JsonValue>> {
    return this.#parts.read(options);
  }

  /** Returns a field, or undefined if it does not exist. */
  async get(key: string, options: ReadOptions = {}): Promise<JsonValue | undefined> {
    return await this.#parts.get(key, options);
  }

  /** With `withReceipt`, the result says how the update was applied. */
  set(key: string, value: JsonValue, options: WithReceipt): Promise<Update>;
  /**
   * Sets a field.
   * @throws {MeridianError} BAD_ARGUMENTS for an empty name, or a value that is not
   * JSON-serializable.
   */
  set(key: string, value: JsonValue, options?: UpdateOptions): Promise<void>;
  async set(key: string, value: JsonValue, options: UpdateOptions = {}): Promise<Update | void> {
    checkOptions(options, optionNames.update);
    return await this.#parts.put(nameOf(key), value, options);
  }

  /** With `withReceipt`, the result says how the update was applied. */
  delete(key: string, options: WithReceipt): Promise<Update>;
  /** Removes a field. Does nothing if it does not exist. */
  delete(key: string, options?: UpdateOptions): Promise<void>;
  async delete(key: string, options: UpdateOptions = {}): Promise<Update | void> {
    checkOptions(options, optionNames.update);
    return await this.#parts.remove(nameOf(key), options);
  }
}

function nameOf(key: unknown): string {
  // UTF-8 cannot encode an unpaired surrogate.
  if (typeof key === "string" && key !== "" && !/\p{Surrogate}/u.test(key)) return key;
  throw invalidArgument("a field name must be a non-empty string", key);
}
