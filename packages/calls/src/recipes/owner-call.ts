import { mayPass, type ServingNode, silentMs } from "@meridian/serving";
import type { Caller } from "@meridian/transport";
import { validatePath } from "@meridian/tree";
import { type Encodable, type Method, MeridianError } from "@meridian/wire";
import { isUnavailable, type RouterLinks } from "../router/forwarder.ts";
import type { RecipeCall } from "./recipe-call.ts";

/** Time allowed for the owner's answer. No call waits there for another client. */
const answerMs = 10_000;

/** Hands a whole call to the owner of its path, so that its steps cross no distance. */
export class OwnerCalls {
  readonly #node: ServingNode;
  readonly #links: RouterLinks;

  constructor(node: ServingNode, links: RouterLinks) {
    this.#node = node;
    this.#links = links;
  }

  /** Makes the call at the path's owner. Returns no promise if no other cluster can take it. */
  take<In extends { path: string }, Out extends { token: string }>(
    method: Method<In, Out>,
    call: RecipeCall,
    request: In,
  ): Promise<Out | undefined> | undefined {
    const owner = this.#ownerFor(request.path, call.caller);
    if (owner === undefined) return undefined;
    return this.#call(owner, method, request as Encodable<In>, call.caller).then((answer) => {
      call.token = answer?.token ?? call.token;
      return answer;
    });
  }

  /** The other cluster that can take a caller's call for a path, if there is one. */
  #ownerFor(path: string, { isPassedOn }: Caller): string | undefined {
    const { tree, place } = this.#node;
    if (isPassedOn === true || tree.cluster === "" || validatePath(path) !== undefined) return;
    const { cluster } = tree.ownership(path);
    if (cluster === undefined || cluster === place.cluster) return undefined;
    const isHeard = this.#node.ageMs(cluster) < silentMs;
    return isHeard && mayPass(tree, cluster, place.region) ? cluster : undefined;
  }

  /**
   * Makes a call that may be repeated. Returns undefined if the owner gave no answer, so that the
   * caller takes the steps itself.
   */
  async #call<In, Out>(
    cluster: string,
    { path, request, response }: Method<In, Out>,
    message: Encodable<In>,
    caller: Caller,
  ): Promise<Out | undefined> {
    const { others, connectionTo, clock } = this.#links;
    const deadlineAtMs = clock.nowMs() + Math.min(answerMs, caller.deadlineMs ?? answerMs);
    const bounds = { deadlineAtMs, signal: caller.signal, isRepeatable: false, hasFallback: true };
    try {
      const answer = await others.call(
        cluster,
        ({ address }, limits) => {
          const connection = connectionTo(address);
          return connection.channel
            .passOn(cluster, caller)
            .call(path, request.encode(message), { ...limits, once: true })
            .finally(() => connection.release());
        },
        bounds,
      );
      return response.decode(answer);
    } catch (error) {
      if (!(error instanceof MeridianError) || caller.signal.aborted) throw error;
      if (isUnavailable(error.code) || ["UNKNOWN", "DEADLINE"].includes(error.code)) return;
      throw error;
    }
  }
}
