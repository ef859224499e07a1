import { ownerOf } from "@meridian/routing";
import {
  type ClusterMember,
  encodeRefusal,
  type LoneWatch,
  type Principal,
  type Refusal,
  refuseOutside,
} from "@meridian/serving";
import {
  type AnswerMemory,
  type Flow,
  type Holding,
  isSilence,
  largeAnswerBytes,
  overloadOf,
  type WatchStream,
} from "@meridian/transport";
import { type IWatch, type IWatchResponse, MeridianError } from "@meridian/wire";
import { forwardedCall, isUnavailable, type RouterLinks } from "./forwarder.ts";
import type { NodeView } from "./node-view.ts";

/** A caller's watch, and the clusters that can serve it. */
export interface WatchRoute {
  readonly path: string;
  readonly clusters: readonly string[];
  readonly principal: Principal;
  readonly stream: WatchStream;
  readonly flow: Pick<Flow, "answer" | "hold">;
  /** Runs once, when the watch has ended. */
  readonly onEnd: () => void;
}

/** Time allowed for a cluster to open the watch. */
const openingMs = 10_000;
/** Maximum bytes of events that the caller may leave unread. */
const bufferedBytesMax = 8 * 1024 * 1024;
/** The memory of the stream to the serving member, and of what follows that member. */
const watchBytes = 24 * 1024;

const unread: Refusal = {
  code: "OVERLOADED",
  message: "this node has no memory for unread events: continue from the last resume token",
};

/**
 * A watch that a member of another cluster serves. If that member is lost, or loses its leader, the
 * watch goes on at another. If there is none, it ends, and the caller resumes from its last token.
 */
export class ForwardedWatch implements LoneWatch {
  readonly #route: WatchRoute;
  readonly #view: NodeView;
  readonly #links: RouterLinks;
  readonly #over = new AbortController();
  /** Counts the events that the caller has not read. Undefined while they have been few. */
  #memory: AnswerMemory | undefined;
  readonly #watch: Holding;
  /** Counts the events that the caller has not read, while they are few. */
  readonly #output: Holding;

  constructor(route: WatchRoute, view: NodeView, links: RouterLinks) {
    this.#route = route;
    this.#view = view;
    this.#links = links;
    this.#watch = route.flow.hold("watches", () => this.#finish(overloadOf(this.#watch)));
    this.#output = route.flow.hold("output", () => this.close(unread));
  }

