import { MeridianError } from "@meridian/wire";
import type { RecipeContext } from "./recipe-context.ts";

/** How the deletion of an ephemeral znode has ended, unless the servers refused it. */
export type Removal = "deleted" | "left to its session";

/** The pause before a refused release is tried again. The znode may be blocking other clients. */
const refusedMs = 5_000;

/**
 * The release of an ephemeral znode. All callers wait for the same end, and a znode is released
 * once: a second deletion could hit the znode that another client has since created at the path.
 */
export class Release {
  readonly #context: RecipeContext;
  readonly #path: string;
  readonly #remove: () => Promise<Removal>;
  #ended: Promise<void> | undefined;
  #isRunning = false;
  #error: MeridianError | undefined;
  #cancelRetry: (() => void) | undefined;

  /** `remove` retries by itself, and rejects if the servers refuse the deletion. */
  constructor(context: RecipeContext, path: string, remove: () => Promise<Removal>) {
    this.#context = context;
    this.#path = path;
    this.#remove = remove;
  }

  /** Why the znode may still exist, once its release has begun. */
  get error(): MeridianError | undefined {
    if (!this.#isRunning || this.#error !== undefined) return this.#error;
    const message = `${this.#path} is not deleted yet: its release continues in the background`;
    return new MeridianError("DEADLINE", message, { hint: "pending" });
  }

  /** Releases the znode, or tries again after a refusal, as it also does unasked. Never rejects. */
  run(): Promise<void> {
    if (this.#ended !== undefined && (this.#isRunning || this.#error === undefined)) {
      return this.#ended;
    }
    const { runtime, scope } = this.#context;
    this.#cancelRetry?.();
    this.#isRunning = true;
    this.#ended = this.#attempt().then((error) => {
      this.#error = error;
      this.#isRunning = false;
      if (error === undefined || scope.isClosed) return;
      this.#cancelRetry = runtime.after(refusedMs, () => void this.run());
    });
    return this.#ended;
  }

  async #attempt(): Promise<MeridianError | undefined> {
    const { scope, pipelines } = this.#context;
    try {
      if ((await this.#remove()) === "deleted") return undefined;
    } catch (error) {
      if (!scope.isClosed) return error as MeridianError;
    }
    if (!scope.isClosed) return undefined;
    // A closing client takes no requests, but its sessions last until their clusters end them.
    const { unreleased } = await scope.closed;
    const home = pipelines.homeOf(this.#path);
    if (!unreleased.some(({ cluster }) => cluster === home)) return undefined;
    const message = `the client has been closed, and ${this.#path} stays until its session expires`;
    return new MeridianError("SESSION_EXPIRED", message, { hint: "pending" });
  }
}
