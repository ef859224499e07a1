import { hasCode } from "@meridian/wire";
import { isWithin } from "@meridian/zones";
import type { ClientContext } from "../client-context.ts";
import { existsDraft } from "../operations/draft.ts";
import { settledState } from "../operations/write-receipts.ts";
import { untilDone } from "../recipes/waiting/retry.ts";
import type { Unsettled } from "../routing/unsettled-writes.ts";

/** Holds a near cache back while its client has provisional writes, which no watch reports. */
export class SettlingWait {
  readonly #context: ClientContext;
  readonly #root: string;
  #isWaiting = false;
  /** Why the last wait has failed, as the end of a message. */
  #failure = "";

  constructor(context: ClientContext, root: string) {
    this.#context = context;
    this.#root = root;
  }

  /** Why the cache must not answer, if it must not. Then it starts to wait for the writes. */
  whyNot(): string | undefined {
    const writes = this.#context.router.unsettled.find(this.#root);
    if (writes === undefined) return undefined;
    if (!this.#isWaiting) void this.#wait(writes);
    return `may lack this client's provisional write ${writes.id}${this.#failure}`;
  }

  async #wait(writes: Unsettled): Promise<void> {
    const { router } = this.#context;
    const path = isWithin(writes.path, this.#root) ? writes.path : this.#root;
    this.#isWaiting = true;
    try {
      await settledState(this.#context, writes.id).catch((error: unknown) => {
        // That write has settled too: a region forgets no pending one.
        if (!hasCode(error, "UNKNOWN")) throw error;
      });
      // This read puts the writes into the token, which the cache must cover.
      const reading = { path, maxStalenessMs: undefined, draft: () => existsDraft(path) };
      await untilDone(this.#context, undefined, () =>
        router.read({ ...reading, consistency: "strict" }),
      );
      router.unsettled.forget(writes);
      this.#failure = "";
    } catch (error) {
      this.#failure = `: ${(error as Error).message}`;
    } finally {
      this.#isWaiting = false;
    }
  }
}
