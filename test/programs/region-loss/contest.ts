import { setTimeout as sleep } from "node:timers/promises";

/** The part of a program that runs in one region, and wants to lead. */
export interface Contender {
  readonly region: string;
  /** Whether it acts as the leader, by its own word. */
  leads(): Promise<boolean>;
  /** Stores a number. Rejects unless that is acknowledged. */
  write(number: number): Promise<void>;
  /** All numbers that are stored. */
  read(): Promise<readonly number[]>;
  /** Resolves when it has done something new that only a leader does; else rejects. */
  work(): Promise<void>;
  /** Resolves when it is ready to take over from the other, as after an outage of its region. */
  standBy(): Promise<void>;
}

/** A contender said that it leads. */
interface Claim {
  readonly region: string;
  readonly askedMs: number;
}

/** Pause between two writes of a contender, and between two looks at it. */
const paceMs = 200;

/** Writes through all contenders and asks them who leads, from now until it is disposed of. */
export class Contest implements AsyncDisposable {
  /** The numbers whose writes were acknowledged. */
  readonly acknowledged: number[] = [];
  /** When each acknowledged write began, and where. */
  readonly #writes: { readonly region: string; readonly begunMs: number }[] = [];
  readonly #claims: Claim[] = [];
  readonly #loops: readonly Promise<void>[];
  #count = 0;
  #isOver = false;

  constructor(contenders: readonly Contender[]) {
    this.#loops = contenders.flatMap((contender) => [
      this.#repeat(() => this.#write(contender)),
      this.#repeat(() => this.#look(contender)),
    ]);
  }

  /** Whether a write that began after some time was acknowledged in a region. */
  hasWritten(region: string, sinceMs: number): boolean {
    return this.#writes.some((write) => write.region === region && write.begunMs > sinceMs);
  }

  /**
   * The regions that led since some time, in their order. Two that lead at once take turns in it
   * several times a second.
   */
  leadersSince(sinceMs: number): readonly string[] {
    return this.#claims
      .filter(({ askedMs }) => askedMs > sinceMs)
      .map(({ region }) => region)
      .filter((region, place, all) => region !== all[place - 1]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#loops);
  }

  async #write(contender: Contender): Promise<void> {
    const begunMs = performance.now();
    this.#count += 1;
    const number = this.#count;
    await contender.write(number);
    this.acknowledged.push(number);
    this.#writes.push({ region: contender.region, begunMs });
  }

  async #look(contender: Contender): Promise<void> {
    const askedMs = performance.now();
    if (await contender.leads()) this.#claims.push({ region: contender.region, askedMs });
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    // A standby refuses, and so does a site in a lost region. Only successes are recorded.
    while (!this.#isOver)
      await step()
        .catch(() => undefined)
        .then(() => sleep(paceMs));
  }
}