  open(watch: IWatch): Refusal | undefined {
    if (!this.#watch.take(watchBytes + 2 * watch.path.length))
      return { code: "OVERLOADED", message: this.#watch.refusal(), retryAfterMs: 1_000 };
    const refusal = this.#refuse();
    if (refusal === undefined) this.#find(watch).catch((error: Error) => this.#finish(error));
    return refusal;
  }

  /** The serving member judges the access rules. This node answers only for residency. */
  revoke(): void {
    const refusal = this.#refuse();
    if (refusal !== undefined) this.close(refusal);
  }

  progress(): void {
    // Progress comes from the serving member.
  }

  close(refusal: Refusal): void {
    this.#finish(MeridianError.fromWire(encodeRefusal(refusal)));
  }

  onDrain(): void {
    this.#output.set(0);
    this.#memory?.hold(this.#route.stream.bufferedBytes);
  }

  onClose(): void {
    if (this.#over.signal.aborted) return;
    this.#over.abort();
    this.#memory?.release();
    this.#watch.release();
    this.#output.release();
    this.#route.onEnd();
  }

  #refuse(): Refusal | undefined {
    const { path, principal } = this.#route;
    const { node, directory } = this.#view;
    const policy = directory.zones.policyOf(path);
    const outside = refuseOutside(node.tree, principal.region, () => [path]);
    return outside ?? this.#view.refusePassage(policy, ownerOf(policy, directory));
  }

  /** A zone below the watched path has a residency of its own. */
  #refuseEvents({ events }: IWatchResponse): Refusal | undefined {
    if (!this.#view.node.tree.isRestricted) return undefined;
    const { directory } = this.#view;
    for (const { path } of events?.events ?? []) {
      const policy = directory.zones.policyOf(path);
      const refusal = this.#view.refusePassage(policy, ownerOf(policy, directory));
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  /** Opens the watch at the first cluster that serves it. */
  async #find(watch: IWatch): Promise<void> {
    const { others, clock } = this.#links;
    const { clusters, path } = this.#route;
    let failure = new MeridianError("REGION_UNAVAILABLE", `no known region holds ${path}`);
    for (const cluster of clusters) {
      const deadlineAtMs = clock.nowMs() + openingMs;
      const bounds = { deadlineAtMs, signal: this.#over.signal, isRepeatable: true, isRead: true };
      try {
        // oxlint-disable-next-line no-await-in-loop -- clusters are tried one at a time
        return await others.call(
          cluster,
          (member, { signal }) => this.#attach({ ...member, cluster }, watch, signal),
          bounds,
        );
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        if (!isUnavailable(error.code) && error.code !== "MOVED") throw error;
        const why = `${cluster} does not serve ${path} yet: ${error.description}`;
        failure = error.code === "MOVED" ? new MeridianError("REGION_UNAVAILABLE", why) : error;
      }
    }
    throw failure;
  }

  /** Resolves with a member's first message, from which on that member serves the watch. */
  #attach(member: Serving, watch: IWatch, abandoned: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const connection = this.#links.connectionTo(member.address);
      let stopLooks: (() => void) | undefined;
      const cancel = (): void => frames.close(new MeridianError("DEADLINE", "the watch has ended"));
      const frames = connection.channel.forwardWatch({
        onFrame: (frame) => {
          if (abandoned.aborted) return;
          stopLooks ??= member.whenUnfit((hasSpare) => {
            this.#finish(hasSpare ? left(member) : lost(member));
          });
          resolve();
          this.#deliver(frame);
        },
        onPart: () => member.heard(),
        onClose: (error) => {
          connection.release();
          this.#over.signal.removeEventListener("abort", cancel);
          if (stopLooks === undefined) return reject(error ?? lost(member));
          stopLooks();
          const isGone =
            error instanceof MeridianError && (isSilence(error) || isUnavailable(error.code));
          this.#finish(isGone ? left(member) : error);
        },
      });
      abandoned.addEventListener("abort", cancel);
      this.#over.signal.addEventListener("abort", cancel);
      frames.send(forwardedCall(this.#route.principal, { watch }));
    });
  }

  #deliver(frame: IWatchResponse): void {
    const { stream, flow } = this.#route;
    if (this.#over.signal.aborted) return;
    const refusal = this.#refuseEvents(frame);
    if (refusal !== undefined) return this.close(refusal);
    stream.send(frame);
    const { bufferedBytes } = stream;
    this.#output.set(bufferedBytes < largeAnswerBytes ? bufferedBytes : 0);
    if (bufferedBytes < largeAnswerBytes || this.#over.signal.aborted) return;
    this.#memory ??= flow.answer(() => this.close(unread));
    if (bufferedBytes > bufferedBytesMax || !this.#memory.ask(bufferedBytes)) this.close(unread);
  }

  #finish(error: Error | undefined): void {
    if (this.#over.signal.aborted) return;
    this.onClose();
    this.#route.stream.close(error);
  }
}

type Serving = ClusterMember & { readonly cluster: string };

/** The end after which the router opens the watch again. */
function left({ node }: ClusterMember): MeridianError {
  return new MeridianError("MOVED", `${node} cannot serve the watch`);
}

function lost({ node }: ClusterMember): MeridianError {
  const message = `${node} stopped serving the watch: continue it from the last resume token`;
  return new MeridianError("REGION_UNAVAILABLE", message);
}
