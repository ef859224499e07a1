import { hasCode, MeridianError } from "@meridian/wire";
import type { Sibling } from "../../operations/result.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { CachedSubtree, type CachedSubtreeOptions } from "../subtree/cached-subtree.ts";
import { Backoff } from "../waiting/backoff.ts";
import { underFreshPolicy } from "../waiting/fresh-policy.ts";
import { mayPass } from "../waiting/retry.ts";
import { Siblings } from "./siblings.ts";

/** Concurrent values of one znode, for the application to merge. */
export interface Conflict {
  readonly path: string;
  /** The conflicting values. There are at least two. */
  readonly values: readonly Sibling[];
}

/**
 * Merges several values into one. It should be deterministic, because clients in several regions
 * may resolve the same conflict.
 */
export type ConflictResolver = (
  conflict: Conflict,
) => string | Uint8Array | Promise<string | Uint8Array>;

/** Options for resolving conflicts. */
export interface ConflictWatchOptions extends Omit<CachedSubtreeOptions, "consistency"> {
  /** Called if the resolver throws. The conflict stays unresolved until the znode changes. */
  readonly onError?: ((error: unknown, path: string) => void) | undefined;
}

/**
 * Requires a zone that keeps concurrent values.
 * @throws {MeridianError} UNSUPPORTED if the zone keeps only one value per node.
 */
function requireKept({ router }: RecipeContext, path: string): void {
  const { consistency, conflict, prefix } = router.policyOf(path);
  const isKept = conflict === "application" || conflict === "siblings";
  if (consistency === "eventual" && isKept) return;
  const found =
    consistency === "eventual" ? `whose policy is ${conflict}` : `which is ${consistency}`;
  const message =
    `${path} is in ${prefix}, ${found}: ` +
    `conflicts are kept only under the policy "application"`;
  throw new MeridianError("UNSUPPORTED", message);
}

/** Passes every conflict below a prefix to a resolver and writes the result. */
export class ConflictWatch implements AsyncDisposable {
  /** Resolves once existing conflicts are being processed. Rejects if the watch cannot start. */
  readonly ready: Promise<void>;
  /** Resolves when the watch is closed. Rejects if it ends with an error. */
  readonly ended: Promise<void>;
  readonly #context: RecipeContext;
  readonly #resolver: ConflictResolver;
  readonly #options: ConflictWatchOptions;
  readonly #subtree: CachedSubtree;
  readonly #stop = new AbortController();

  /** Use `Meridian.onConflict` instead of calling this constructor. */
  constructor(
    context: RecipeContext,
    prefix: string,
    resolver: ConflictResolver,
    options: ConflictWatchOptions = {},
  ) {
    this.#context = context;
    this.#resolver = resolver;
    this.#options = options;
    this.#subtree = new CachedSubtree(context, prefix, options);
    const isKept = underFreshPolicy(context, prefix, async () => requireKept(context, prefix));
    this.ready = isKept.then(() => this.#subtree.ready);
    this.ready.catch(() => this.close());
    this.ended = this.#run();
    this.ended.catch(() => undefined);
  }

  /** Stops resolving conflicts. */
  close(): void {
    this.#stop.abort();
    this.#subtree.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
    await this.ended.catch(() => undefined);
  }

  async #run(): Promise<void> {
    for await (const change of this.#subtree) {
      if (change.node === undefined) continue;
      await this.#settle(change.path);
    }
  }

  /** Resolves a node's conflict, and retries while new values arrive. */
  async #settle(path: string): Promise<void> {
    const backoff = new Backoff(this.#context.runtime);
    const siblings = new Siblings(this.#context, path);
    const signal = AbortSignal.any([this.#stop.signal, this.#options.signal ?? this.#stop.signal]);
    while (!signal.aborted) {
      try {
        const values = await siblings.get({ signal });
        if (values.length < 2) return;
        await siblings.resolve(await this.#resolver({ path, values }));
        return;
      } catch (error) {
        if (hasCode(error, "NO_NODE") || error === signal.reason) return;
        if (!hasCode(error, "BAD_VERSION") && !mayPass(error)) {
          this.#options.onError?.(error, path);
          return;
        }
        await backoff.wait(error, signal).catch(() => undefined);
      }
    }
  }
}
