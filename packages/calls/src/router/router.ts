import {
  decodeToken,
  isPlaceholder,
  Marks,
  PositionMap,
  rootDeadlineMs,
  withZoneRoots,
} from "@meridian/client/rules";
import { mayResend, type NextStep, originsOf, ownerOf } from "@meridian/routing";
import {
  type Clock,
  type Refusal,
  refuseOutside,
  type Route,
  type UnaryOperation,
} from "@meridian/serving";
import type { Caller, Liveness, Retry } from "@meridian/transport";
import { validatePath } from "@meridian/tree";
import {
  ChildrenResult,
  Consistency,
  type Encodable,
  type IChildrenResult,
  MeridianError,
  Response,
} from "@meridian/wire";
import {
  codeOf,
  cover,
  type Forwarder,
  isUnavailable,
  type Reply,
  type RouterLinks,
} from "./forwarder.ts";
import type { NodeView } from "./node-view.ts";
import { type Subject, subjectOf } from "./operation.ts";
import { allowanceOf, type Pass, patience, stepAfterMove } from "./pass.ts";
import { refusalToken } from "./refusal-token.ts";
import { readOnce } from "./routed-read.ts";
import { hasRequestId, writeOnce } from "./routed-write.ts";

/** What follows a pass. An outage ends a call's trail through a move. */
type PassStep = NextStep | { readonly kind: "wait"; readonly untilMs: number; trail?: undefined };

/** What a caller's token says. */
type Seen = Pick<Pass, "seen" | "marks">;

/** Time kept back from the caller's deadline, so that a refusal still reaches it. */
const marginMsMax = 250;

/**
 * Routes a node's unary calls by the rule of `routing`. The node that receives a call asks each
 * cluster itself, and a forwarded call is never forwarded again, so calls cannot travel in a loop.
 */
export class CallRouter {
  readonly #view: NodeView;
  readonly #forwarder: Forwarder;
  readonly #clock: Clock;
  readonly #liveness: Liveness;

  constructor(view: NodeView, forwarder: Forwarder, { clock, others }: RouterLinks) {
    this.#liveness = others.view;
    this.#view = view;
    this.#forwarder = forwarder;
    this.#clock = clock;
  }

  /** Carries a client's operation out wherever it belongs, and adds the causal token. */
  readonly route: Route = async (operation, caller) => {
    const given = operation.options?.token ?? "";
    const seen = new PositionMap();
    const marks = new Marks();
    try {
      seen.addAll(decodeToken(given));
      if (given !== "") marks.observe(given);
      const reply = await this.#reply(operation, caller, { seen, marks });
      const { response, servedBy, isAudited } = reply;
      cover(seen, reply);
      this.#mark(marks, operation, reply);
      const token = marks.encodeWith(seen.list());
      if (response.error !== undefined)
        return { response, servedBy, isAudited, token: refusalToken(given, token) };
      if (!response.children?.children?.some(isPlaceholder))
        return { response, servedBy, isAudited, token };
      const children = await this.#withRoots(response.children, operation, caller, { seen, marks });
      return {
        response: { ...response, children },
        servedBy,
        isAudited,
        token: marks.encodeWith(seen.list()),
      };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      // A quorum read throws the NO_NODE of its votes. A malformed token leaves `seen` empty.
      const token = seen.size === 0 ? "" : refusalToken(given, marks.encodeWith(seen.list()));
      return { ...this.#forwarder.refused(error), token };
    }
  };

  /** Marks the zone table under which an operation was served, and a provisional write. */
  #mark(marks: Marks, { request }: UnaryOperation, { response, servedBy }: Reply): void {
    marks.noteZones(servedBy.zonesVersion);
    if (!response.receiptId) return;
    const { directory } = this.#view;
    const home = ownerOf(directory.zones.policyOf(subjectOf(request)?.paths[0] ?? "/"), directory);
    marks.notePending({ region: servedBy.cluster ?? "", home, index: response.index ?? 0 });
  }

