import type { Clock, Pipeline } from "@meridian/serving";
import { errorCodeName } from "@meridian/wire";

import type { Log } from "./log.ts";

type Requests = Pick<Pipeline, "onRefusal" | "storeAt">;

/** The lines of one kind in the present second, and the number left out since the last line. */
interface Allowance {
  sinceMs: number;
  written: number;
  skipped: number;
}

/** Bounds each kind of line, so that a flood neither fills the disk nor pushes out a warning. */
const linesPerSecondMax = 20;

/**
 * Writes all of a node's lines at the level `debug`. They have no keys, values or secrets. So a
 * refusal has neither its message, which may quote a key, nor the caller's identities, which may
 * hold the hash of a password.
 */
export class DebugLog {
  readonly #log: Pick<Log, "debug" | "level">;
  readonly #requests: Requests;
  readonly #clock: Pick<Clock, "nowMs">;
  /** By message and error code, of which there are few. */
  readonly #allowances = new Map<string, Allowance>();
  #isOn = false;

  constructor(log: Pick<Log, "debug" | "level">, requests: Requests, clock: Pick<Clock, "nowMs">) {
    this.#log = log;
    this.#requests = requests;
    this.#clock = clock;
    this.followLevel();
  }

  /** Takes up the log's level. Call it after each change. Above `debug`, requests do no work. */
  followLevel(): void {
    this.#isOn = ["debug", "trace"].includes(this.#log.level);
    this.#requests.onRefusal = this.#isOn ? this.#refusal : undefined;
  }

  /** Logs that a client's connection to a door has opened or closed. */
  connection(
    { store, root }: { readonly store?: string; readonly root: string },
    client: string,
    event: "opened" | "closed",
  ): void {
    this.#write({ store, root, client }, `a connection to a door ${event}`);
  }

  /** Logs that an etcd store has a new compacted revision. */
  compaction(store: string, revision: number): void {
    this.#write({ store, revision }, "a store was compacted");
  }

  readonly #refusal: Requests["onRefusal"] = ({ storeMeter, address, way }, operation, number) => {
    const store = storeMeter && this.#requests.storeAt(storeMeter.root)?.name;
    const code = errorCodeName(number);
    this.#write({ store, client: address, way, operation, code }, "refused a request", code);
  };

  #write(fields: object, message: string, kind: string = message): void {
    if (!this.#isOn) return;
    const nowMs = this.#clock.nowMs();
    const allowance = this.#allowances.get(kind) ?? { sinceMs: nowMs, written: 0, skipped: 0 };
    this.#allowances.set(kind, allowance);
    if (nowMs - allowance.sinceMs >= 1_000)
      Object.assign(allowance, { sinceMs: nowMs, written: 0 });
    if (allowance.written === linesPerSecondMax) {
      allowance.skipped += 1;
      return;
    }
    const { skipped } = allowance;
    allowance.written += 1;
    allowance.skipped = 0;
    this.#log.debug(skipped === 0 ? fields : { ...fields, skipped }, message);
  }
}
