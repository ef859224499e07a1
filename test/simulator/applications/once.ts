import { MeridianError } from "@meridian/client";
import { must } from "../platform/failure.ts";

/** Follows values that are each written by one call: they take effect as often as it says. */
export class Once {
  readonly #stored = new Set<string>();
  readonly #refused = new Set<string>();

  /** Records that a value has taken effect. */
  stored(value: string): void {
    must(!this.#stored.has(value), () => `${value} has taken effect twice`);
    must(!this.#refused.has(value), () => `${value} has taken effect after its refusal`);
    this.#stored.add(value);
  }

  /** Records how the call has ended. */
  ended(value: string, outcome: unknown): void {
    const isRefused = outcome instanceof MeridianError;
    if (isRefused && outcome.code === "UNKNOWN") return;
    must(this.#stored.has(value) !== isRefused, () => {
      return `${value} has ${isRefused ? `taken effect despite ${outcome}` : "not been stored"}`;
    });
    if (isRefused) this.#refused.add(value);
  }
}