  /**
   * Reads the children that begin other zones. `seen` keeps its position in the list's own cluster,
   * because a watch from the list's token must report every later child.
   */
  #withRoots(
    page: Encodable<IChildrenResult>,
    list: UnaryOperation,
    caller: Caller,
    { seen, marks }: Seen,
  ): Promise<IChildrenResult> {
    const { children: { path = "/", withData = false } = {}, consistency: asked } = list.request;
    const { directory } = this.#view;
    const own = originsOf(directory.zones.policyOf(path), directory);
    const decoded = ChildrenResult.decode(ChildrenResult.encode(page));
    return withZoneRoots({ path, withData }, decoded, async (root, draft) => {
      const isEventual = directory.zones.policyOf(root).consistency === "eventual";
      const consistency = isEventual && asked === Consistency.STRICT ? Consistency.REGIONAL : asked;
      const { get, exists } = draft();
      const request = { ...list.request, children: undefined, get, exists, consistency };
      const nowMs = this.#clock.nowMs();
      const deadlineAtMs = nowMs + rootDeadlineMs(list.deadlineAtMs - nowMs);
      const reached = new PositionMap();
      reached.addAll(seen.list());
      const reply = await this.#reply({ ...list, request, deadlineAtMs }, caller, {
        seen: reached,
        marks,
      });
      cover(reached, reply);
      seen.addAll(reached.list().filter(({ cluster }) => !own.includes(cluster)));
      if (reply.response.error !== undefined) throw MeridianError.fromWire(reply.response.error);
      return Response.decode(Response.encode(reply.response));
    });
  }

  #reply(given: UnaryOperation, caller: Caller, { seen, marks }: Seen): Promise<Reply> {
    const view = this.#view;
    const forwarder = this.#forwarder;
    const clock = this.#clock;
    const signal = (): AbortSignal => caller.signal;
    const subject = subjectOf(given.request);
    const sinceMs = clock.nowMs();
    const leftMs = given.deadlineAtMs - sinceMs;
    const deadlineAtMs = given.deadlineAtMs - Math.min(marginMsMax, leftMs / 10);
    const operation = { ...given, deadlineAtMs };
    // This node words the refusal of a malformed path, and of any path until it knows the zones.
    if (subject === undefined || !view.knowsZones || subject.paths.some((it) => validatePath(it))) {
      const request = { ...given.request, after: [...given.request.after, ...seen.list()] };
      const sending = { isRead: false, isRepeatable: false, signal };
      // An edge takes no write, not even a multi without a part.
      const isEmpty = subject === undefined && request.multi !== undefined;
      const cluster = isEmpty ? view.node.place.cluster : undefined;
      return forwarder.ask(cluster, { ...given, request }, sending);
    }
    const [path = "/"] = subject.paths;
    const { needsOwner } = caller;
    const pass = {
      operation,
      path,
      seen,
      marks,
      view,
      forwarder,
      clock,
      sinceMs,
      signal,
      needsOwner,
    };
    return this.#persist(subject, pass);
  }

  /** Repeats passes over the clusters for as long as waiting may help. */
  async #persist(subject: Subject, given: Omit<Pass, "policy">): Promise<Reply> {
    const { operation, path, view, sinceMs } = given;
    let doubt: Reply | undefined;
    let step: PassStep | undefined;
    let retry: Retry | undefined;
    for (;;) {
      const pass = { ...given, policy: view.directory.zones.policyOf(path) };
      const named = step?.kind === "go" ? step.cluster : undefined;
      // oxlint-disable-next-line no-await-in-loop -- each pass follows the failure of the last
      const reply = await this.#once(subject, pass, named);
      const cause = this.#causeOf(reply, subject, pass);
      if (cause === undefined) return isUndecided(reply) ? (doubt ?? reply) : reply;
      if (cause === "doubt") doubt = reply;
      step =
        cause === "move"
          ? stepAfter(reply, subject, pass, step)
          : { kind: "wait", untilMs: Math.min(operation.deadlineAtMs, sinceMs + patience.waitMs) };
      if (step.kind === "go") continue;
      retry ??= this.#liveness.retry();
      // oxlint-disable-next-line no-await-in-loop -- as above
      const goesOn = step.kind === "wait" && (await paused(retry, step.untilMs, pass));
      if (!goesOn) return doubt ?? this.#givenUp(reply, pass);
    }
  }

  #once({ kind, paths }: Subject, pass: Pass, named: string | undefined): Promise<Reply> {
    const refusal = this.#refuse(paths, pass);
    if (refusal !== undefined) {
      return Promise.resolve({ ...this.#forwarder.refused(refusal), isFinal: true });
    }
    return kind === "write" ? writeOnce(pass, paths, named) : readOnce(pass, kind === "sync");
  }

  #refuse(paths: readonly string[], { operation, view, policy, path }: Pass): Refusal | undefined {
    const { directory, node } = view;
    const owner = ownerOf(policy, directory);
    if (!directory.has(owner) && !view.isMemberOf(owner)) {
      const message = `${path} belongs to ${owner}, which is not a known region`;
      return { code: "REGION_UNAVAILABLE", message };
    }
    if (!node.tree.isRestricted) return undefined;
    let refusal = refuseOutside(node.tree, operation.principal.region, () => paths);
    for (const each of paths) {
      const zone = directory.zones.policyOf(each);
      refusal ??= view.refusePassage(zone, ownerOf(zone, directory));
    }
    return refusal;
  }

  /** Why another pass may succeed; undefined if the reply is the answer. */
  #causeOf(reply: Reply, { kind }: Subject, pass: Pass): "outage" | "move" | "doubt" | undefined {
    const code = codeOf(reply);
    if (code === undefined || reply.isFinal === true) return undefined;
    if (code === "MOVED") return "move";
    // This node has already waited for its own cluster's leader, and another node may have one.
    if (this.#view.isMemberOf(ownerOf(pass.policy, this.#view.directory))) return undefined;
    if (code === "UNKNOWN") return kind === "write" && hasRequestId(pass) ? "doubt" : undefined;
    return isUnavailable(code) ? "outage" : undefined;
  }

  /** The last reply, in words that leave the caller nothing to follow. */
  #givenUp(reply: Reply, { policy, path }: Pass): Reply {
    const { error } = reply.response;
    if (codeOf(reply) !== "MOVED") return reply;
    const { directory } = this.#view;
    const message = error?.retryAfterMs
      ? `${error.message}; the move did not finish in time`
      : `the clusters disagree about the owner of ${path}: ${error?.message}`;
    const code = directory.outageOf(ownerOf(policy, directory));
    return this.#forwarder.refused({ code, message });
  }
}

