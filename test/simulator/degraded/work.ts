import type { Use, ZoneRules } from "@meridian/zones";
import type { Caller } from "./caller.ts";
import type { Trial } from "./trial.ts";

/** What the applications do in a trial, and the model that judges it. */
export interface Work {
  /** Creates what the applications expect to find. */
  prepare?(caller: Caller): Promise<void>;
  /** Makes a few calls. Each application takes its steps one after another. */
  step(caller: Caller): Promise<void>;
  /** Compares the final state with the model, once the faults have ended. */
  audit(callers: readonly Caller[]): Promise<void>;
}

/** A kind of work. */
export interface Workload {
  readonly name: string;
  /** The rows of the table that it visits. A zone that refuses the first has nothing to audit. */
  readonly uses: readonly Use[];
  /** Limits the zones for a recipe that has no row. */
  readonly suits?: (rules: ZoneRules) => boolean;
  begin(trial: Trial): Work;
}
