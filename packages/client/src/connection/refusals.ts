import type { Place } from "@meridian/routing";
import type { MeridianError } from "@meridian/wire";

/** A node that refused this recently still counts as refusing if its connection then breaks. */
const recentMs = 10_000;
/** Time without an attempt after which all refusals are forgotten. */
const forgetMs = 30_000;

/**
 * Whether the refusal of `refusing` out of `nodes` nodes is about the client rather than about a
 * node, given that none of the others accepts it.
 */
export function isAboutClient(refusing: number, nodes: number): boolean {
  return refusing > 0 && refusing >= Math.min(2, nodes);
}

/**
 * Tells a client whose credentials are no longer valid from a node that is misconfigured. After the
 * first UNAUTHENTICATED, every other node is tried. The client is barred if none accepts it, and a
 * second node refuses it too or there is no second node.
 */
export class Refusals {
  /** The nodes that were tried since the first refusal, and when each last refused. */
  readonly #refusedAtMs = new Map<string, number | undefined>();
  #last: MeridianError | undefined;
  #triedAtMs = -Infinity;

  /** Records a failed attempt. */
  failed({ node }: Place, error: MeridianError | undefined, nowMs: number): void {
    if (nowMs - this.#triedAtMs > forgetMs) this.clear();
    this.#triedAtMs = nowMs;
    if (error?.code === "UNAUTHENTICATED") {
      this.#last = error;
      this.#refusedAtMs.set(node, nowMs);
    } else if (this.#last !== undefined) {
      const isRecent = nowMs - (this.#refusedAtMs.get(node) ?? -Infinity) < recentMs;
      if (!isRecent) this.#refusedAtMs.set(node, undefined);
      if ([...this.#refusedAtMs.values()].every((atMs) => atMs === undefined)) this.clear();
    }
  }

  /** Forgets all refusals, as when a node has accepted the client. */
  clear(): void {
    this.#refusedAtMs.clear();
    this.#last = undefined;
  }

  /** The candidates that remain to be tried after a refusal. Empty if no node has refused. */
  untried(candidates: readonly Place[]): readonly Place[] {
    if (this.#last === undefined) return [];
    return candidates.filter(({ node }) => !this.#refusedAtMs.has(node));
  }

  /** The refusal, if enough candidates have repeated it. Others may be untried. */
  repeated(candidates: readonly Place[], nowMs: number): MeridianError | undefined {
    if (this.#last === undefined || nowMs - this.#triedAtMs > forgetMs) return undefined;
    const refusing = candidates.filter(({ node }) => this.#refusedAtMs.get(node) !== undefined);
    return isAboutClient(refusing.length, candidates.length) ? this.#last : undefined;
  }

  /** The refusal, if the client is barred. */
  verdict(candidates: readonly Place[], nowMs: number): MeridianError | undefined {
    return this.untried(candidates).length > 0 ? undefined : this.repeated(candidates, nowMs);
  }
}
