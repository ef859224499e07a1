import { randomOf } from "@meridian/replica/harness";

/** The parameters that are drawn before a run starts. */
export interface Setup {
  readonly clients: number;
  readonly snapshotEntries: number;
  readonly keptEntries: number;
  /** Pause between two verifications of a node's files. */
  readonly verifyPauseMs: number;
  /** Maximum drift of the nodes' monotonic clocks in either direction, as a fraction. */
  readonly drift: number;
  /** Duration of the fault phase. */
  readonly safetyMs: number;
  /** Mean time between faults. */
  readonly faultGapMs: number;
  /** Mean time between a client's steps. */
  readonly thinkMs: number;
  /** Names of the enabled faults. */
  readonly faults: readonly string[];
  /** Whether an operator changes the membership. */
  readonly operated: boolean;
  /** Probability that an unsynced write survives a crash. */
  readonly keepUnsynced: number;
  /** Whether all values go into files, as large ones do. */
  readonly storesValues: boolean;
}

/** Draws a run's parameters deterministically from its seed. */
export class Draw {
  readonly random: () => number;

  constructor(seed: number) {
    this.random = randomOf(seed ^ 0x5e7_0000);
  }

  /** An integer in [0, bound). */
  below(bound: number): number {
    return Math.floor(this.random() * bound);
  }

  /** Picks a random item. */
  pick<T>(...items: readonly [T, ...T[]]): T {
    return items[this.below(items.length)] ?? items[0];
  }

  /** Gives each seed a different mix of faults, because all faults at once mask each other. */
  setup(faults: readonly string[]): Setup {
    const often = 0.25 + this.random() * 0.5;
    const some = faults.filter(() => this.random() < often);
    return {
      clients: 1 + this.below(3),
      snapshotEntries: 8 + this.below(25),
      keptEntries: this.below(8),
      drift: this.pick(0, 0, 0.01, 0.05),
      safetyMs: 4_000 + this.below(4_000),
      faultGapMs: 200 + this.below(600),
      thinkMs: 60 + this.below(200),
      faults: some.length > 0 ? some : ["crash"],
      operated: this.random() < 0.65,
      keepUnsynced: this.random() < 0.5 ? 0 : this.random() * 0.2,
      verifyPauseMs: some.includes("rot") ? this.pick(250, 1_000, 3_000) : 5_000,
      storesValues: some.length % 2 === 1,
    };
  }
}

/** Formats the drawn parameters, one line per field. */
export function describe(drawn: object): readonly string[] {
  return Object.entries(drawn).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
}
