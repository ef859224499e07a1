import type { Target } from "@meridian/backup";
import type { Meridian, MultiOperation } from "@meridian/client";
import { MeridianError } from "@meridian/wire";
import type { World } from "./world.ts";

/** Number of keys that a state has, besides its counter. */
const keysMax = 3;
const bounds = { deadlineMs: 3_000 };

/** The values of a plot's znodes, by their names. */
export type Values = ReadonlyMap<string, string>;

/**
 * A zone or a store with a single writer, and the model of its history. Write number N sets a
 * counter to N, creates a key and deletes an old one, in one transaction. So the znodes tell which
 * state they are, and a lost or repeated transaction makes them no state at all.
 */
export class Plot {
  readonly root: string;
  /** The name of the store. Undefined for a zone. */
  readonly store: string | undefined;
  /** When each write was first sent, and when it was known to be applied. */
  readonly #writes: { readonly sentMs: number; knownMs: number }[] = [];
  readonly #world: World;
  /** The time between two writes. A plot at rest has Infinity. */
  periodMs = 500;
  /** The plot's first home. Undefined once a move has begun. */
  home: string | undefined;

  constructor(world: World, root: string, store?: string) {
    this.#world = world;
    this.root = root;
    this.store = store;
    this.home = world.homeOf(root);
  }

  /** The question that the commands ask about the plot. */
  get target(): Target {
    return this.store === undefined ? { path: this.root } : { store: this.store };
  }

  /** The moments just before and just after each write. */
  get turningPoints(): readonly number[] {
    return this.#writes.flatMap(({ sentMs, knownMs }) => [sentMs - 1, knownMs + 1]);
  }

  /** Writes for as long as the run lasts. */
  async write(client: Meridian): Promise<never> {
    const { nowMs, pause, draw } = this.#world;
    for (let number = 0; ; number += 1) {
      const write = { sentMs: nowMs(), knownMs: Infinity };
      this.#writes.push(write);
      while (!(await this.#tryWrite(client, number))) await pause(300);
      write.knownMs = nowMs();
      this.#world.tell(`${this.root} has write ${number}, sent ${nowMs() - write.sentMs} ms ago`);
      do await pause(Math.min(this.periodMs, 1_000) * draw([0.1, 1, 2]));
      while (this.periodMs === Infinity);
    }
  }

  /** The first and the last state that the plot may have had at a moment. */
  statesAt(atMs: number): readonly [number, number] {
    return [
      this.#writes.findLastIndex(({ knownMs }) => knownMs < atMs),
      this.#writes.findLastIndex(({ sentMs }) => sentMs <= atMs),
    ];
  }

  /** The state that some znodes are: -1 before the first write, and undefined if they are none. */
  identify(values: Values): number | undefined {
    const own = [...values].filter(([name]) => /^(?:count|key\d+)$/.test(name));
    const number = Number(values.get("count") ?? -1);
    const expected = valuesOf(number);
    const isSame = own.length === expected.size && own.every(([k, v]) => expected.get(k) === v);
    return isSame && number < this.#writes.length ? number : undefined;
  }

  /** Returns whether the write is known to be applied. A second copy of it fails. */
  async #tryWrite(client: Meridian, number: number): Promise<boolean> {
    const [count, data] = [`${this.root}/count`, String(number)];
    const operations: MultiOperation[] = [
      number === 0
        ? { kind: "create", path: count, data }
        : { kind: "set", path: count, data, version: number - 1 },
      { kind: "create", path: `${this.root}/key${number}`, data },
    ];
    if (number >= keysMax)
      operations.push({ kind: "delete", path: `${this.root}/key${number - keysMax}` });
    try {
      await client.multi(operations, bounds);
      return true;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (error.code === "SESSION_EXPIRED") client.renew();
      return error.code === (number === 0 ? "NODE_EXISTS" : "BAD_VERSION");
    }
  }
}

function valuesOf(number: number): Values {
  const keys = Array.from({ length: Math.min(number + 1, keysMax) }, (_, back) => number - back);
  const values = new Map(keys.map((it) => [`key${it}`, String(it)]));
  return number < 0 ? values : values.set("count", String(number));
}
