import type { ReadConsistency } from "@meridian/routing";
import { unlessMissing } from "@meridian/wire";
import { getDraft } from "../../operations/draft.ts";
import { nodeValue, type NodeValue } from "../../operations/result.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { Backoff } from "../waiting/backoff.ts";
import { mayPass } from "../waiting/retry.ts";

/** Maximum number of concurrent reads. */
const readersMax = 8;

/** Callbacks for reading nodes whose current state is uncertain, and for receiving the results. */
export interface LookupOptions {
  readonly consistency: Exclude<ReadConsistency, "quorum">;
  readonly signal: AbortSignal;
  /** Ensures that reads reflect at least the state that the events have reported. */
  observe(): void;
  /** Receives the result of a read. `found` is undefined if the node does not exist. */
  settle(path: string, found: NodeValue | undefined): void;
}

/**
 * Rereads nodes whose state cannot be determined from an event alone. In eventual zones, regions
 * merge changes in different orders. A watch that moves to another region may therefore report a
 * value that had already lost. Reading the node returns the winner.
 */
export class SubtreeLookups {
  readonly #context: RecipeContext;
  readonly #options: LookupOptions;
  /** Nodes to read. `changed` means that another event arrived after the read was sent. */
  readonly #open = new Map<string, "waiting" | "asked" | "changed">();
  #readers = 0;

  constructor(context: RecipeContext, options: LookupOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Schedules a read of a node whose state is uncertain. */
  raise(path: string): void {
    if (this.#open.has(path)) this.note(path);
    else this.#open.set(path, "waiting");
    if (this.#readers < readersMax) void this.#work();
  }

  /** Records that an event has determined a node's state, so a read in flight may be stale. */
  note(path: string): void {
    if (this.#open.get(path) === "asked") this.#open.set(path, "changed");
  }

  async #work(): Promise<void> {
    this.#readers += 1;
    for (let path = this.#next(); path !== undefined; path = this.#next()) {
      await this.#settle(path);
    }
    this.#readers -= 1;
  }

  #next(): string | undefined {
    for (const [path, state] of this.#open) if (state === "waiting") return path;
    return undefined;
  }

  async #settle(path: string): Promise<void> {
    const backoff = new Backoff(this.#context.runtime);
    const { signal } = this.#options;
    while (!signal.aborted) {
      this.#open.set(path, "asked");
      try {
        const found = await this.#read(path);
        if (this.#open.get(path) === "changed") continue;
        this.#open.delete(path);
        if (!signal.aborted) this.#options.settle(path, found);
        return;
      } catch (error) {
        // If the subtree is permanently unreadable, the staleness check closes the copy.
        if (!mayPass(error)) break;
        await backoff.wait(error, signal).catch(() => undefined);
      }
    }
    this.#open.delete(path);
  }

  async #read(path: string): Promise<NodeValue | undefined> {
    const { consistency, signal } = this.#options;
    this.#options.observe();
    const reading = { path, consistency, maxStalenessMs: undefined, signal };
    const read = this.#context.router.read({ ...reading, draft: () => getDraft(path) });
    return await read.then(nodeValue, unlessMissing);
  }
}