/** The step after a refusal with MOVED. `step` has led to that refusal. */
function stepAfter(
  { response, servedBy }: Reply,
  { kind }: Subject,
  pass: Pass,
  step: PassStep | undefined,
): NextStep {
  // A read has already asked each owner that was named on its way.
  const refusal = kind === "write" ? response.error : { ...response.error, hint: "" };
  const cluster = step?.kind === "go" ? step.cluster : (servedBy.cluster ?? "");
  const trail = step?.kind === "fail" ? undefined : step?.trail;
  return stepAfterMove(refusal, { cluster, trail }, pass);
}

/** Pauses, unless that could last until `untilMs`. Returns whether the call may be sent again. */
async function paused(retry: Retry, untilMs: number, pass: Pass): Promise<boolean> {
  const { nowMs, hasLeft } = allowanceOf(pass);
  if (hasLeft || nowMs + retry.ceilingMs >= untilMs) return false;
  await retry.wait();
  return mayResend(allowanceOf(pass));
}

/** Whether a refusal was made before the log could tell if an earlier attempt was applied. */
function isUndecided(reply: Reply): boolean {
  const code = codeOf(reply);
  return isUnavailable(code) || ["MOVED", "OVERLOADED", "DEADLINE", "STALE"].includes(code ?? "");
}
