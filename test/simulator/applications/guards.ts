import { type HeldLock, MeridianError, type Permit } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import { oneOf } from "../platform/shape.ts";
import type { Surroundings } from "../recipes/workload.ts";
import { dwell, placeOf, tried, withReused } from "./calls.ts";
import type { Owned, Owners } from "./owners.ts";

/** Holders write under their guards, also long after they have lost them. Waiters never give up. */
export class Guards {
  readonly #world: Surroundings;
  readonly #owners: Owners;
  /** The hold that guards each value. */
  readonly #guards = new Map<string, Owned>();

  constructor(world: Surroundings, owners: Owners) {
    this.#world = world;
    this.#owners = owners;
    world.commits.judgeBy(({ change: { path }, text }) => {
      const guard = path.endsWith("/ledger") ? this.#guards.get(text) : undefined;
      if (guard === undefined) return;
      must(owners.has(guard), () => `${text} was written under the former ${guard.path}`);
      world.counter.count("guardedWrites");
    });
  }

  async hold(process: ClientProcess): Promise<void> {
    const place = placeOf(process);
    const held = await tried(this.#acquire(process, place));
    if (held instanceof MeridianError) return;
    await this.#owners.keep(process, held, async () => {
      await dwell(process);
      await this.#write(process, place, held);
      await this.#writePlainly(process, place, held);
    });
    await held.release();
    if (process.chance() > 0.3) return;
    // A late task of the holder.
    await dwell(process);
    await this.#write(process, place, held);
    this.#world.counter.count("lateGuards");
  }

  #acquire({ client, chance, name }: ClientProcess, place: string): Promise<HeldLock | Permit> {
    const pool = client.semaphore(`${place}/app/pool`, 2);
    const recipe = oneOf(chance, [pool, pool, pool, client.lock(`${place}/app/lock`)]);
    return withReused<HeldLock | Permit>(name, (data) => recipe.acquire({ data }));
  }

  async #write(process: ClientProcess, place: string, held: HeldLock | Permit): Promise<void> {
    const value = process.nextValue();
    this.#guards.set(value, held);
    const write = withReused(value, (data) => {
      return process.client.multi([held.check, { kind: "set", path: `${place}/ledger`, data }]);
    });
    await tried(write, "NO_NODE", "SESSION_EXPIRED");
  }

  /** A holder whose session has ended may not have noticed, so its unguarded writes must fail. */
  async #writePlainly({ client }: ClientProcess, place: string, { lost }: Owned): Promise<void> {
    if ((lost.reason as MeridianError | undefined)?.code !== "SESSION_EXPIRED") return;
    const outcome = await tried(client.set(`${place}/ledger`, "plain"), "SESSION_EXPIRED");
    must(outcome instanceof MeridianError, () => "a write has passed an unreleased loss");
    this.#world.counter.count("stoppedWrites");
  }
}
