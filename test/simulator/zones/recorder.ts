import { MeridianError, type Stat } from "@meridian/client";
import type { Draw } from "../groups/shape.ts";
import { Counter } from "../platform/counter.ts";
import type { Trace } from "../scenario.ts";
import type { Stage } from "../writers/stage.ts";
import type { Answer, Call, Ending, History, Plot, Request, Seen } from "./history.ts";

/** The deadline of a client's call. A change may pause writes, but not for this long. */
export const deadlineMs = 5_000;

/** The platform of a run, and the history that its clients write. */
export class Recorder {
  readonly stage: Stage;
  readonly draw: Draw;
  readonly history: History;
  readonly counter = new Counter();
  readonly #trace: Trace;

  constructor(stage: Stage, draw: Draw, trace: Trace, plots: readonly Plot[]) {
    this.stage = stage;
    this.draw = draw;
    this.#trace = trace;
    this.history = { plots, rounds: [], calls: [], watches: [], sightings: [], backups: [] };
  }

  get nowMs(): number {
    return this.stage.scene.clock.nowMs();
  }

  /** Makes a call and records how it ends. */
  async call(
    request: Request & Pick<Call, "root" | "region">,
    run: () => Promise<Answer | void>,
  ): Promise<Call> {
    const fromMs = this.nowMs;
    const ending = await run().then((answer) => ({ ...answer, outcome: "ok" }), endingOf);
    return this.note({ ...request, ...ending, fromMs });
  }

  /** Records a call that ends now. Without `fromMs` it took no time. */
  note(ended: Omit<Call, "fromMs" | "toMs"> & { readonly fromMs?: number }): Call {
    const call = { fromMs: this.nowMs, ...ended, toMs: this.nowMs };
    const { region, verb, path, outcome, message = outcome, nodes, number, cluster } = call;
    this.history.calls.push(call);
    this.counter.count(outcome === "ok" ? `call: ${verb}` : `error: ${outcome}`);
    const shown = verb === "list" ? nodes?.length : (call.value ?? nodes?.[0]?.value ?? number);
    const words = [`  ${region}:`, verb, path, shown, message, cluster && `by ${cluster}`];
    this.tell(words.filter((word) => word !== undefined).join(" "));
    return call;
  }

  tell(text: string): void {
    this.#trace.event(`${this.nowMs.toFixed(0)} ${text}`);
  }
}

/** Describes an error of the SDK, and throws any other. */
export function endingOf(error: unknown): Ending {
  if (!(error instanceof MeridianError)) throw error;
  const { code: outcome, message, cause } = error;
  return { outcome, message, ...(cause instanceof MeridianError && { cause: cause.code }) };
}

/** Describes a node for the history. Its revision is its `mzxid`. */
export function seen(path: string, value: string, stat: Stat | undefined): Seen {
  return { path, value, version: stat?.version ?? -1, revision: stat?.mzxid ?? -1 };
}
