import { mayResend } from "@meridian/routing";
import { type Clock, type ClusterView, keptAbroad } from "@meridian/serving";
import type { Session } from "@meridian/tree";
import { type Encodable, type IRequest, type IResponse, MeridianError } from "@meridian/wire";
import { ClusterStream, isFinal } from "../../node/cluster-stream.ts";
import { dialerFor } from "../../node/clusters.ts";

/** A response from another cluster. */
export interface HomeAnswer {
  readonly response: IResponse;
  /** The incarnation of the responding cluster. */
  readonly incarnation: number;
}

/** When a write must no longer be sent to a home. */
export interface WriteLimits {
  readonly deadlineAtMs: number;
  /** Aborts when the client leaves. */
  readonly signal: AbortSignal | undefined;
}

/** Deadline of a call to a home. etcd clients usually time out after five seconds. */
export const homeMs = 4_000;
/** The writes are the node's own work, because the door's guard has already authorized them. */
const visitor = { address: "", identities: ["super:node"] };

/** Creates keys with a lease in another cluster, where a copy of the lease's session owns them. */
export class LeaseWrites {
  readonly #node: ClusterView;
  readonly #clock: Clock;
  /** Each session's latest write. A new stream closes the previous one, so writes take turns. */
  readonly #turns = new Map<number, Promise<unknown>>();

  constructor(node: ClusterView, clock: Clock) {
    this.#clock = clock;
    this.#node = node;
  }

  /**
   * Executes a write at most once, opening the session's copy if needed.
   * @throws {MeridianError} if the cluster rejects the request or the call fails.
   */
  async write(
    session: Session,
    cluster: string,
    request: Encodable<IRequest>,
    limits: WriteLimits,
  ): Promise<HomeAnswer> {
    const write = (): Promise<HomeAnswer> => this.#write(session, cluster, request, limits);
    const turn = this.#turns.get(session.id)?.then(write, write) ?? write();
    this.#turns.set(session.id, turn);
    try {
      return await turn;
    } finally {
      if (this.#turns.get(session.id) === turn) this.#turns.delete(session.id);
    }
  }

  #write(
    session: Session,
    cluster: string,
    request: Encodable<IRequest>,
    limits: WriteLimits,
  ): Promise<HomeAnswer> {
    const waitMs = homeMsWithin(limits, this.#clock);
    const dial = dialerFor({ others: this.#node.others, region: this.#node.place.region }, cluster);
    const hello = { ...keptAbroad(session), create: true, knowsGroups: true };
    let lastId = 0;
    const nextId = (): number => (lastId += 1);
    const options = {
      clock: this.#clock,
      random: this.#node.others.random,
      dial,
      visitor,
      hello,
      nextId,
      responseTimeoutMs: undefined,
    };
    return new Promise((resolve, reject) => {
      const end = (error: unknown): void => {
        stopTimer();
        limits.signal?.removeEventListener("abort", lose);
        link.close();
        reject(error as Error);
      };
      const lose = (): void => {
        const code = link.welcome === undefined ? "REGION_UNAVAILABLE" : "UNKNOWN";
        end(new MeridianError(code, `${cluster} is not responding`));
      };
      const stopTimer = this.#clock.after(waitMs, lose);
      limits.signal?.addEventListener("abort", lose);
      const link = new ClusterStream(options, {
        welcome: ({ incarnation }) => {
          link.submit(request, (response) => {
            if (response.error !== undefined) return end(MeridianError.fromWire(response.error));
            resolve({ response, incarnation });
            end(undefined);
          });
          link.flush();
        },
        events: () => undefined,
        ended: (reason) => {
          const isRefused = link.welcome === undefined && reason !== undefined && isFinal(reason);
          if (isRefused) end(MeridianError.fromWire(reason));
          else lose();
        },
        failed: end,
      });
    });
  }
}

/**
 * How long a write that is sent now waits for its home.
 * @throws {MeridianError} DEADLINE if its client has left, or its deadline has passed.
 */
export function homeMsWithin({ deadlineAtMs, signal }: WriteLimits, clock: Clock): number {
  const nowMs = clock.nowMs();
  if (mayResend({ nowMs, deadlineAtMs, hasLeft: signal?.aborted === true })) {
    return Math.min(homeMs, deadlineAtMs - nowMs);
  }
  throw new MeridianError("DEADLINE", "the call ended before its write was sent");
}
