import type { RouterContext } from "./router-context.ts";

/** How long a call has to send its first request. */
const graceMs = 250;

/**
 * Fetches the zone table after a call has used it without opening a stream. Nodes announce each new
 * table on their streams, so a client without one may have refused that call by an old table.
 */
export class TableCheck {
  /** Whether a use needs no further check, because one is due or the client has closed. */
  isCovered = false;
  readonly #context: Pick<RouterContext, "runtime" | "pipelines" | "refreshTopology">;
  #cancel: (() => void) | undefined;

  constructor(context: Pick<RouterContext, "runtime" | "pipelines" | "refreshTopology">) {
    this.#context = context;
  }

  /** Schedules a check, which covers all uses until it runs. */
  schedule(): void {
    const { runtime, pipelines } = this.#context;
    this.isCovered = true;
    this.#cancel = runtime.after(graceMs, () => {
      this.isCovered = false;
      if (!pipelines.all().some((it) => it.isWanted)) void this.#context.refreshTopology();
    });
  }

  /** Stops the timer for good. */
  close(): void {
    this.isCovered = true;
    this.#cancel?.();
  }
}
