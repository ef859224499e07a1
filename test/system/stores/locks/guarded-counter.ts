import { MeridianError } from "@meridian/client";

import { type Held, LockBook, type Locker } from "../../../faults/lock-book.ts";
import type { Process, Recorder } from "../../../faults/recorder.ts";
import type { Task } from "../../../robustness/crew.ts";
import { lockTask } from "../../../robustness/workloads/locks.ts";
import type { Store } from "../../../robustness/workloads/registers.ts";

/** A client that takes a lock, and counts while it holds it. */
export interface Contender {
  readonly locker: Locker;
  readonly store: Store;
  /** Whether its fencing tokens are judged. Those of different libraries have no common order. */
  readonly hasTokens?: boolean;
}

/** Where the contenders record what they do. */
export interface Records {
  /** The turns, as a `mutex` history. */
  readonly locks: Recorder;
  /** The counters' reads and writes, as a `register` history. */
  readonly counters: Recorder;
  /** Called with the time that a client has waited for a lock. */
  onWait(client: string, waitedMs: number): void;
}

const holdMsMax = 40;
const restMsMax = 150;

/**
 * Returns the tasks of a lock's contenders. Each holder reads the counter at `${directory}/count`,
 * which starts empty, and writes the next number if the version is still the one that it has read.
 */
export function counterTasks(
  directory: string,
  contenders: readonly Contender[],
  records: Records,
): readonly Task[] {
  const book = new LockBook(`${directory}/lock`, records.locks, holdMsMax);
  return contenders.map((contender) => {
    const counting = new Counting(contender, `${directory}/count`, records);
    const task = lockTask(contender.store.name, counting, book, restMsMax);
    const step: Task["step"] = async (random) => {
      await task.step(random);
      if (!counting.hasCounted) throw new MeridianError("UNKNOWN", "a turn without a write");
    };
    return { ...task, step };
  });
}

class Counting implements Locker {
  /** Whether the write of the latest turn was acknowledged. */
  hasCounted = false;
  readonly #contender: Contender;
  readonly #key: string;
  readonly #records: Records;
  readonly #process: Process;

  constructor(contender: Contender, key: string, records: Records) {
    this.#contender = contender;
    this.#key = key;
    this.#records = records;
    this.#process = records.counters.process();
  }

  lock(path: string): ReturnType<Locker["lock"]> {
    const { locker, store, hasTokens } = this.#contender;
    const acquire = async (options: { readonly signal: AbortSignal }): Promise<Held> => {
      const sinceMs = performance.now();
      const held = await inThisRelease(locker.lock(path).acquire(options)).finally(() => {
        this.#records.onWait(`${store.name} at ${path}`, performance.now() - sinceMs);
      });
      return {
        ...(hasTokens === true && { fencingToken: held.fencingToken }),
        get isHeld() {
          return held.isHeld;
        },
        release: () => held.release(),
      };
    };
    return { acquire };
  }

  renew(): void {
    this.#contender.locker.renew();
  }

  async whileHeld(): Promise<void> {
    const [{ store }, key] = [this.#contender, this.#key];
    this.hasCounted = false;
    const read = await this.#process.perform(
      { f: "read", key, value: null },
      () => inThisRelease(store.get(key)),
      ({ data }) => countIn(data),
    );
    if (read.fate !== "applied") return;
    const count = countIn(read.value.data);
    const value = [count, (count ?? 0) + 1];
    const { fate } = await this.#process.perform(
      { f: "cas", key, value },
      () => inThisRelease(store.set(key, `${value[1]}`, read.value.version)),
      () => value,
    );
    this.hasCounted = fate === "applied";
  }
}

function countIn(data: string): number | null {
  return data === "" ? null : Number(data);
}

/** An earlier release's SDK has an error class of its own. */
function inThisRelease<T>(call: Promise<T>): Promise<T> {
  return call.catch((error: MeridianError) => {
    const isForeign = error.name === "MeridianError" && !(error instanceof MeridianError);
    throw isForeign ? new MeridianError((error as MeridianError).code, String(error)) : error;
  });
}
