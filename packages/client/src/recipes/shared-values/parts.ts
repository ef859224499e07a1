import { canonicalJson } from "@meridian/merge";
import { MeridianError } from "@meridian/wire";
import { layoutOf } from "@meridian/zones";
import type { Done } from "../../operations/result.ts";
import type { ReadOptions } from "../../options.ts";
import type { WriterContext } from "../exactly-once/shared-writers.ts";
import { type Update, updateOf, type UpdateOptions } from "./update.ts";
import type { WaitOptions } from "../waiting/wait-limit.ts";
import { readUnderFreshPolicy, underFreshPolicy } from "../waiting/fresh-policy.ts";
import { requireUse } from "../waiting/zone-use.ts";
import { editValue, removePart, type Target } from "./edit-value.ts";
import { readPart, readSpread, readWhole } from "./stored-layout.ts";

/** A JSON value. */
export type JsonValue =
  | string
  | number
  | boolean
  | null
  | readonly JsonValue[]
  | { readonly [key: string]: JsonValue };

/** Reads and writes the text of a whole set or map. */
interface PartsFormat {
  readonly kind: "set" | "map";
  parse(value: JsonValue): ReadonlyMap<string, JsonValue> | undefined;
  /** The name by which servers find a part in the whole text, if they can. */
  memberOf(key: string): string | undefined;
  format(parts: ReadonlyMap<string, JsonValue>): JsonValue;
}

/**
 * The elements of a set or the fields of a map, by key. Strict and regional zones, and zones with
 * the `set` or `map` policy, store them as JSON in one node. In last-write-wins zones each key has
 * its own child node, so that concurrent writes to different keys do not overwrite each other.
 */
export class Parts {
  readonly #context: WriterContext;
  readonly #path: string;
  readonly #format: PartsFormat;

  constructor(context: WriterContext, path: string, format: PartsFormat) {
    this.#context = context;
    this.#path = path;
    this.#format = format;
  }

  read(options: ReadOptions = {}): Promise<ReadonlyMap<string, JsonValue>> {
    return readUnderFreshPolicy(this.#context, this.#path, () => this.#read(options));
  }

  async #read(options: ReadOptions): Promise<ReadonlyMap<string, JsonValue>> {
    const value = { type: this.#format.kind, path: this.#path };
    if (!this.#isSpread) return this.#parse(await readWhole(this.#context, value, options));
    return new Map(
      (await readSpread(this.#context, value, options)).map(({ name, data }) => {
        const text = new TextDecoder().decode(data);
        return [decodeURIComponent(name), JSON.parse(text) as JsonValue];
      }),
    );
  }

  /** Reads one part, and not the others. */
  get(key: string, options: ReadOptions): Promise<JsonValue | undefined> {
    return readUnderFreshPolicy(this.#context, this.#path, () => this.#get(key, options));
  }

  async #get(key: string, options: ReadOptions): Promise<JsonValue | undefined> {
    const value = { type: this.#format.kind, path: this.#path };
    // No part has such a name, and no request could carry it.
    if (typeof key !== "string" || key === "" || /\p{Surrogate}/u.test(key))
      return (await this.#read(options)).get(key);
    if (this.#isSpread) {
      const text = await readPart(this.#context, value, this.#childOf(key), options);
      return text === undefined ? undefined : (JSON.parse(text) as JsonValue);
    }
    const narrowed = { ...options, part: this.#memberOf(key) };
    return this.#parse(await readWhole(this.#context, value, narrowed)).get(key);
  }

  /** A name travels as UTF-8, and the elements of a set may have unpaired surrogates. */
  #memberOf(key: string): string | undefined {
    const name = this.#format.memberOf(key);
    return name === undefined || /\p{Surrogate}/u.test(name) ? undefined : name;
  }

  put(key: string, value: JsonValue, options: UpdateOptions = {}): Promise<Update | undefined> {
    // The caller may change its object before the write is made.
    const copy = JSON.parse(textOf(value)) as JsonValue;
    return this.#update(() => this.#put(key, copy, options), options);
  }

  remove(key: string, options: UpdateOptions = {}): Promise<Update | undefined> {
    return this.#update(() => this.#remove(key, options), options);
  }

  async #update(
    run: () => Promise<Done | undefined>,
    { withReceipt }: UpdateOptions,
  ): Promise<Update | undefined> {
    const write = await underFreshPolicy(this.#context, this.#path, run);
    return withReceipt === true ? updateOf(this.#context, this.#path, write) : undefined;
  }

  async #put(key: string, value: JsonValue, options: WaitOptions): Promise<Done | undefined> {
    if (!this.#isSpread) return await this.#edit(key, (parts) => parts.set(key, value), options);
    const part = { ...this.#targetAt(this.#childOf(key)), layout: "spread" } as const;
    return await editValue(this.#context, { ...part, edit: () => textOf(value) }, options);
  }

  async #remove(key: string, options: WaitOptions): Promise<Done | undefined> {
    if (!this.#isSpread) return await this.#edit(key, (parts) => parts.delete(key), options);
    return await removePart(this.#context, this.#targetAt(this.#childOf(key)), options);
  }

  #targetAt(path: string): Target {
    return { path, use: this.#format.kind, turns: this.#context.writers.edits };
  }

  get #isSpread(): boolean {
    requireUse(this.#context, this.#path, this.#format.kind);
    return layoutOf(this.#context.router.policyOf(this.#path)) === "spread";
  }

  #childOf(key: string): string {
    // A path must not have a `.` or `..` component.
    const name = /^\.\.?$/.test(key) ? key.replaceAll(".", "%2E") : encodeURIComponent(key);
    return `${this.#path}/${name}`;
  }

  #edit(
    key: string,
    change: (parts: Map<string, JsonValue>) => unknown,
    options: WaitOptions,
  ): Promise<Done | undefined> {
    const edit = (text: string): string | undefined => {
      const parts = new Map(this.#parse(text));
      change(parts);
      const next = textOf(this.#format.format(parts));
      return next === text ? undefined : next;
    };
    const whole = { ...this.#targetAt(this.#path), layout: "whole" } as const;
    return editValue(this.#context, { ...whole, edit, part: this.#memberOf(key) }, options);
  }

  #parse(text: string): ReadonlyMap<string, JsonValue> {
    if (text === "") return new Map();
    const format = this.#format;
    let parts: ReadonlyMap<string, JsonValue> | undefined;
    try {
      parts = format.parse(JSON.parse(text) as JsonValue);
    } catch {
      parts = undefined;
    }
    if (parts !== undefined) return parts;
    throw new MeridianError("BAD_ARGUMENTS", `${this.#path} does not contain a ${format.kind}`);
  }
}

/**
 * Serializes a value as canonical JSON.
 * @throws {MeridianError} BAD_ARGUMENTS if the value is not JSON-serializable.
 */
export function textOf(value: JsonValue): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value, refuseInfinite) as string | undefined;
    if (text !== undefined) return canonicalJson(JSON.parse(text));
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new MeridianError("BAD_ARGUMENTS", `the value is not JSON-serializable: ${why}`, {
      cause,
    });
  }
  throw new MeridianError(
    "BAD_ARGUMENTS",
    `the value is not JSON-serializable: its type is ${typeof value}`,
  );
}

/** Rejects non-finite numbers, which JSON would serialize as null. */
function refuseInfinite(_key: string, value: unknown): unknown {
  if (typeof value !== "number" || Number.isFinite(value)) return value;
  throw new TypeError(`${value} is not a valid JSON number`);
}
