import { addGrowth, type Cost, type Growth, noGrowth, type Touch } from "@meridian/tree";

/** What a command that has not been applied yet may add to the tree. */
export interface Charge {
  readonly growth: Growth;
  readonly touches: readonly Touch[];
  readonly weights: Cost["weights"];
  /** See `WriteCosts.gainsOf`. */
  readonly gains: ReadonlyMap<number, number>;
}

/** The sum of the commands that are ahead of the next one in the leader's log. */
export class UnderWay {
  growth: Growth = noGrowth;
  /** The number of znodes that they name. */
  znodes = 0;
  /** By log index, in ascending order. */
  readonly #charges = new Map<number, Charge>();
  readonly #gains = new Map<number, number>();
  /** The most weight that they give to a znode, and how many of them give it one. */
  readonly #weights = new Map<string, { bytes: number; count: number }>();

  /** Looks up `Cost.weights` among all commands. */
  readonly weightAt = (key: string): number => this.#weights.get(key)?.bytes ?? 0;

  /** Whether one of them may leave a heavy znode. */
  get hasHeavy(): boolean {
    return this.#weights.size > 0;
  }

  /** Adds the command at an index, which is higher than all others. */
  add(index: number, charge: Charge): void {
    this.#charges.set(index, charge);
    this.#count(charge, 1);
  }

  /** Removes the commands from index `from` up to, but not including, `to`. */
  remove(from: number, to: number): void {
    for (const [index, charge] of this.#charges) {
      if (index >= to) return;
      if (index < from) continue;
      this.#charges.delete(index);
      this.#count(charge, -1);
    }
  }

  /** The number of znodes that a session is about to get. */
  gainOf(session: number): number {
    return this.#gains.get(session) ?? 0;
  }

  /** The paths at which the commands may create a znode. */
  *paths(): Generator<string, undefined> {
    for (const { touches } of this.#charges.values())
      for (const { path, effect } of touches)
        if (effect === "create" || effect === "put") yield path;
    return undefined;
  }

  #count({ growth, touches, weights, gains }: Charge, sign: 1 | -1): void {
    for (const [key, bytes] of weights) {
      const known = this.#weights.getOrInsert(key, { bytes, count: 0 });
      known.bytes = Math.max(known.bytes, bytes);
      if ((known.count += sign) === 0) this.#weights.delete(key);
    }
    this.znodes += sign * touches.length;
    this.growth = addGrowth(this.growth, growth, sign);
    for (const [session, gain] of gains) {
      const sum = this.gainOf(session) + sign * gain;
      if (sum === 0) this.#gains.delete(session);
      else this.#gains.set(session, sum);
    }
  }
}
