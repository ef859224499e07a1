import type { Scene } from "@meridian/replica/harness";
import type { Counter } from "../platform/counter.ts";
import type { Log } from "./log.ts";
import type { Report } from "./verdict.ts";

/** What the parts of a `World` need of it. */
export interface Setting {
  readonly scene: Scene;
  readonly counter: Counter;
  readonly log: Log;
  readonly sendings: { abandon(value: string, site: string): void };
  readonly tripMs: number;
  readonly nowMs: () => number;
  readonly tell: (text: string) => void;
  readonly report: Report;
  readonly crash: (error: unknown) => void;
  heardByMs(site: string, member: string, leftAtMs: number): number;
}
