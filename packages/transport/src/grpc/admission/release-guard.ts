import type { ServiceDefinition, UntypedServiceImplementation as Handlers } from "@grpc/grpc-js";
import { MeridianError } from "@meridian/wire";
import { userAgent } from "../client-options.ts";
import { nodeKey, peerPaths } from "../connection-gate.ts";
import { type Call, type Handler, refuseCall } from "./platform-guard.ts";
import { proofOfCall } from "./proof.ts";
import type { OnRefusal } from "./refusal.ts";

const product = userAgent.slice(0, userAgent.indexOf("/") + 1);
const reason =
  "the calling node runs a release that this cluster no longer works with: install 0.7.0 on it " +
  "and restart it. Unless the platform runs a finalized 0.6.0, stop all its nodes first";

/**
 * Refuses the calls of nodes that do not name their release, once `namedOnly` is aborted. To such a
 * node this one appears unavailable.
 *
 * Nodes name their release since 0.7.0, so a node of 0.6.0 cannot be told from an older one. The
 * cluster's data decides instead: only that of a finalized 0.6.0 lets such nodes take part, and an
 * older member stops when it reads the configuration of that.
 */
export class ReleaseGuard {
  readonly #namedOnly: AbortSignal;
  readonly #onRefusal: OnRefusal;
  /** The streams that unnamed nodes have opened. */
  readonly #streams = new Map<Call, Parameters<Handler>[1]>();

  constructor(namedOnly: AbortSignal, onRefusal: OnRefusal) {
    this.#namedOnly = namedOnly;
    this.#onRefusal = onRefusal;
    namedOnly.addEventListener("abort", () => {
      for (const [call, callback] of this.#streams) refuseCall(call, callback, this.#refusal(call));
    });
  }

  /** Wraps the handlers of a service. */
  guarded(definition: ServiceDefinition, handlers: Handlers): Handlers {
    const guarded = Object.entries(handlers).map(([name, handler]) => {
      const { path = "", requestStream = false } = definition[name] ?? {};
      const isForPeers = peerPaths.has(path);
      const guard: Handler = (call, callback) => {
        if ((isForPeers || call.metadata.get(nodeKey).length > 0) && !isNamed(call)) {
          if (this.#namedOnly.aborted) return refuseCall(call, callback, this.#refusal(call));
          if (requestStream) {
            this.#streams.set(call, callback);
            call.once("cancelled", () => this.#streams.delete(call));
          }
        }
        (handler as unknown as Handler)(call, callback);
      };
      return [name, guard];
    });
    return Object.fromEntries(guarded) as Handlers;
  }

  #refusal(call: Call): MeridianError {
    this.#onRefusal({ from: proofOfCall(call)?.from ?? "", reason });
    return new MeridianError("REGION_UNAVAILABLE", reason);
  }
}

function isNamed({ metadata }: Call): boolean {
  return String(metadata.get("user-agent")[0]).startsWith(product);
}
