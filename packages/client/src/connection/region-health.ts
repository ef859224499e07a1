import { MeridianError } from "@meridian/wire";
import type { Place } from "../routing/directory.ts";
import type { Runtime } from "../runtime.ts";
import type { ChannelPool } from "./channel.ts";

/** What the members of a region say: one knows a leader, none knows one, or none responds. */
type Sign = "led" | "leaderless" | "silent";

/** Time without a response from any member after which a region is lost. */
const silentMs = 1_250;
/** Time after which the other regions are asked too, so that their answers arrive in time. */
const spareMs = 250;
/** Time without a leader after which a region is lost. An election takes less. */
const leaderlessMs = 5_000;
/** Minimum interval between questions to a lost region. */
const revisitMs = 1_000;
const callMs = 3_000;
/** Maximum number of members that are asked. Voters come first. */
const askedMax = 7;

/**
 * Tracks which regions are lost to this process. A region is lost only while another one responds,
 * so a client whose own network or process stalls stays where it is. Nothing is asked until a
 * request is in trouble, or a write avoids a lost region.
 */
export class RegionHealth {
  readonly #runtime: Runtime;
  readonly #pool: ChannelPool;
  readonly #members: (region: string) => readonly Place[];
  /** The lost regions, each with the time from which it may be asked again. */
  readonly #lost = new Map<string, number>();
  readonly #doubted = new Set<string>();
  /** The first and the latest time at which a region was found without a leader. */
  readonly #leaderless = new Map<string, { readonly sinceMs: number; readonly atMs: number }>();
  readonly #listeners = new Set<() => void>();
  readonly #timers = new Set<() => void>();
  #isClosed = false;

  /** `members` returns the currently known nodes of a region's cluster. */
  constructor(runtime: Runtime, pool: ChannelPool, members: (region: string) => readonly Place[]) {
    this.#runtime = runtime;
    this.#pool = pool;
    this.#members = members;
  }

  /** Whether any region is lost. */
  get hasLost(): boolean {
    return this.#lost.size > 0;
  }

  /** Whether a region is lost. If it is, it is asked in the background whether it has returned. */
  isLost(region: string): boolean {
    const dueAtMs = this.#lost.get(region);
    if (dueAtMs === undefined) return false;
    if (dueAtMs <= this.#runtime.nowMs()) {
      this.#lost.set(region, Infinity);
      void this.#ask(region, callMs).then((sign) => {
        if (sign !== "led" && this.#lost.has(region)) this.#postpone(region);
      });
    }
    return true;
  }

  /** Finds out whether a region is lost, provided that one of `spares` could replace it. */
  doubt(region: string, spares: readonly string[]): void {
    if (spares.length === 0 || this.#doubted.has(region) || this.#lost.has(region)) return;
    this.#doubted.add(region);
    void this.#isGone(region, spares).then((isGone) => {
      this.#doubted.delete(region);
      if (isGone) this.lose(region);
    });
  }

  /** Treats a region as lost until it is asked again. */
  lose(region: string): void {
    this.#postpone(region);
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` whenever a region is lost, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Stops asking. */
  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#timers) cancel();
  }

  #postpone(region: string): void {
    this.#lost.set(region, this.#runtime.nowMs() + revisitMs);
  }

  async #isGone(region: string, spares: readonly string[]): Promise<boolean> {
    const runtime = this.#runtime;
    const askedAtMs = runtime.nowMs();
    const own = this.#ask(region, silentMs);
    const early = new Promise<void>((resolve) => this.#after(spareMs, resolve));
    if ((await Promise.race([own, early])) === "led") return false;
    const hasSpare = new Promise<boolean>((resolve) => {
      const asked = spares.map(async (spare) => {
        if ((await this.#ask(spare, callMs)) === "led") resolve(true);
      });
      void Promise.all(asked).then(() => resolve(false));
    });
    const sign = await own;
    if (sign === "led" || !(await hasSpare)) return false;
    if (sign === "leaderless") return this.#leaderlessForMs(region) >= leaderlessMs;
    // After a process pause, timers run before the input that arrived in the meantime.
    await new Promise<void>((resolve) => runtime.defer(() => runtime.defer(resolve)));
    return !this.#isClosed && !this.#isHeardSince(region, askedAtMs);
  }

  #leaderlessForMs(region: string): number {
    const atMs = this.#runtime.nowMs();
    const known = this.#leaderless.get(region);
    const sinceMs = known !== undefined && atMs - known.atMs < leaderlessMs ? known.sinceMs : atMs;
    this.#leaderless.set(region, { sinceMs, atMs });
    return atMs - sinceMs;
  }

  /** Whether a member has sent anything. On a slow link, its status waits behind large frames. */
  #isHeardSince(region: string, sinceMs: number): boolean {
    return this.#asked(region).some(({ address }) => {
      const { heardAtMs, transfers } = this.#pool.to(address);
      return Math.max(heardAtMs, transfers.heldUpUntilMs(sinceMs, heardAtMs)) > sinceMs;
    });
  }

  #ask(region: string, withinMs: number): Promise<Sign> {
    return new Promise((resolve) => {
      let best: Sign = "silent";
      const cancel = this.#after(withinMs, () => resolve(best));
      const end = (sign: Sign): void => {
        cancel();
        resolve(sign);
      };
      const asked = this.#asked(region).map(async ({ address }) => {
        const sign = await this.#askMember(address);
        if (sign === "leaderless") best = sign;
        if (sign !== "led") return;
        this.#lost.delete(region);
        this.#leaderless.delete(region);
        end(sign);
      });
      void Promise.all(asked).then(() => end(best));
    });
  }

  async #askMember(address: string): Promise<Sign> {
    const pooled = this.#pool.to(address);
    try {
      const { leader } = await pooled.channel.status({ deadlineMs: callMs });
      pooled.heardAtMs = this.#runtime.nowMs();
      return leader === "" ? "leaderless" : "led";
    } catch (error) {
      const code = error instanceof MeridianError ? error.code : "DEADLINE";
      // A member that refuses the question is there, and the write will get its own answer.
      if (code !== "REGION_UNAVAILABLE" && code !== "DEADLINE") return "led";
      if (pooled.heardAtMs === -Infinity) this.#pool.discard(pooled);
      return "silent";
    }
  }

  #asked(region: string): readonly Place[] {
    return this.#isClosed ? [] : this.#members(region).slice(0, askedMax);
  }

  #after(delayMs: number, callback: () => void): () => void {
    const cancel = (): void => {
      this.#timers.delete(cancel);
      stop();
    };
    const stop = this.#runtime.after(delayMs, () => {
      this.#timers.delete(cancel);
      callback();
    });
    this.#timers.add(cancel);
    return cancel;
  }
}
