import { hasCode } from "@meridian/wire";
import { dataBytes } from "../../operations/draft.ts";
import type { Receipt } from "../../operations/receipt.ts";
import { withText } from "../../operations/text.ts";
import type { MultiOperation } from "../../options.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { writingAtHome } from "../home-writes.ts";
import { sharedDeadline } from "../../routing/shared-deadline.ts";
import { systemRuntime } from "../../runtime.ts";
import type { RecipeClient } from "../recipe-context.ts";
import { StaleTokenError } from "./fencing-guard.ts";

/** Data that was read with a fencing token. */
export interface FencedValue {
  readonly data: Uint8Array;
  readonly text: string;
  readonly receipt: Receipt;
}

/**
 * A znode that refuses clients whose fencing token is lower than one it has seen. The lock may be
 * in any cluster. A child znode stores the highest token, and every access verifies it in the same
 * transaction. Of two concurrent clients, the one with the lower token always loses.
 *
 * If the lock and the znode belong to the same cluster, `HeldLock.check` in a `multi` gives the
 * same protection at a lower cost.
 *
 * ```ts
 * const balance = new FencedNode(meridian, "/accounts/17");
 * const { text } = await balance.read(lock.fencingToken);
 * await balance.write(lock.fencingToken, `${Number(text) + 1}`);
 * ```
 */
export class FencedNode {
  readonly path: string;
  readonly #client: RecipeClient;
  readonly #tokenPath: string;

  /** The znode at `path` must exist. Its child `token` stores the highest fencing token. */
  constructor(client: RecipeClient, path: string) {
    this.#client = writingAtHome(client);
    this.path = path;
    this.#tokenPath = `${path}/token`;
  }

  /**
   * Reads the znode with strict consistency. From then on, clients with a lower fencing token are
   * refused.
   * @throws {StaleTokenError} when the znode has seen a higher token.
   */
  async read(token: number, options: OperationOptions = {}): Promise<FencedValue> {
    const next = this.#deadlineOf(options);
    await this.#show(token, next, []);
    const reading = { ...next(), consistency: "strict" } as const;
    const { data, receipt } = await this.#client.get(this.path, reading);
    return withText(this.path, { data, receipt });
  }

  /**
   * Replaces the data of the znode.
   * @throws {StaleTokenError} when the znode has seen a higher fencing token; nothing was written.
   * @throws {MeridianError} the same errors as `Meridian.multi`; UNKNOWN means that the data may
   * have been written.
   */
  async write(
    token: number,
    data: string | Uint8Array,
    options: OperationOptions = {},
  ): Promise<void> {
    const set = { kind: "set", path: this.path, data: dataBytes(data) } as const;
    await this.#show(token, this.#deadlineOf(options), [set]);
  }

  #deadlineOf(options: OperationOptions): () => OperationOptions {
    return sharedDeadline(this.#client.runtime ?? systemRuntime, options);
  }

  /**
   * Executes the operations in one transaction that also verifies the token, and stores the token
   * if it is the highest so far.
   */
  async #show(
    token: number,
    next: () => OperationOptions,
    parts: readonly MultiOperation[],
  ): Promise<void> {
    for (;;) {
      const seen = await this.#seen(next());
      if (token < seen.token) throw new StaleTokenError(this.path, token, seen.token);
      if (token === seen.token && parts.length === 0) return;
      try {
        await this.#client.multi([this.#keeping(token, seen), ...parts], next());
        return;
      } catch (error) {
        // Another client has presented a token in the meantime, so compare the tokens again.
        if (!hasCode(error, "BAD_VERSION", "NODE_EXISTS")) throw error;
      }
    }
  }

  #keeping(token: number, { token: seen, version }: SeenToken): MultiOperation {
    const path = this.#tokenPath;
    if (version === undefined) return { kind: "create", path, data: `${token}` };
    if (token === seen) return { kind: "check", path, version };
    return { kind: "set", path, data: `${token}`, version };
  }

  async #seen(options: OperationOptions): Promise<SeenToken> {
    try {
      const reading = { ...options, consistency: "strict" } as const;
      const { text, stat } = await this.#client.get(this.#tokenPath, reading);
      return { token: Number(text), version: stat.version };
    } catch (error) {
      if (!hasCode(error, "NO_NODE")) throw error;
      return { token: 0, version: undefined };
    }
  }
}

/** The highest token that a node has seen, and the version of the child node that stores it. */
interface SeenToken {
  readonly token: number;
  readonly version: number | undefined;
}
