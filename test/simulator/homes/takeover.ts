import { type Meridian, MeridianError } from "@meridian/client";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import { type Stage, writerRegions } from "../writers/stage.ts";

const prefix = "/orders";

/** What a takeover needs from the run. */
export interface TakeoverOptions {
  readonly stage: Stage;
  readonly counter: Counter;
  readonly chance: () => number;
  readonly tell: (text: string) => void;
}

/**
 * A zone with `acks` is taken over while its home, which the global tier cannot reach, goes on
 * writing. The home's links to the other regions come and go, before and after the switch.
 */
export class Takeover {
  readonly #options: TakeoverOptions;
  readonly #stage: Stage;
  readonly #home: string;
  readonly #others: readonly string[];
  readonly #acknowledged: string[] = [];
  #written = 0;
  #waiting = 0;

  constructor(options: TakeoverOptions) {
    this.#options = options;
    this.#stage = options.stage;
    this.#home = this.#draw(writerRegions);
    this.#others = writerRegions.filter((region) => region !== this.#home);
  }

  /** @throws {BrokenPromise} if an acknowledged write is lost, or a holder is not told. */
  async run(): Promise<void> {
    const { stage, counter, tell } = this.#options;
    const { scene } = stage;
    const acks = this.#draw([1, 1, 2]);
    const operator = (await stage.connect(this.#draw(this.#others), "taker")).client;
    const home = this.#home;
    await stage.done(operator.zones.put(prefix, { consistency: "regional", home, acks }));
    await scene.run(2_000);
    const { client } = await stage.connect(home, "orderer");
    const held = await stage.done(client.lock(`${prefix}/lock`).acquire());
    tell(`${home} is lost with ${prefix}, which has acks ${acks}`);
    this.#link(home, "global", true);
    await this.#takeOver(operator, client);
    counter.count("takeovers");
    if (this.#waiting > 0) counter.count("takeovers with waiting acks");
    for (let round = 0; round < 2; round += 1) {
      this.#shuffleLinks();
      await this.#write(client, 1_000);
    }
    await stage.mend();
    await scene.until("all writes end", () => this.#waiting === 0, 30_000);
    await scene.until("the holder knows", () => held.lost.aborted, 10_000);
    const { names } = await stage.done(operator.children(prefix, { consistency: "strict" }));
    const lost = this.#acknowledged.filter((name) => !names.includes(name));
    must(lost.length === 0, () => `the takeover lost acknowledged writes: ${lost.join(", ")}`);
    counter.count("acknowledged at a lost home", this.#acknowledged.length);
    for (const each of [operator, client]) await stage.done(each.close());
  }

  /** Repeats the takeover until it succeeds. A third region may be silent during the first one. */
  async #takeOver(operator: Meridian, writer: Meridian): Promise<void> {
    const { counter, chance, tell } = this.#options;
    // A client does not call the global tier while its own region is cut off from it.
    const [third = ""] = this.#others.filter((region) => region !== operator.region);
    for (let attempt = 0; ; attempt += 1) {
      must(attempt < 3, () => `${prefix} was not taken over in ${attempt} attempts`);
      const isSilent = attempt === 0 && chance() < 0.3;
      this.#link(third, "global", isSilent, this.#draw([0, 200]));
      this.#shuffleLinks();
      const taking = { end: "" };
      void operator.zones.moveLost(prefix, undefined, { deadlineMs: 30_000 }).then(
        () => (taking.end = "done"),
        (error: unknown) => (taking.end = String(error)),
      );
      while (taking.end === "") await this.#write(writer, 200);
      tell(`takeover: ${taking.end}`);
      if (taking.end === "done") return;
      counter.count("takeovers refused");
    }
  }

  /** Writes at the old home for a while, without waiting for the answers. */
  async #write(client: Meridian, forMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < forMs; passedMs += 100) {
      const name = String((this.#written += 1));
      this.#waiting += 1;
      void client
        .create(`${prefix}/${name}`, "", { deadlineMs: 8_000 })
        .then(
          () => this.#acknowledged.push(name),
          (error: unknown) => {
            if (!(error instanceof MeridianError)) throw error;
          },
        )
        .finally(() => (this.#waiting -= 1));
      await this.#stage.scene.run(100);
    }
  }

  #shuffleLinks(): void {
    for (const other of this.#others) {
      this.#link(this.#home, other, this.#options.chance() < 0.5, this.#draw([0, 40]));
    }
  }

  /** Sets the link between two clusters. The writer hears only what its home tells it. */
  #link(one: string, other: string, cut: boolean, delayMs = 0): void {
    const stage = this.#stage;
    const writers = one === this.#home ? [`orderer-${one}`] : [];
    const names = [...stage.group(one).names, ...writers];
    stage.scene.link(names, stage.group(other).names, { cut, delayMs });
    this.#options.tell(`${one} - ${other}: ${cut ? "cut" : `${delayMs} ms`}`);
  }

  #draw<T>(options: readonly T[]): T {
    return options[Math.floor(this.#options.chance() * options.length)] as T;
  }
}
