import { Consistency, type MeridianError } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { PendingRequest, Submission } from "./pending-request.ts";

/**
 * Maximum wait for any routing step but the last. A new mirror may take a long time to reach the
 * caller's position, and the next step's destination is fresher.
 */
export const stepMsMax = 2_000;
/** How long the node holds each probe. */
const probeMs = 2_000;
/** The probes end once no read has needed their result for this long. */
const wantedForMs = 60_000;

/** A read, and the positions that it has waited for. */
export type Waiter = Pick<PendingRequest, "request" | "awaited">;

/** A read that the node could not serve, because it had not reached the client's token. */
interface Gap {
  /** The clusters whose positions the read waited for. */
  readonly clusters: readonly string[];
  readonly error: MeridianError;
  wantedUntilMs: number;
}

/**
 * Remembers that the node of a pipeline is behind the client's causal token, so that only one read
 * waits for it. Later reads go straight on to their next destination.
 *
 * A copy of that read stays at the node as a probe. The node answers it as soon as it has caught
 * up, and from then on gets reads again. Any other outcome but a further timeout ends the gap too.
 */
export class Lag {
  readonly #runtime: Runtime;
  readonly #submit: (probe: Submission) => void;
  readonly #gaps = new Set<Gap>();

  constructor(runtime: Runtime, submit: (probe: Submission) => void) {
    this.#runtime = runtime;
    this.#submit = submit;
  }

  /** Records that a read has waited for its `awaited` positions until its deadline. */
  note(read: Waiter, error: MeridianError): void {
    const clusters = (read.awaited ?? []).map(({ cluster }) => cluster);
    if (this.#gapIn(clusters) !== undefined) return;
    const gap = { clusters, error, wantedUntilMs: this.#runtime.nowMs() + wantedForMs };
    this.#gaps.add(gap);
    this.#probe(gap, read);
  }

  /** The error of an earlier read, if this one would wait as that did, and can go elsewhere. */
  refusal({ isFinal, isForThisNode, request, origins }: Submission): MeridianError | undefined {
    if (isFinal || isForThisNode === true || request.consistency === Consistency.STRICT)
      return undefined;
    return this.errorFor(origins);
  }

  /** The error of an earlier read, if a request for these clusters would wait as that did. */
  errorFor(origins: readonly string[]): MeridianError | undefined {
    const gap = this.#gapIn(origins);
    if (gap !== undefined) gap.wantedUntilMs = this.#runtime.nowMs() + wantedForMs;
    return gap?.error;
  }

  #gapIn(needed: readonly string[]): Gap | undefined {
    for (const gap of this.#gaps) {
      if (gap.clusters.every((cluster) => needed.includes(cluster))) return gap;
    }
    return undefined;
  }

  #probe(gap: Gap, read: Waiter): void {
    const deadlineAtMs = this.#runtime.nowMs() + probeMs;
    this.#submit({
      request: { ...read.request, after: [] },
      isWrite: false,
      deadlineAtMs,
      isFinal: true,
      origins: gap.clusters,
      settle: (error) => {
        const nowMs = this.#runtime.nowMs();
        const isBehind = error?.code === "STALE" && nowMs >= deadlineAtMs;
        if (isBehind && nowMs < gap.wantedUntilMs) this.#probe(gap, read);
        else this.#gaps.delete(gap);
      },
    });
  }
}
